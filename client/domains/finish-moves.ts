// Takes the last step of a move for all signed domains: they stop publishing the keys of their old providers.

import { openChainOf } from '../publish/publication-session.ts'
import type { DomainRequest } from './domain-session.ts'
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
  for (const claimed of await ownDomains(chain, wallet.address)) {
    if (!claimed.mayChange) continue
    const domain = claimed.claim.name
    try {
      const { zone } = await sessionOn(chain, request, claimed)
      if (!zone.log.settings.signing?.otherKeys.length) continue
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
