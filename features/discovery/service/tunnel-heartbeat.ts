// One connection of a tunnel carries only heartbeats, so that both ends notice a dead path. TCP keep-alive would end at
// a proxy, and would not notice a frozen process.

import type { Duplex } from 'node:stream'
import type { Clock } from '../../../base/io/clock.ts'

/** ALPN name of that connection. */
export const heartbeatProtocol = 'inxt-heartbeat'
/** Each heartbeat is one byte. It says whether the machine can connect to the public port of its TCP service. */
export const beats = { alive: 0, portBlocked: 1, portUnchecked: 2 }

/** `asked` is the parameter `port` of the tunnel's route (api.ts). */
export const isPortAsAsked = (asked: string | undefined, beat = beats.alive): boolean =>
  asked === undefined || beat === (asked === 'blocked' ? beats.portBlocked : beats.alive)

const intervalMs = 2000
const missedMax = 4

/** Destroys the stream after 8 to 10 s of silence. */
export function exchangeHeartbeats(stream: Duplex, after: Clock['after'], beat = () => beats.alive): void {
  let missed = 0
  let cancel: () => void
  const send = (): void => {
    cancel = after(intervalMs, send)
    if (missed++ < missedMax) stream.write(Uint8Array.of(beat()))
    else stream.destroy()
  }
  stream.on('data', () => {
    missed = 0
  })
  stream.once('end', () => stream.destroy()).once('close', () => cancel())
  send()
}
