// What the settings of an edge say about its redirect from HTTP to HTTPS.

import type { Settings } from '../../config/all-settings.ts'
import { publicPorts } from '../../config/public-ports.ts'
import type { HttpsRedirect } from '../../edge/pipeline/https-redirect.ts'
import { trustedProxiesOf } from './http-listeners.ts'

/** Returns undefined without HTTPS, and with a local authority, which browsers do not trust by themselves. */
export function httpsRedirectOf(
  settings: Settings,
  hasTrustedCertificate: HttpsRedirect['hasTrustedCertificate'],
): HttpsRedirect | undefined {
  const port = publicPorts(settings).httpsPort
  if (port === 0 || !settings['certificates.authority'].startsWith('https:')) return undefined
  return { port, hasTrustedCertificate, trustedProxies: trustedProxiesOf(settings) }
}
