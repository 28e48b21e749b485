// Listens at the ports of an edge that does not run yet, so that another edge can check them.

import { createSocket } from 'node:dgram'
import { createServer, type Socket } from 'node:net'
import { bindFault, listenTcp } from '../../../base/io/listen.ts'
import { isMissingIpv6 } from '../../../base/io/missing-address.ts'

/** QR and REFUSED: an answer to any DNS query. */
function refuse(query: Buffer): Buffer {
  const answer = Buffer.from(query)
  answer[2]! |= 0x80
  answer[3] = 5
  return answer
}

/** Throws the Faults of `listenTcp`. */
export async function openProbeListeners(
  addresses: readonly string[],
  tcpPorts: readonly number[],
  dnsPort: number,
): Promise<AsyncDisposable> {
  await using stack = new AsyncDisposableStack()
  for (const address of addresses) {
    if (await isMissingIpv6(address)) continue
    for (const port of [...tcpPorts, dnsPort]) {
      const sockets = new Set<Socket>()
      const server = createServer(socket => {
        sockets.add(socket)
        socket.on('error', () => {})
      })
      await listenTcp(server, 'TCP', { address, port })
      stack.defer(async () => {
        for (const socket of sockets) socket.destroy()
        await new Promise(resolve => server.close(resolve))
      })
    }
    const udp = createSocket({
      type: address.includes(':') ? 'udp6' : 'udp4',
      ipv6Only: address.includes(':'),
    })
    udp.on('message', (query, from) => {
      if (query.length >= 12) udp.send(refuse(query), from.port, from.address)
    })
    await new Promise<void>((resolve, reject) => {
      udp.once('error', error => reject(bindFault(error, 'UDP', { address, port: dnsPort })))
      udp.bind({ address, port: dnsPort, exclusive: true }, resolve)
    })
    stack.defer(() => new Promise(resolve => udp.close(resolve)))
  }
  return stack.move()
}
