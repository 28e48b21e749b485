// What the HTTPS records of sites (RFC 9460) say about the TLS of edges.

/** ALPN protocols at an edge's `httpsPort`. */
export const siteAlpn = ['h2', 'http/1.1']

/**
 * Returns the port at which all of `edges` serve TLS, or 0 if it differs. Edges alternate in answers, and a browser
 * that saw an HTTPS record for some edges connects to the others with TLS at that port as well.
 */
export function tlsPortOf(edges: readonly { readonly httpsPort: number }[]): number {
  const port = edges[0]?.httpsPort ?? 0
  return edges.every(({ httpsPort }) => httpsPort === port) ? port : 0
}
