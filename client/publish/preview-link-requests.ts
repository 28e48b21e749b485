// Links to previews, for a caller that has no open chain.

import { awaitAccessChange } from '../access/await-access-change.ts'
import { withWallet } from '../operations/signed-request.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import { sendWithConsent } from '../wallet/cost-consent.ts'
import { linkPreviews, revokeLinksCall } from './preview-links.ts'
import type { SitePreview } from './version-history.ts'

/** Lists the previews of a team's site, with links for people outside it. Faults: input/invalid, access/denied. */
export async function listPreviewLinks(request: SiteRequest): Promise<SitePreview[]> {
  const name = await siteOf(request)
  return withWallet(request, (chain, wallet) => linkPreviews(chain, wallet, request.network.edges, name))
}

/** Revokes all links to a site's previews, and lists edges that have not confirmed. Faults as `listPreviewLinks`. */
export async function revokePreviewLinks(
  request: SiteRequest,
): Promise<{ generation: number; unconfirmed: string[] }> {
  const name = await siteOf(request)
  return withWallet(request, async (chain, wallet) => {
    const { generation, call } = await revokeLinksCall(chain, wallet.address, name)
    const { blockNumber } = await sendWithConsent(
      request,
      wallet,
      `revoke all links to previews of ${name}`,
      call,
    )
    return { generation, unconfirmed: await awaitAccessChange(request.network.edges, blockNumber) }
  })
}
