// Measures the round trip to an origin by TCP handshakes, under the same rules as a request to it.

import { once } from 'node:events'
import { connect } from 'node:net'
import { within } from '../../../base/concurrency/within.ts'
import { literalOf } from '../../../base/io/public-address.ts'
import type { Host } from '../../host.ts'

const attemptsMax = 3
/** The next attempt starts after this time, because the kernel repeats a lost SYN only after a second. */
const staggerMs = 200
const timeoutMs = 700

/** Returns the best of `samples` handshakes, or undefined if this edge cannot or may not reach the origin. */
export async function measureOrigin(
  { origins, settings, clock }: Pick<Host, 'origins' | 'settings' | 'clock'>,
  origin: string,
  samples: number,
): Promise<number | undefined> {
  if (settings['origin.proxy'] === 'off' || origins.refuses(origin) !== undefined) return undefined
  const { hostname, port, protocol } = new URL(origin)
  const literal = literalOf(hostname)
  const addresses = literal === undefined ? await origins.guard.resolve(hostname).catch(() => []) : [literal]
  const hosts = addresses.filter(origins.guard.permits)
  if (hosts.length === 0) return undefined
  const times: number[] = []
  const shakeHands = async (host: string): Promise<void> => {
    const beganAt = performance.now()
    const socket = connect({ host, port: Number(port) || (protocol === 'https:' ? 443 : 80) })
    try {
      await once(socket, 'connect', { signal: AbortSignal.timeout(timeoutMs) })
      times.push(performance.now() - beganAt)
    } catch {
      // Another attempt may succeed.
    } finally {
      socket.destroy()
    }
  }
  const attempts: Promise<void>[] = []
  while (attempts.length < attemptsMax && times.length < samples) {
    attempts.push(shakeHands(hosts[attempts.length % hosts.length]!))
    await within(clock, staggerMs, attempts.at(-1)!)
  }
  for (const attempt of attempts) if (times.length < samples) await attempt
  return times.length === 0 ? undefined : Math.min(...times)
}
