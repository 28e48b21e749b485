// What other edges measured of a machine: `offer/seen/<id>`, one record of each of them.
//
//   version = 1 (1) | JSON with the fields of `Measurement` in their order
//
// Every edge measures the next ones in the order of the daily draw. So a machine cannot choose who measures it, and
// each one costs its neighbours the same in networks of every size.

import * as v from 'valibot'
import { type Infer, wholeNumber } from '../../base/schema.ts'
import { type Draw, drawOrder } from '../daily-draw.ts'
import type { PeerId } from '../peer-id.ts'
import { JsonValue } from '../records/json-value.ts'
import type { MeasuredMachine } from './measured-machine.ts'
import { shortId } from './offer.ts'

const schema = v.object({
  /** Measured with a large block over an open connection. */
  bytesPerS: wholeNumber,
  /** Share of the time that the machine was up, as far as the publisher knows. */
  uptime: v.pipe(v.number(), v.minValue(0), v.maxValue(1)),
})
export type Measurement = Infer<typeof schema>

const measurementValue = new JsonValue(1, 'the measurement of a machine', schema)
const measuredPerEdge = 8
export const measurementPrefix = 'offer/seen/'

export function measurementKey(machine: PeerId): string {
  return measurementPrefix + shortId(machine)
}

export function encodeMeasurement(measurement: Measurement): Uint8Array {
  return measurementValue.encode(measurement)
}

/** Throws `bytes/malformed`. */
export function decodeMeasurement(bytes: Uint8Array): Measurement {
  return measurementValue.decode(bytes)
}

export function measuringOrder(edges: readonly PeerId[], draw: Draw): readonly PeerId[] {
  return drawOrder(draw, 'measure', edges, 2 * measuredPerEdge)
}

/** The machines that `edge` measures. */
export function measuredBy(edge: PeerId, order: readonly PeerId[]): readonly PeerId[] {
  return around(order, edge, 1, measuredPerEdge)
}

/** Twice as many as measure it, since edges do not know of exactly the same others. */
export function measurersOf(machine: PeerId, order: readonly PeerId[]): readonly PeerId[] {
  return around(order, machine, -1, 2 * measuredPerEdge)
}

function around(order: readonly PeerId[], from: PeerId, step: 1 | -1, countMax: number): readonly PeerId[] {
  const place = order.indexOf(from)
  if (place === -1) return []
  const count = Math.min(countMax, order.length - 1)
  return Array.from({ length: count }, (_, i) => order.at((place + step * (i + 1)) % order.length)!)
}

/**
 * The medians, so that a few edges that lie change little. The error is half of the range in which the middle half of
 * the rates is. Undefined if nobody measured.
 */
export function summaryOf(
  measurements: readonly (Measurement & { readonly at: number })[],
  now: number,
): MeasuredMachine | undefined {
  if (measurements.length === 0) return undefined
  const rates = measurements.map(({ bytesPerS }) => bytesPerS).sort((a, b) => a - b)
  const bytesPerS = quantile(rates, 0.5)
  const range = rates[Math.ceil(0.75 * (rates.length - 1))]! - quantile(rates, 0.25)
  return {
    bytesPerS,
    uptime: quantile(
      measurements.map(({ uptime }) => uptime).sort((a, b) => a - b),
      0.5,
    ),
    error: rates.length === 1 ? 1 : Math.round((50 * range) / Math.max(1, bytesPerS)) / 100,
    ageMs: Math.max(0, now - Math.max(...measurements.map(({ at }) => at))),
    peers: measurements.length,
  }
}

/** The quantile of sorted values; the lower one between two. */
function quantile(values: readonly number[], share: number): number {
  return values[Math.floor(share * (values.length - 1))]!
}
