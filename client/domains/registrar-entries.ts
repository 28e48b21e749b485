// What the owner of a domain enters besides its name servers: the TXT record with its token, and a DS record.

import { Fault } from '../../base/fault.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { confirmationHost } from '../../registry-contract/names/name-servers.ts'
import { type SignedRequest, signerAddress } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { type Signer, signerOf } from './describe-signer.ts'
import { ownDomains } from './own-domains.ts'

export interface RegistrarEntries {
  /** The TXT record that makes the edges answer before the move. A domain that a team has added needs none. */
  readonly confirmation: { readonly host: string; readonly text: string } | undefined
  /** Undefined as for `signerOf`. */
  readonly signer: Signer | undefined
}

/** Faults: input/invalid, access/denied, wallet/*, chain/*. */
export async function readRegistrarEntries(
  request: SignedRequest & { readonly domain: string },
): Promise<RegistrarEntries> {
  const domain = requireDomain(request.domain)
  await using chain = await openChainOf(request, request.network.edges)
  const account = (await signerAddress(request, chain)).toLowerCase()
  const own = (await ownDomains(chain, account)).find(({ claim, maySee }) => maySee && claim.name === domain)
  if (own === undefined)
    throw new Fault('access/denied', `${domain} is not one of your domains`, {
      hint: '`inxt domain list` lists them.',
    })
  const { isAdded, token } = own.claim
  return {
    confirmation: isAdded ? undefined : { host: confirmationHost(domain), text: token },
    signer: await signerOf(own, chain, request.network),
  }
}
