// Decides whether a checkout goes live or becomes a preview.

import { Fault } from '../../base/fault.ts'
import type { Checkout } from './git-checkout.ts'

export interface WantedTarget {
  readonly preview?: boolean | undefined
  readonly production?: boolean | undefined
  /** Overrides the branch of the checkout. A pull request stays a preview. */
  readonly branch?: string | undefined
}

export interface PublishTarget {
  readonly isPreview: boolean
  /** Branch to build for and to record with the version. */
  readonly branch?: string | undefined
  /** Reason for a preview that the user has not asked for. */
  readonly note?: string
}

const branchLengthMax = 255

/** Fault input/invalid if the checkout is unknown and the user has not chosen. */
export function chooseTarget(
  productionBranch: string | undefined,
  found: Checkout | undefined,
  wanted: WantedTarget,
): PublishTarget {
  const checkout = effectiveCheckout(productionBranch, found, wanted)
  const branch = wanted.branch || (checkout && branchOf(checkout).slice(0, branchLengthMax))
  if (wanted.preview || wanted.production) return { isPreview: wanted.preview === true, branch }
  if (checkout === undefined)
    throw new Fault('input/invalid', 'the git branch of this folder is unknown', {
      meaning: `Only the branch ${productionBranch} goes live, and this folder is not in a repository.`,
      hint: 'Add --production or --preview.',
    })
  if (checkout.kind === 'branch' && checkout.name === productionBranch) return { isPreview: false, branch }
  const rule = productionBranch ? `only ${productionBranch} goes live without` : 'it goes live only with'
  const note = `${describe(checkout)} becomes a preview: ${rule} --production`
  return { isPreview: true, branch, note }
}

function effectiveCheckout(
  productionBranch: string | undefined,
  found: Checkout | undefined,
  { branch }: WantedTarget,
): Checkout | undefined {
  if (found?.kind === 'pull request') return found
  if (branch) return { kind: 'branch', name: branch }
  const isTip = found?.kind === 'commit' && found.tipOf.some(name => name === productionBranch)
  return isTip && productionBranch ? { kind: 'branch', name: productionBranch } : found
}

/** Names a pull request by its number, because forks share branch names, and with them addresses and links. */
function branchOf(checkout: Checkout): string {
  if (checkout.kind === 'pull request') return `pr-${checkout.id}`
  return checkout.kind === 'commit' ? 'detached' : checkout.name
}

function describe(checkout: Checkout): string {
  if (checkout.kind === 'pull request') return 'a pull request'
  return checkout.kind === 'commit' ? 'a detached HEAD' : `the ${checkout.kind} ${checkout.name}`
}
