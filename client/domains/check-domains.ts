// Checks all domains of an account or its team, as check-domain.ts checks one.

import { withEdgeList } from '../edges/registry-from-edges.ts'
import { type SignedRequest, signerAddress } from '../operations/signed-request.ts'
import { reportsOnPartners } from '../partners/partner-notes.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { checkSession, type DomainCheck } from './check-domain.ts'
import { type DomainError, domainErrorOf, mapDomains, ownDomains, sessionOn } from './own-domains.ts'

/** Has an error if the domain could not be checked. */
export type CheckedDomain =
  | { readonly domain: string; readonly check: DomainCheck; readonly error?: undefined }
  | { readonly domain: string; readonly check?: undefined; readonly error: DomainError }

/**
 * Checks the domains that the signer may change, and returns them sorted by name. `from` is a name server of the other
 * provider; the default is those at each parent. Faults: wallet/*, chain/*.
 */
export async function checkDomains(
  request: SignedRequest & { readonly from?: string | undefined },
): Promise<CheckedDomain[]> {
  await using opened = await openChainOf(request, request.network.edges)
  const chain = await withEdgeList(opened)
  const own = await ownDomains(chain, (await signerAddress(request, chain)).toLowerCase())
  const reports = await reportsOnPartners(chain, request.network)
  const check = async (claimed: (typeof own)[number]): Promise<CheckedDomain> => {
    const domain = claimed.claim.name
    try {
      return {
        domain,
        check: await checkSession(await sessionOn(chain, request, claimed), own, request.from, reports),
      }
    } catch (error) {
      return { domain, error: domainErrorOf(error) }
    }
  }
  const allowed = own.filter(({ mayChange }) => mayChange)
  return await mapDomains(allowed, 'check the domains', request, check)
}
