// Shows the sites of a devnet in every browser of this machine, without a change to its settings: browsers and curl
// resolve each name below `localhost` to this machine (RFC 6761 §6.3), so `mysite.localhost` stands for `mysite.inxt`.
//
// A request goes to the first edge in DNS that accepts it, with the host name of the site. Functions see the name that
// the browser used, because frameworks compare it with the Origin of a form.

import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { type Duplex, pipeline } from 'node:stream'
import { realClock } from '../../base/io/clock.ts'
import { http } from '../../base/io/node-http.ts'
import { relayedHeadBytesMax } from '../../base/limits/head-sizes.ts'
import { isLeftOut } from '../../client/checks/named-edges.ts'
import { edgeReports } from '../../client/edges/status.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { localHostField } from '../../edge/proxy/origin-messages.ts'

export interface LocalSites extends AsyncDisposable {
  readonly port: number
}

const orderMs = 1000
const hostPattern = /^((?:[a-z0-9-]+\.)+)localhost(?::\d+)?$/i

/** Takes a free port if another program uses `port`. */
export async function serveOnLocalhost(
  port: number,
  suffix: string,
  edges: readonly NetworkEdge[],
): Promise<LocalSites> {
  const ordered = followDns(edges)
  const server = http.createServer({ maxHeaderSize: relayedHeadBytesMax }, (incoming, response) => {
    const site = hostPattern.exec(incoming.headers.host ?? '')?.[1]
    if (site !== undefined) return forward(incoming, response, `${site}${suffix}`, ordered())
    response.writeHead(404, { 'content-type': 'text/plain; charset=utf-8' })
    response.end(`Sites of this devnet are at http://NAME.localhost:${incoming.socket.localPort}/\n`)
  })
  const upgraded = new Set<Duplex>()
  server.on('upgrade', (incoming, socket, head) => {
    upgraded.add(socket)
    socket.on('error', () => {}).on('close', () => upgraded.delete(socket))
    if (head.length > 0) socket.unshift(head)
    const site = hostPattern.exec(incoming.headers.host ?? '')?.[1]
    tunnel(incoming, socket, `${site}${suffix}`, site === undefined ? [] : ordered())
  })
  const listen = (at: number) => once(server.listen(at, '127.0.0.1'), 'listening')
  await listen(port).catch(() => listen(0))
  return {
    port: (server.address() as { port: number }).port,
    async [Symbol.asyncDispose]() {
      server.close()
      server.closeAllConnections()
      for (const socket of upgraded) socket.destroy()
    },
  }
}

/** Returns a function that puts last the edges that DNS has left out lately. A request never waits for their status. */
function followDns(edges: readonly NetworkEdge[]): () => readonly NetworkEdge[] {
  let ordered = edges
  let nextAt = 0
  const read = async (): Promise<void> => {
    nextAt = realClock.now() + orderMs
    const statuses = (await edgeReports({ edges })).map(({ status }) => status)
    const rank = ({ address }: NetworkEdge): number => Number(isLeftOut(address, statuses))
    ordered = edges.toSorted((a, b) => rank(a) - rank(b))
  }
  return () => {
    if (realClock.now() >= nextAt) void read()
    return ordered
  }
}

/** Sends the head of a WebSocket request, and then connects both sockets. */
function tunnel(
  incoming: IncomingMessage,
  socket: Duplex,
  host: string,
  [edge, ...others]: readonly NetworkEdge[],
): void {
  if (edge === undefined) return void socket.end('HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n')
  const { method, url, headers } = incoming
  const outgoing = connect(edge.httpPort, edge.address)
  const tryNext = (): void => tunnel(incoming, socket, host, others)
  outgoing.once('error', tryNext).once('connect', () => {
    const fields = { ...headers, host: `${host}:${edge.httpPort}`, [localHostField]: headers.host }
    const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}\r\n`)
    outgoing.off('error', tryNext).write(`${method} ${url} HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1')
    // Docker sends a body with its upgrades.
    incoming.pipe(outgoing, { end: false })
    pipeline(outgoing, socket, () => {})
    incoming.once('end', () => pipeline(socket, outgoing, () => {}))
  })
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
  const outgoing = http.request(
    {
      host: edge.address,
      port: edge.httpPort,
      method,
      path: url,
      maxHeaderSize: relayedHeadBytesMax,
      headers: { ...headers, host: `${host}:${edge.httpPort}`, [localHostField]: headers.host },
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
