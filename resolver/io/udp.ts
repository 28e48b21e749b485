// DNS over UDP: one socket, each datagram answered within the turn of the event loop that brought it, unless the answer
// has to come from elsewhere.
//
// The kernel's receive buffer is the only queue. A datagram that it drops has cost nothing. Where the add-on exists,
// queries come and answers leave in batches (batched-udp.ts).

import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import { takeSockets } from '../../base/io/inherited-sockets.ts'
import { bindFault, type Listener } from '../../base/io/listen.ts'
import type { Log } from '../../base/io/log.ts'
import { serveBatches } from './batched-udp.ts'
import { nativeUdp } from './native-udp.ts'
import type { ServeOptions } from './serve-options.ts'

/** Holds a burst of some 4,096 small datagrams, for which the kernel counts about 1 KiB each. */
const receiveBufferBytes = 4 * 1024 * 1024

/** Throws Fault `net/port-taken`, or `config/invalid` for an address that cannot be used. */
export async function serveUdp(options: ServeOptions): Promise<Listener> {
  const native = nativeUdp(options.log)
  if (native === undefined) return serveDatagrams(options)
  try {
    return serveBatches(native, options, receiveBufferBytes)
  } catch (error) {
    // If the address is the reason, Node.js meets it too.
    options.log.debug({ err: error }, 'dns: no socket of the add-on')
    return serveDatagrams(options)
  }
}

/** Serves by `node:dgram`. */
async function serveDatagrams(options: ServeOptions): Promise<Listener> {
  const { address, port, meter, log } = options
  const socket = createSocket({
    ...(isIPv6(address) ? { type: 'udp6', ipv6Only: true } : { type: 'udp4' }),
    // The kernel gave the client's address, so no look-up is needed. Node's own would cost a turn of the event loop.
    lookup: (host, _options, callback) => callback(null, host, isIPv6(host) ? 6 : 4),
  })
  await new Promise<void>((resolve, reject) => {
    socket.once('error', error => reject(bindFault(error, 'DNS over UDP', options)))
    const [fd] = takeSockets('udp', options)
    socket.bind({ ...(fd === undefined ? { address, port } : { fd }), exclusive: true }, resolve)
  })
  socket.removeAllListeners('error')
  socket.on('error', error => {
    meter.count('dns.udp.error')
    log.warn({ err: error }, 'dns: UDP socket error')
  })
  enlargeBuffer(socket, log)
  answerQueries(socket, options)
  return {
    port: socket.address().port,
    close: () => new Promise(resolve => socket.close(() => resolve())),
  }
}

function answerQueries(socket: Socket, { respond, meter }: ServeOptions): void {
  // The client may be gone or unreachable. That is not a server error, so it is counted but not logged.
  const sent = (error: Error | null): void => {
    if (error !== null) meter.count('dns.udp.unsent')
  }
  let isClosed = false
  socket.once('close', () => {
    isClosed = true
  })
  const send = (answer: Uint8Array, client: RemoteInfo): void => {
    socket.send(answer, client.port, client.address, sent)
  }
  socket.on('message', (packet, client) => {
    // Port 0 cannot receive an answer; only forged datagrams have it.
    if (client.port === 0) return
    const answer = respond(packet, client, 'udp')
    if (answer instanceof Promise) void answer.then(late => late && !isClosed && send(late, client))
    // The responder may use the same memory for its next answer.
    else if (answer !== undefined) send(Uint8Array.from(answer), client)
  })
}

/** The system may cap the size (net.core.rmem_max) or refuse the call. The server works in both cases. */
function enlargeBuffer(socket: Socket, log: Log): void {
  try {
    socket.setRecvBufferSize(receiveBufferBytes)
  } catch (error) {
    log.debug({ err: error }, 'dns: the receive buffer keeps its default size')
  }
}
