// Gives Caddy the certificates of an edge, by the protocol of its module `tls.get_certificate.http`.

import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { Socket } from 'node:net'
import { batchRuns } from '../../base/concurrency/batched-runs.ts'
import { listenTcp } from '../../base/io/listen.ts'
import { throttleReport } from '../../base/io/log-throttle.ts'
import { behind } from '../../config/web-server.ts'
import type { Certificates } from '../../edge/tls/certificate-source.ts'
import type { EdgeContext } from '../../services/edge-context.ts'

const connectionsMax = 256

/** Returns the chain and the key for a handshake that `query` describes. */
export async function pemForCaddy(certificates: Certificates, query = ''): Promise<string | undefined> {
  const name = new URLSearchParams(query).get('server_name')?.toLowerCase().replace(/\.$/, '')
  const found = await certificates.find(name || undefined)
  return found && `${found.chain.trim()}\n${found.key.trim()}\n`
}

/**
 * Serves a Caddy that has port 443 of this machine. Every local user can read a Caddyfile, so a secret there would
 * protect nothing. The kernel says instead whose socket asks. Fault net/port-taken.
 */
export async function serveCertificatesToCaddy(
  { log, stack }: Pick<EdgeContext, 'log' | 'stack'>,
  certificates: Certificates,
): Promise<void> {
  const noteRefusal = throttleReport(() =>
    log.warn(
      {},
      'a program asked for TLS keys and got none: Caddy must have port 443, and not the user of the edge',
    ),
  )
  const readTables = sharedReads()
  const verdicts = new WeakMap<Socket, Promise<boolean>>()
  const isCaddy = (socket: Socket): Promise<boolean> => {
    const { remoteAddress, remotePort = 0 } = socket
    const verdict =
      verdicts.get(socket) ??
      readTables().then(
        text => remoteAddress === behind.address && isOfWebServer(text, remotePort, process.geteuid!()),
      )
    verdicts.set(socket, verdict)
    return verdict
  }
  const server = createServer({ keepAliveTimeout: 120_000 }, async ({ socket, url = '' }, response) => {
    try {
      if (await isCaddy(socket)) {
        const pem = await pemForCaddy(certificates, url.split('?')[1])
        // After 204, Caddy would order a certificate for any name that a client asks for.
        response.writeHead(pem === undefined ? 404 : 200).end(pem)
      } else {
        noteRefusal()
        response.writeHead(403, { connection: 'close' }).end()
      }
    } catch (err) {
      log.error({ err }, 'giving Caddy a certificate failed')
      response.writeHead(500).end()
    }
  })
  server.maxConnections = connectionsMax
  await listenTcp(server, 'HTTP', { address: behind.address, port: behind.sidePort })
  stack.defer(() => server.close().closeAllConnections())
}

/** The tables have a line for each connection of the machine, so a burst shares one read that begins after it. */
function sharedReads(): () => Promise<string> {
  return batchRuns(async () => {
    const ipv6 = await readFile('/proc/self/net/tcp6', 'latin1').catch(() => '')
    return ipv6 + (await readFile('/proc/self/net/tcp', 'latin1'))
  })
}

/**
 * Whether the caller at `port` has the user that listens at port 443. `tables` has the format of /proc/net/tcp. The
 * user of the edge never counts, because the edge connects for functions.
 */
export function isOfWebServer(tables: string, port: number, edgeUser: number): boolean {
  const hex = (number: number): string => number.toString(16).toUpperCase().padStart(4, '0')
  const usersOf = (socket: string): string[] =>
    Array.from(tables.matchAll(new RegExp(`${socket} \\S+ \\S+ \\S+ +(\\d+) `, 'g')), ([, user]) => user!)
  // The states are 01 for an established connection and 0A for a listener. A closed socket seems to belong to root.
  const [caller] = usersOf(` 0100007F:${hex(port)} 0100007F:${hex(behind.sidePort)} 01`)
  const listeners = usersOf(`:${hex(443)} 0+:0000 0A`)
  return caller !== `${edgeUser}` && listeners.length > 0 && listeners.every(user => user === caller)
}
