// Reads the delegation and the DNSSEC state of many domains from an edge, which looks them up anyway.

import { Fault, withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import {
  type DomainState,
  domainStateApi,
  statesPerRequestMax,
} from '../../services/domains/api/domain-states.ts'

export type { DomainState }

const askedMax = 8
const timeoutMs = 10_000

/**
 * Returns the states by domain, from the first edge that answers. A claim that this edge does not know yet is missing.
 * Faults: net/unreachable, and edge/failed if the edges are too old.
 */
export async function readDomainStates(
  edges: readonly EdgeEndpoint[],
  claims: readonly Pick<ClaimEntry, 'name' | 'owner'>[],
): Promise<Map<string, DomainState>> {
  const asked = edges.slice(0, askedMax)
  const states = new Map<string, DomainState>()
  for (let at = 0; at < claims.length; at += statesPerRequestMax) {
    const some = claims
      .slice(at, at + statesPerRequestMax)
      .map(({ name, owner }) => ({ domain: name, owner }))
    for (const state of await askInTurn(asked, some)) states.set(state.domain, state)
  }
  return states
}

async function askInTurn(
  edges: readonly EdgeEndpoint[],
  claims: readonly Pick<DomainState, 'domain' | 'owner'>[],
): Promise<readonly DomainState[]> {
  for (const edge of edges) {
    const answer = await callEdge(edge, domainStateApi.states, { body: { claims }, timeoutMs }).catch(
      withoutFault,
    )
    if (answer !== undefined) return answer.states
  }
  throw new Fault('net/unreachable', 'no edge reports the state of the domains', {
    hint: '`inxt status` shows which edges answer.',
  })
}
