// The countries that edges state in their address records, as far as they are plausible.

import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { Overlay } from '../../overlay/overlay.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { decodePeer } from '../../overlay/records/value-formats.ts'
import { plausibleCountries } from '../../resolver/selection/edge-policy.ts'
import type { EdgeContext } from '../edge-context.ts'
import { predictedMs } from './rank-areas.ts'

const readMs = 60_000
const startMs = 5_000
const prefix = 'peer/'
const recordsMax = 20_000
/** Limits the traffic of large networks. */
const recordsPerS = 500

/** Returns the countries of all edges that state a plausible one; the same map until they are read again. */
export function followCountries(
  { log, stack }: EdgeContext,
  { records, coordinateOf }: Pick<Overlay, 'records' | 'coordinateOf'>,
): () => ReadonlyMap<PeerId, string> {
  let countries: ReadonlyMap<PeerId, string> = new Map()
  let pauseMs = startMs
  const read = async (): Promise<void> => {
    const found = await records.range(prefix, recordsMax)
    pauseMs = Math.max(readMs, (1000 * found.length) / recordsPerS)
    const stated = found.flatMap(({ publisher, value }) => {
      const country = value.length === 0 ? undefined : decodePeer(value).country
      return country === undefined ? [] : [[publisher, country] as const]
    })
    countries = plausibleCountries(new Map(stated), (a, b) => predictedMs(coordinateOf(a), coordinateOf(b)))
  }
  const onError = (err: unknown): void => log.error({ err }, 'reading the countries of edges failed')
  stack.defer(startInterval(() => pauseMs, read, onError, realClock))
  return () => countries
}
