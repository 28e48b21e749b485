// Measures the round trip to an origin by TCP handshakes, under the same rules as a request to it.

import { once } from 'node:events'
import { connect } from 'node:net'
import { literalOf } from '../../../base/io/public-address.ts'
import type { Host } from '../../host.ts'

/** Number of samples. The fastest counts, because a handshake may hit a busy machine. */
const handshakes = 3
const timeoutMs = 700

/** Returns undefined if this edge cannot or may not reach the origin. */
export async function measureOrigin(
  { origins, settings }: Host,
  origin: string,
): Promise<number | undefined> {
  if (settings['origin.proxy'] === 'off' || origins.refuses(origin) !== undefined) return undefined
  const { hostname, port, protocol } = new URL(origin)
  const literal = literalOf(hostname)
  const addresses = literal === undefined ? await origins.guard.resolve(hostname).catch(() => []) : [literal]
  const host = addresses.find(origins.guard.permits)
  if (host === undefined) return undefined
  const times: number[] = []
  while (times.length < handshakes) {
    const beganAt = performance.now()
    const socket = connect({ host, port: Number(port) || (protocol === 'https:' ? 443 : 80) })
    try {
      await once(socket, 'connect', { signal: AbortSignal.timeout(timeoutMs) })
      times.push(performance.now() - beganAt)
    } catch {
      break
    } finally {
      socket.destroy()
    }
  }
  return times.length === 0 ? undefined : Math.min(...times)
}
