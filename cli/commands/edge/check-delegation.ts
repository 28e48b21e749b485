// The check of the suffix's delegation for `inxt doctor` and `inxt status`. All sites of a network depend on it.

import { edgeApi } from '../../../base/api/edge.ts'
import { withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { checkDelegation, type DelegationCheck, isDelegable } from '../../../client/checks/delegation.ts'

/**
 * Compares the parent zone with the edges that a running edge knows, so it needs no chain. Returns undefined for a
 * network that no parent zone can delegate to.
 */
export async function delegationOf(
  suffix: string,
  edge: EdgeEndpoint,
  roots: string,
): Promise<DelegationCheck | undefined> {
  if (!suffix.includes('.')) return undefined
  const { edges = [] } = (await callEdge(edge, edgeApi.edges).catch(withoutFault)) ?? {}
  if (!isDelegable(suffix, edges)) return undefined
  return checkDelegation(suffix, edges, roots.split(','))
}
