// Takes the last step of a move for all signed domains: they stop publishing the keys of their old providers.

import { Fault } from '../../base/fault.ts'
import type { Signing } from '../../resolver/changes/change.ts'
import { securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { Parent } from './ask-parent.ts'
import type { DomainRequest } from './domain-session.ts'
import { keyOctets } from './guard-domain.ts'
import { parentInUse } from './moving-parent.ts'
import { type DomainError, domainErrorOf, ownDomains, sessionOn } from './own-domains.ts'
import type { SigningChoices } from './prepare-signing.ts'
import { signDomain } from './sign-domain.ts'

export interface FinishMovesRequest
  extends Omit<DomainRequest, 'domain' | 'keyFile'>,
    Pick<SigningChoices, 'keyPassphrase'> {}

export interface FinishedMove {
  readonly domain: string
  /** Set if the domain still publishes the other keys, or could not be read. */
  readonly error?: DomainError
}

/** Signs each domain `alone` that has keys of another provider. The others are left out. Faults: wallet/*, chain/*. */
export async function finishMoves(request: FinishMovesRequest): Promise<FinishedMove[]> {
  await using chain = await openChainOf(request, request.network.edges)
  const wallet = await chain.openWallet()
  const results: FinishedMove[] = []
  const own = await ownDomains(chain, wallet.address)
  for (const claimed of own) {
    if (!claimed.mayChange) continue
    const domain = claimed.claim.name
    try {
      const session = await sessionOn(chain, request, claimed)
      const { signing } = session.zone.log.settings
      if (!signing?.otherKeys.length) continue
      requireMoveOver(domain, await parentInUse(session, own), signing)
      const { warnings } = await signDomain({
        ...request,
        domain,
        alone: true,
        openWallet: async () => wallet,
      })
      for (const text of warnings) request.onWarning?.(`${domain}: ${text}`)
      results.push({ domain })
    } catch (error) {
      results.push({ domain, error: domainErrorOf(error) })
    }
  }
  return results
}

/**
 * Domains move on different days, and resolvers ask the old provider until its NS records expire. The owner removes
 * the old DS record only after that, so it tells which domains are meant. Fault dns/bogus.
 */
export function requireMoveOver(
  domain: string,
  { ds, hosts, ownHosts, isDelegated }: Pick<Parent, 'ds' | 'hosts' | 'ownHosts' | 'isDelegated'>,
  { keys, otherKeys }: Pick<Signing, 'keys' | 'otherKeys'>,
): void {
  if (ds.length === 0) return
  if (!isDelegated || hosts.length > ownHosts.length) {
    throw new Fault('dns/bogus', `another provider is still a name server of ${domain}`, {
      hint: 'Change the name servers at the registrar, and wait until the old ones have expired from caches.',
    })
  }
  const theirs = keyOctets(otherKeys.filter(key => !keys.includes(key)))
  if (securityOf(parseName(domain), ds, theirs) !== 'secure') return
  throw new Fault('dns/bogus', `the parent of ${domain} still has the DS record of the old provider`, {
    hint: 'Remove it once the old name servers have expired from caches, and run the command again.',
  })
}
