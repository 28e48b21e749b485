// Locations of client networks: looked up in the P-Grid, estimated from the round trips that edges measured.

import { isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { sample } from '../../base/random.ts'
import {
  estimatePosition,
  plausibleSamples,
  type RttSample,
} from '../../overlay/coordinates/client-position.ts'
import {
  type Coordinate,
  decodeCoordinate,
  distanceMs,
  isPlaced,
  type Point,
} from '../../overlay/coordinates/coordinate.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { SignedRecord } from '../../overlay/records/record.ts'
import type { Records } from '../../overlay/records/records.ts'
import { decodeClient } from '../../overlay/records/value-formats.ts'
import type { ClientPrefix } from '../../resolver/selection/client-subnet.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'

export interface Distances {
  /** Returns the edges that serve now, as the same array until they change. */
  readonly serving: () => readonly LiveEdge[]
  /** Returns the measured or predicted round trip from this edge, or undefined if it is unknown. */
  readonly rttMs: (peer: PeerId) => number | undefined
  /** Returns the latest coordinate of an edge, this one included, or undefined if none is recent. */
  readonly coordinateOf: (peer: PeerId) => Coordinate | undefined
}

export interface ClientSources extends Distances {
  readonly self: PeerId
  readonly records: Pick<Records, 'get' | 'publish' | 'withdraw'>
  readonly clock?: Clock
}

/**
 * The client's estimated location, and round trips that edges measured. A measurement takes precedence over the
 * estimate.
 */
export interface ClientLocation {
  readonly prefix: ClientPrefix
  readonly point: Point
  readonly seenMs: ReadonlyMap<PeerId, number>
}

const lookupIntervalMs = 1000
/**
 * Limits for one location estimate, so that it takes less than a millisecond: samples, and edges as starting points.
 */
const samplesMax = 8
const peersMax = 256

/** Returns undefined if the edge has no coordinate yet. */
export function expectedMs(
  location: ClientLocation,
  peer: PeerId,
  coordinate: Coordinate | undefined,
): number | undefined {
  const seenMs = location.seenMs.get(peer)
  if (seenMs !== undefined || coordinate === undefined || !isPlaced(coordinate.base)) return seenMs
  return distanceMs(location.point, coordinate.base.point)
}

/** Returns the predicted round trip between two edges, or undefined unless both have a position. */
export function betweenMs(a: Coordinate | undefined, b: Coordinate | undefined): number | undefined {
  return a && b && isPlaced(a.base) && isPlaced(b.base) ? distanceMs(a.base.point, b.base.point) : undefined
}

export interface LookupQueue {
  takeUnknown(countMax: number): Promise<readonly ClientPrefix[]>
  setLocation(prefix: ClientPrefix, location: ClientLocation | undefined): void
}

/** Looks up queued networks in the P-Grid, a limited number per second. */
export function startLookups(context: EdgeContext, options: ClientSources, queue: LookupQueue): void {
  const perInterval = context.settings['clients.lookupsPerS']
  if (perInterval === 0) return
  const lookUp = async (prefix: ClientPrefix): Promise<void> => {
    const location = locationFrom(await options.records.get(clientKey(prefix)), options)
    context.meter.count(location === undefined ? 'clients.unknown' : 'clients.known')
    queue.setLocation(prefix, location && { ...location, prefix })
  }
  repeatUntilStopped(context, options, lookupIntervalMs, async () => {
    // With one edge, a location changes no answer.
    if (options.serving().length < 2) return
    const prefixes = await queue.takeUnknown(perInterval)
    await Promise.all(prefixes.map(lookUp))
  })
}

/** Estimates a location from records of registered edges; undefined if none is usable. */
function locationFrom(
  records: readonly SignedRecord[],
  { serving, coordinateOf }: ClientSources,
): Omit<ClientLocation, 'prefix'> | undefined {
  const edges = serving()
  const reports: (RttSample & { readonly peer: PeerId })[] = []
  for (const { publisher: peer, value } of records) {
    const report = edges.some(edge => edge.peer === peer) ? sampleFrom(value) : undefined
    if (report !== undefined && reports.length < samplesMax) reports.push({ ...report, peer })
  }
  const peers = sample(realRandom, edges, peersMax).flatMap(({ peer }) => {
    const base = coordinateOf(peer)?.base
    return base !== undefined && isPlaced(base) ? [base.point] : []
  })
  const used = plausibleSamples(reports, peers)
  const point = estimatePosition(used, peers, realRandom)
  return point && { point, seenMs: new Map(used.map(({ peer, rttMs }) => [peer, rttMs])) }
}

/** Returns undefined for malformed values and for edges without a coordinate. */
function sampleFrom(value: Uint8Array): RttSample | undefined {
  try {
    const { rttMs, coordinate } = decodeClient(value)
    const { base } = decodeCoordinate(coordinate)
    return isPlaced(base) ? { point: base.point, rttMs } : undefined
  } catch (error) {
    if (isFault(error, 'bytes/malformed')) return undefined
    throw error
  }
}

/** Repeats `act` until the edge stops. */
export function repeatUntilStopped(
  { stack, log }: EdgeContext,
  { clock }: ClientSources,
  everyMs: number,
  act: () => Promise<void>,
): void {
  const logError = (error: unknown): void => log.error({ err: error }, 'updating client locations failed')
  stack.defer(startInterval(everyMs, act, logError, clock))
}

/** Returns the key of a network's records (overlay/records/key-spaces.ts). */
export function clientKey(prefix: ClientPrefix): string {
  return `client/${prefix.octets.length === 4 ? 4 : 6}/${bitsOf(prefix)}`
}

export function bitsOf({ octets, bits }: ClientPrefix): string {
  return [...octets]
    .map(octet => octet.toString(2).padStart(8, '0'))
    .join('')
    .slice(0, bits)
}
