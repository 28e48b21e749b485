// Checks that a web server passes visitors on to an edge that does not run yet.

import { connect, createServer } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { listenTcp } from '../../base/io/listen.ts'
import { type CheckResult, failed } from '../../client/checks/check-result.ts'
import type { Settings } from '../../config/all-settings.ts'
import { behind } from '../../config/web-server.ts'
import { overlayListenAddress } from '../../services/edge-context.ts'
import { behindCommand } from './taken-port.ts'

const answerMs = 5000

/** Returns the failure, if any. Fault net/port-taken. */
export async function checkForwarding(settings: Settings): Promise<CheckResult | undefined> {
  const server = settings['http.behind']
  if (server === '') return undefined
  const address = overlayListenAddress(settings)
  const site = `any.${settings['edge.suffix']}`
  const visits = [
    { host: site, port: 80, innerPort: settings['http.port'] },
    // Commands and other edges call the edge by its address.
    { host: settings['edge.address'], port: 80, innerPort: settings['http.port'] },
    ...(settings['http.tlsPort'] === 0
      ? []
      : [
          {
            host: site,
            port: 443,
            innerPort: server === 'caddy' ? behind.sidePort : settings['http.tlsPort'],
          },
        ]),
  ]
  for (const visit of visits) {
    if (await arrives(address, visit)) continue
    return failed(
      'ports',
      `${server} does not pass ${visit.host} at port ${visit.port} on to the edge`,
      `Run \`${behindCommand(server, settings)}\`. No site of ${server} may have that host.`,
    )
  }
  return undefined
}

async function arrives(
  address: string,
  { host, port, innerPort }: { readonly host: string; readonly port: number; readonly innerPort: number },
): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>()
  await using listener = createServer(socket => {
    resolve(true)
    socket.destroy()
  })
  await listenTcp(listener, 'TCP', { address: behind.address, port: innerPort })
  const visitor =
    port === 443 ? connectTls({ host: address, port, servername: host }) : connect(port, address)
  visitor.setTimeout(answerMs, () => visitor.destroy())
  visitor.on('error', () => {}).on('close', () => resolve(false))
  visitor.resume().write(`HEAD / HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`)
  return await promise.finally(() => visitor.destroy())
}
