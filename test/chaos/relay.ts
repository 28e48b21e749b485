// A relay before the HTTP port of one edge, which other edges use instead of the port. It can delay and falsify
// responses.
//
// Visitors connect to the edge directly, so it can be a bad provider and still serve its own visitors well. A lying
// relay changes the last byte of the first part of a body. Length and headers stay right; only the hash reveals it.

import { once } from 'node:events'
import { createConnection, createServer, type Socket } from 'node:net'
import { Transform } from 'node:stream'

export type RelayMode = 'honest' | 'slow' | 'lying'

export interface Relay {
  mode: RelayMode
  /** A lying relay falsifies one response in so many. */
  liesEvery: number
  lies(): number
  close(): Promise<void>
}

export const slowBytesPerS = 1000
const slowStepMs = 100

/** Forwards from `address`:`port` to `address`:`to`. */
export async function openRelay(address: string, port: number, to: number): Promise<Relay> {
  const open = new Set<Socket>()
  let lies = 0
  let answers = 0
  const relay: Relay = {
    mode: 'honest',
    liesEvery: 2,
    lies: () => lies,
    async close() {
      for (const socket of open) socket.destroy()
      server.close()
      await once(server, 'close')
    },
  }
  const server = createServer(asking => {
    const holder = createConnection({ host: address, port: to, noDelay: true })
    asking.setNoDelay()
    let isHead = true
    const answer = new Transform({
      transform(part: Buffer, _, passed) {
        if (relay.mode === 'slow') return trickle(this, part, () => relay.mode === 'slow', passed)
        if (relay.mode === 'lying' && isHead) {
          const bodyAt = part.toString('latin1').startsWith('HTTP/1.1 200') ? part.indexOf('\r\n\r\n') + 4 : 0
          if (bodyAt > 3 && bodyAt < part.length && answers++ % relay.liesEvery === 0) {
            part[part.length - 1]! ^= 1
            lies++
          }
        }
        isHead = false
        passed(null, part)
      },
    })
    // Requests are not pipelined, so the first bytes after a request start its response.
    asking.on('data', () => (isHead = true))
    for (const [socket, other] of [
      [asking, holder],
      [holder, asking],
    ] as const) {
      open.add(socket)
      socket.on('error', () => {})
      socket.on('close', () => {
        open.delete(socket)
        other.destroy()
      })
    }
    asking.pipe(holder)
    holder.pipe(answer).pipe(asking)
    answer.on('error', () => {})
  })
  server.listen({ host: address, port })
  await once(server, 'listening')
  return relay
}

function trickle(to: Transform, part: Buffer, isSlow: () => boolean, passed: () => void): void {
  const bytes = isSlow() ? (slowBytesPerS * slowStepMs) / 1000 : part.length
  if (to.destroyed) return
  to.push(part.subarray(0, bytes))
  if (part.length > bytes) setTimeout(trickle, slowStepMs, to, part.subarray(bytes), isSlow, passed)
  else passed()
}
