// The settings that the options --behind and --in-front of a set-up imply.

import type { Settings } from './all-settings.ts'
import { behind, originAddress } from './web-server.ts'

/** Returns the settings with which an edge shares its server: behind a web server, or with one as an origin. */
export function sharingSettings(
  settings: Settings,
  { inFront = false }: { readonly inFront?: boolean },
): Partial<Settings> {
  const networks = new Set([...settings['origin.privateNetworks'].split(','), `${originAddress}/32`])
  networks.delete('')
  if (inFront) return { 'origin.privateNetworks': [...networks].join() }
  if (settings['http.behind'] === '') return {}
  return {
    ...(settings['http.port'] === 80 && { 'http.port': behind.httpPort }),
    ...(settings['http.tlsPort'] === 443 && { 'http.tlsPort': behind.tlsPort }),
    'http.publicPort': 80,
    'http.publicTlsPort': 443,
  }
}
