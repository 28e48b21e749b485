// Passes connections on to an application, within its bandwidth.

import { connect, isIP, type Socket } from 'node:net'
import { Transform } from 'node:stream'
import type { createPacer } from '../limit-byte-rate.ts'

/** The first address that accepts the connection gets it. */
export function connectToFirst(addresses: readonly string[], port: number): Socket {
  const all = addresses.map(address => ({ address, family: isIP(address) }))
  return connect({
    host: 'entrance',
    port,
    allowHalfOpen: true,
    autoSelectFamily: true,
    lookup: (_, __, found) => found(null, all),
  })
}

export function passOn(from: Socket, to: Socket, pace: ReturnType<typeof createPacer>): void {
  const slowed = new Transform({
    transform(chunk: Buffer, _, done) {
      const waitMs = pace(chunk.length, performance.now())
      if (waitMs > 0) setTimeout(done, waitMs, null, chunk)
      else done(null, chunk)
    },
  })
  from.pipe(slowed).pipe(to)
  // An error is followed by `close`.
  from.on('error', () => {})
  from.on('close', () => {
    // Bytes that have arrived may still wait for their turn.
    if (from.readableEnded && !to.writableFinished) to.once('finish', () => to.destroy())
    else to.destroy()
  })
}
