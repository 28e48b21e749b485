// Where an edge and a web server on the same machine reach each other (docs/design/operation.md).

export const webServers = ['nginx', 'caddy'] as const
export type WebServer = (typeof webServers)[number]

/** The addresses of an edge behind a web server. */
export const behind = {
  address: '127.0.0.1',
  httpPort: 4080,
  tlsPort: 4443,
  /** The web server connects from this address. Functions and applications cannot choose theirs. */
  source: '127.0.0.80',
  /** nginx has its own sites with HTTPS at this port, and Caddy gets certificates there. */
  sidePort: 4430,
} as const

/** A web server behind an edge listens at this address, and so keeps the ports 80 and 443. */
export const originAddress = '127.0.0.81'
