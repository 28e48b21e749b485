// A tunnel from a client to an origin after an upgrade of the protocol, such as a WebSocket.
//
// Each direction ends by itself: a client that has ended its side still receives what the origin sends. If one
// direction fails, both end.

import type { Socket } from 'node:net'
import type { Duplex, Readable } from 'node:stream'
import type { Tunnel } from '../../semantics/message.ts'

/** Maximum silence of the origin after the client has ended its side. */
const originSilenceMs = 10_000

export function tunnelOver(socket: Duplex, idleMs: number, received: Readable = socket): Tunnel {
  // The reader receives errors; this listener is for those after it has left.
  socket.on('error', () => {})
  // A client that vanished without closing would otherwise hold the connection forever.
  ;(socket as Socket).setTimeout?.(idleMs, () => socket.destroy())
  return incoming => {
    void sendAll(incoming, socket)
    return receiveAll(received, socket)
  }
}

async function sendAll(incoming: AsyncIterable<Uint8Array>, socket: Duplex): Promise<void> {
  try {
    for await (const chunk of incoming) {
      if (socket.destroyed) return
      if (!socket.write(chunk)) await drained(socket)
    }
    socket.end()
    // An origin that never ends its side would keep the socket for ever.
    ;(socket as Socket).setTimeout?.(originSilenceMs, () => socket.destroy())
  } catch {
    socket.destroy()
  }
}

async function* receiveAll(received: Readable, socket: Duplex): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of received) yield chunk as Uint8Array
  } finally {
    socket.destroy()
  }
}

export function drained(socket: Duplex): Promise<void> {
  return new Promise(resolve => {
    const done = (): void => {
      socket.off('drain', done).off('close', done)
      resolve()
    }
    socket.on('drain', done).on('close', done)
  })
}
