// Closes a connection gradually (RFC 9112 §9.6): ends our side, then reads and discards for a moment.
//
// If a client sends bytes to a closed connection, TCP answers with a reset, which can destroy the response on its way.

import type { Clock } from '../../../base/io/clock.ts'
import type { ClientSocket } from './client-socket.ts'
import { idleReceiver } from './client-socket.ts'

/** Maximum of discarded bytes: about what is in transit on a fast line. */
export const lingerBytesMax = 8 * 1024 * 1024

/** Resolves when the client has ended its side, has sent too much, or `lingerMs` have passed. */
export async function linger(socket: ClientSocket, clock: Clock, lingerMs: number): Promise<void> {
  await new Promise<void>(resolve => {
    let discardedBytes = 0
    const cancel = clock.after(lingerMs, resolve)
    socket.receiver = {
      ...idleReceiver,
      received(bytes) {
        discardedBytes += bytes.length
        if (discardedBytes > lingerBytesMax) resolve()
      },
      ended: resolve,
      closed() {
        cancel()
        resolve()
      },
    }
    socket.setReading(true)
    socket.end()
  })
  socket.destroySoon()
}
