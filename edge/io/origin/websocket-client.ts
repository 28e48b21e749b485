// The client's side of a connection after an upgrade of the protocol (RFC 9110 §7.8).

import type { Tunnel } from '../../semantics/message.ts'
import { BodyQueue } from '../body-queue.ts'
import type { ClientSocket, Receiver } from '../connections/client-socket.ts'
import { idleReceiver } from '../connections/client-socket.ts'
import type { ResponseWriter } from '../response-writer.ts'

/** Bytes of the client that are read before the other side takes them. */
const aheadBytesMax = 64 * 1024

interface Connection {
  readonly socket: ClientSocket
  readonly writer: ResponseWriter
  /** Returns the bytes that the client sent after its request. It is called once. */
  takeRest(): Buffer
}

/** Sends `head`, then what `tunnel` makes of the client's bytes. `owner` gets the other events of the socket. */
export async function runTunnel(
  { socket, writer, takeRest }: Connection,
  head: string,
  tunnel: Tunnel,
  owner: Receiver,
): Promise<void> {
  let aheadBytes = 0
  const count = (bytes: number): void => {
    aheadBytes += bytes
    socket.setReading(aheadBytes <= aheadBytesMax)
  }
  const incoming = new BodyQueue({ consumed: bytes => count(-bytes) })
  const received = (bytes: Buffer): void => {
    incoming.push(bytes)
    count(bytes.length)
  }
  socket.receiver = {
    ...idleReceiver,
    received,
    ended: () => incoming.end(),
    drained: () => owner.drained(),
    closed() {
      incoming.end()
      owner.closed()
    },
  }
  await writer.write(head)
  const rest = takeRest()
  if (rest.length > 0) received(rest)
  for await (const chunk of tunnel(incoming.stream)) if (!(await writer.write('', chunk))) break
}
