// Applies `signDomain` or `unsignDomain` to all domains that the edges sign. One that fails does not stop the others.

import { Fault } from '../../base/fault.ts'
import { isKeptByTeam } from '../../resolver/changes/kept-keys.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { RecordChange } from './change-zone.ts'
import type { DomainSession } from './domain-session.ts'
import { type DomainError, domainErrorOf, ownDomains, sessionOn } from './own-domains.ts'
import { type SignDomainRequest, type SignedDomain, signZone, unsignZone } from './sign-domain.ts'

export type SignAllRequest = Omit<SignDomainRequest, 'domain' | 'keyFile'>

export interface DomainOutcome<Result> {
  readonly domain: string
  readonly result?: Result
  readonly error?: DomainError
}

/**
 * Applies `signDomain` to all signed domains, but asks no registry for DNSSEC. With `toTeam` or `newKey`, skips the
 * domains whose keys the team has. Faults: input/invalid, wallet/*, chain/*.
 */
export async function signAllDomains(request: SignAllRequest): Promise<DomainOutcome<SignedDomain>[]> {
  if (request.keys !== undefined)
    throw new Fault('input/invalid', '--keys is for a single domain, because each has a folder of its own')
  // finish-moves.ts also checks that each move is over.
  if (request.alone) throw new Fault('input/invalid', '--alone applies to all domains without --all')
  return await forSignedDomains(request, async session => {
    const isDone = (request.toTeam || request.newKey) && isKeptByTeam(session.zone.log.settings.signing!)
    return isDone ? undefined : await signZone(session, request, 'maintain')
  })
}

/** Applies `unsignDomain` to all signed domains. Faults: wallet/*, chain/*. */
export function unsignAllDomains(request: SignAllRequest): Promise<DomainOutcome<RecordChange>[]> {
  return forSignedDomains(request, session => unsignZone(session, request))
}

async function forSignedDomains<Result>(
  request: SignAllRequest,
  action: (session: DomainSession) => Promise<Result | undefined>,
): Promise<DomainOutcome<Result>[]> {
  await using chain = await openChainOf(request, request.network.edges)
  const own = await ownDomains(chain, (await chain.usedWallet()).address)
  const outcomes: DomainOutcome<Result>[] = []
  for (const claimed of own.filter(({ mayChange }) => mayChange)) {
    const domain = claimed.claim.name
    try {
      const session = await sessionOn(chain, request, claimed)
      const { log } = session.zone
      if (!log.settings.signing || !log.hasZone || isPresigned(log)) continue
      const result = await action(session)
      if (result !== undefined) outcomes.push({ domain, result })
    } catch (error) {
      outcomes.push({ domain, error: domainErrorOf(error) })
    }
  }
  return outcomes
}
