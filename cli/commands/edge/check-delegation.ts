// The check of the suffix's delegation for `inxt doctor` and `inxt status`. All sites of a network depend on it.

import { edgeApi } from '../../../base/api/edge.ts'
import { withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import type { CheckResult } from '../../../client/check-result.ts'
import { failed, ok, warning } from '../../../client/check-result.ts'
import { checkDelegation, type DelegationCheck } from '../network/delegation.ts'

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
  if (!edges.some(({ dnsPort }) => dnsPort === 53)) return undefined
  return checkDelegation(suffix, edges, roots.split(','))
}

export function delegationResult(
  suffix: string,
  { missing, outdated, unclear }: DelegationCheck,
): CheckResult {
  const name = 'delegation'
  if (unclear !== undefined) {
    const what = `the zone above ${suffix} could not be read: ${unclear}`
    return warning(name, what, 'Check that this machine can reach other name servers at port 53.')
  }
  if (missing.length + outdated.length === 0) return ok(name, `the zone above ${suffix} names the edges`)
  // Resolvers that follow a wrong address wait for a timeout, or reach somebody else's server.
  const hasWrongGlue = outdated.some(record => / IN (A|AAAA) /.test(record))
  const changes = missing.map(record => `add ${record}`).concat(outdated.map(record => `remove ${record}`))
  if (hasWrongGlue)
    return failed(name, `the zone above ${suffix} has an outdated address`, changes.join('\n'))
  return warning(name, `the zone above ${suffix} differs from the edges`, changes.join('\n'))
}
