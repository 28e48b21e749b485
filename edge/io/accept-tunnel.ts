// Gives a route the connection of its upgrade as a stream.

import { type Duplex, duplexPair } from 'node:stream'
import type { Tunnel } from '../semantics/message.ts'
import { tunnelOver } from './origin/websocket-tunnel.ts'

const idleMs = 600_000

/** `take` is called only if the upgrade happens. */
export function acceptTunnel(take: (stream: Duplex) => void): Tunnel {
  return incoming => {
    const [outside, inside] = duplexPair()
    const idle = setTimeout(() => outside.destroy(), idleMs).unref()
    async function* watched(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
      for await (const chunk of chunks) {
        idle.refresh()
        yield chunk
      }
    }
    outside.once('close', () => {
      clearTimeout(idle)
      inside.destroy()
    })
    inside.on('error', () => {}).once('close', () => outside.destroy())
    take(inside)
    return watched(tunnelOver(outside, idleMs)(watched(incoming)))
  }
}
