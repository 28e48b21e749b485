// Serves the route of services/domains/api/domain-states.ts from what the edge has looked up anyway.

import { toHex } from '../../base/bytes.ts'
import { runInSlices } from '../../base/io/yield.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { ClaimStatus } from '../../resolver/delegation/claim-monitor.ts'
import type { Delegation } from '../../resolver/delegation/evaluate-claims.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import type { Host } from '../../resolver/delegation/read-reply.ts'
import { type DomainState, domainStateApi } from './api/domain-states.ts'
import type { CallerKeys } from './caller-keys.ts'
import type { Claimant } from './change-logs.ts'
import { hostText } from './confirm-claims.ts'

/** The caller names the claims. DNS shows their states to anybody, but only the records name sites and hosts. */
export function domainStateRoutes(
  stateOf: (claimant: Claimant) => DomainState | undefined,
  keys: CallerKeys | undefined,
): Routes {
  function* statesOf(
    claims: readonly Claimant[],
    mayRead: (domain: string) => boolean,
  ): Generator<void, DomainState[]> {
    const states: DomainState[] = []
    for (const claim of claims) {
      const state = stateOf(claim)
      const hidden = mayRead(claim.domain) ? {} : { sites: undefined, awaitingCertificate: undefined }
      if (state !== undefined) states.push({ ...state, ...hidden })
      yield
    }
    return states
  }
  return serve(domainStateApi.states, async request => {
    const mayRead = keys === undefined ? () => true : await keys.zonesReadableBy(request)
    return { states: await runInSlices(statesOf(request.body.claims, mayRead)) }
  })
}

/** Whether the parent now has other name servers, glue or DS records than those with which a domain is served. */
export function isOutdatedBy(served: Delegation | undefined, found: LookupResult): boolean {
  if (served === undefined || found.kind !== 'delegated' || found.ds === undefined) return false
  const withGlue = (host: Host): string => `${hostText(host)} ${host.addresses}`
  const before = [...(served.pending?.hosts ?? served.hosts.map(withGlue)), ...(served.ds ?? []).map(toHex)]
  const now = [...found.hosts.map(served.pending ? hostText : withGlue), ...found.ds.map(toHex)]
  return `${before.sort()}` !== `${now.sort()}`
}

/** Says where the parent sends resolvers, as the claim of `owner` sees it. */
export function delegationStateOf(
  { confirmed, resultKind }: ClaimStatus,
  owner: string,
): Pick<DomainState, 'isServed' | 'delegation' | 'isLost' | 'hosts'> {
  if (confirmed?.claim.owner === owner) {
    const { pending, hosts } = confirmed.delegation
    return {
      isServed: true,
      delegation: pending?.kind ?? 'edges',
      ...(pending?.isLost && { isLost: true }),
      hosts: pending?.hosts ?? hosts.map(hostText),
    }
  }
  const isUnclear = resultKind === undefined || resultKind === 'unclear'
  const delegation = isUnclear ? 'unclear' : resultKind === 'undelegated' ? resultKind : 'elsewhere'
  return { isServed: false, delegation, hosts: [] }
}
