// The summary of what several edges measured of one machine.

import * as v from 'valibot'
import { about, type Infer, nonNegative, wholeNumber } from '../../base/schema.ts'

export const measuredMachine = v.object({
  bytesPerS: nonNegative,
  error: about(nonNegative, 'The relative error of `bytesPerS`. It is 1 if only one edge measured.'),
  uptime: about(nonNegative, 'The share of the time in which the machine was alive.'),
  ageMs: about(v.number(), 'The time since the newest measurement.'),
  peers: about(wholeNumber, 'The number of edges that measured.'),
})

export type MeasuredMachine = Infer<typeof measuredMachine>
