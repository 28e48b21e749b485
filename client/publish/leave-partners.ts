// Takes a site from the partners of its network before it gets a version that they must not serve.

import { partnerApi } from '../../base/api/partners.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { listed } from '../../base/text/counted.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { EdgeReport } from '../status.ts'
import { signGrant } from './upload-missing-blocks.ts'

interface NextVersion {
  readonly name: string
  readonly root: string
  /** May publish the site. */
  readonly wallet: Wallet
  readonly reports: readonly EdgeReport[]
}

const timeoutMs = 15_000

/** Warns if a partner may still serve the site. For a static version, no partner is contacted. */
export async function leavePartners(
  { name, root, wallet, reports }: NextVersion,
  onWarning: ((text: string) => void) | undefined,
): Promise<void> {
  const edges = reports.filter(({ status }) => status?.hasPartners).map(({ edge }) => edge)
  if (edges.length === 0) return
  const call = { params: { name }, authorization: await signGrant(wallet, name, root), timeoutMs }
  const answers = await Promise.all(
    edges.map(edge => callEdge(edge, partnerApi.prepare, call).catch(withoutFault)),
  )
  const verdicts = answers.map(answer => answer?.unreached).filter(unreached => unreached !== undefined)
  const warning =
    verdicts.length > 0
      ? unreachedWarning(name, verdicts.flat())
      : `The edge that talks to the partners did not answer. They may serve the last version of ${name} for now.`
  if (warning !== undefined) onWarning?.(warning)
}

export function unreachedWarning(site: string, partners: readonly string[] = []): string | undefined {
  if (partners.length === 0) return undefined
  return (
    `The partner ${listed(partners)} could not be reached, and may go on serving the public copy of ${site} until ` +
    'it hears of this change. To stop that now, remove its name server at the registrar.'
  )
}
