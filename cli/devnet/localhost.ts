// Shows the sites of a devnet in every browser of this machine, without a change to its settings: browsers and curl
// resolve each name below `localhost` to this machine (RFC 6761 §6.3), so `mysite.localhost` stands for `mysite.inxt`.
//
// A request goes to the first edge that accepts it, with the host name of the site.

import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import type { NetworkEdge } from '../../client/network-profile.ts'

export interface LocalSites extends AsyncDisposable {
  readonly port: number
}

const hostPattern = /^((?:[a-z0-9-]+\.)+)localhost(?::\d+)?$/i

/** Returns undefined if another program uses the port. */
export async function serveOnLocalhost(
  port: number,
  suffix: string,
  edges: readonly NetworkEdge[],
): Promise<LocalSites | undefined> {
  const server = createServer((incoming, response) => {
    const site = hostPattern.exec(incoming.headers.host ?? '')?.[1]
    if (site !== undefined) return forward(incoming, response, `${site}${suffix}`, edges)
    response.writeHead(404, { 'content-type': 'text/plain; charset=utf-8' })
    response.end(`Sites of this devnet are at http://NAME.localhost:${port}/\n`)
  })
  try {
    server.listen(port, '127.0.0.1')
    await once(server, 'listening')
  } catch {
    return undefined
  }
  return {
    port: (server.address() as { port: number }).port,
    async [Symbol.asyncDispose]() {
      server.close()
      server.closeAllConnections()
    },
  }
}

function forward(
  incoming: IncomingMessage,
  response: ServerResponse,
  host: string,
  [edge, ...others]: readonly NetworkEdge[],
): void {
  if (edge === undefined) {
    response.writeHead(502, { 'content-type': 'text/plain; charset=utf-8' }).end('No edge answers.\n')
    return
  }
  const { method, url, headers } = incoming
  const outgoing = request(
    {
      host: edge.address,
      port: edge.httpPort,
      method,
      path: url,
      headers: { ...headers, host: `${host}:${edge.httpPort}` },
    },
    answer => {
      response.writeHead(answer.statusCode!, answer.statusMessage, answer.rawHeaders)
      answer.pipe(response)
      answer.on('error', () => response.destroy())
    },
  )
  outgoing.on('error', () => {
    const isSent = response.headersSent || incoming.readableDidRead
    if (isSent) response.destroy()
    else forward(incoming, response, host, others)
  })
  response.on('close', () => outgoing.destroy())
  // A body can be read once only, so a request with one is sent when the edge has accepted the connection.
  outgoing.once('socket', socket => {
    const send = (): void => void incoming.pipe(outgoing)
    if (socket.connecting) socket.once('connect', send)
    else send()
  })
}
