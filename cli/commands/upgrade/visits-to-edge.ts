// Chooses what an upgrade loads at the edge of this server: the pages of its busiest sites, over HTTP and over HTTPS.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { wildcardFor } from '../../../base/text/wildcard-names.ts'
import { type Page, pagesOfEdge } from '../../../client/smoke-test/choose-pages.ts'
import type { SmokeTarget } from '../../../client/smoke-test/smoke-test.ts'
import type { Settings } from '../../../config/all-settings.ts'

/** The start pages of a hundred sites, and as many further pages. */
const pagesMax = 200

export async function visitsToEdge(
  own: EdgeEndpoint,
  data: string,
  settings: Settings,
): Promise<SmokeTarget[]> {
  const { 'edge.suffix': suffix, 'certificates.authority': authority, 'http.tlsPort': httpsPort } = settings
  const ofSites = await pagesOfEdge(own)
  // The page of the network itself tests an edge without sites.
  const pages = [{ host: suffix, path: '/' }, ...ofSites].slice(0, pagesMax)
  const hasHttps = authority !== 'none' && httpsPort !== 0
  const plain = { edges: [{ ...own, ...(hasHttps && { httpsPort }) }], pages, testsEdge: true }
  // A handshake for any other host would order a certificate, and authorities limit those.
  const hasCertificate = ({ host }: Page): boolean =>
    authority === 'local' ||
    [host, wildcardFor(host)].some(name => existsSync(join(data, 'certificates', `${name}.sealed`)))
  return hasHttps ? [plain, { ...plain, pages: pages.filter(hasCertificate), overHttps: true }] : [plain]
}
