// The ports at which others reach an edge. Behind a web server or in a container, it listens at different ones.

import type { Settings } from './all-settings.ts'

/** `httpsPort` is 0 without HTTPS. */
export function publicPorts(settings: Settings): { readonly httpPort: number; readonly httpsPort: number } {
  const tlsPort = settings['http.tlsPort']
  return {
    httpPort: settings['http.publicPort'] || settings['http.port'],
    httpsPort: tlsPort === 0 ? 0 : settings['http.publicTlsPort'] || tlsPort,
  }
}

/** Returns the address and ports by which the registry and other edges know the edge. */
export function publicEdgeAddress(settings: Settings): {
  readonly address: string
  readonly httpPort: number
} {
  return { address: settings['edge.address'], httpPort: publicPorts(settings).httpPort }
}
