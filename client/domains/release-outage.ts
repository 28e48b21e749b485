// Finds out whether the release of a domain takes something offline.

import { Fault, withoutFault } from '../../base/fault.ts'
import { typedLine } from '../../base/io/shell.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { withRegisteredEdges } from '../edges/registry-from-edges.ts'
import type { Network } from '../network/network-profile.ts'
import { askParent, type Parent } from './ask-parent.ts'
import { dependsOnEdges } from './guard-domain.ts'

interface Released {
  readonly claim: Pick<ClaimEntry, 'name' | 'owner' | 'isAdded'>
  readonly label?: string | undefined
}

export interface Outage {
  /** What goes offline. */
  readonly what: string
  /** The command that brings it back. */
  readonly undo: string
}

/** Returns undefined if resolvers do not ask the edges for the domain, or no edge can tell. Faults as `outageOf`. */
export async function readOutage(released: Released, network: Network, force = false) {
  const { edges } = (await withRegisteredEdges(network).catch(withoutFault)) ?? network
  const { name, owner } = released.claim
  return outageOf(released, await askParent(edges, { domain: name, owner }), network.suffix, force)
}

/** Fault input/invalid without `force`, if all domains may depend on this one. */
export function outageOf(
  { claim, label }: Released,
  parent: Parent,
  suffix: string,
  force: boolean,
): Outage | undefined {
  const { name } = claim
  const undo = typedLine([
    'inxt',
    'domain',
    ...(label === undefined ? ['add', name] : ['claim', name, label]),
  ])
  if (!claim.isAdded || !suffix.endsWith(`.${name}`))
    return dependsOnEdges(parent) ? { what: `${name} with all its records`, undo } : undefined
  if (parent.isClear && !parent.isDelegated) return undefined
  if (force)
    return {
      what: `${name}, and with it the name servers of all domains and the sites below ${suffix}`,
      undo,
    }
  const state = parent.isClear ? 'is' : 'may be'
  throw new Fault(
    'input/invalid',
    `${name} contains the network's name servers, and ${state} delegated to the edges`,
    {
      meaning: `Its release would take all domains and the sites below ${suffix} offline. Nothing was changed.`,
      hint: `First move it to another provider, and delegate ${suffix} there.`,
      terminalHint: '--force releases it anyway.',
    },
  )
}
