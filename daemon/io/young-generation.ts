// Limits the young generation of the main thread, which V8 would grow to 128 MiB even under a light load.
//
// V8 reads `--max-semi-space-size` only when a thread starts, but the growth factor at each collection.

import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'

/** Size of each of the generation's two halves, as in a worker. */
const semiSpaceMib = 8

/** A size among the options of Node.js takes precedence. */
const isSizeGiven = /semi.space.size/.test(`${process.execArgv} ${process.env['NODE_OPTIONS']}`)

/** The growth factor applies to all threads, so workers start at their final size, or at a lower limit of their own. */
export function sizeYoungGenerationOfWorkers(): void {
  if (!isSizeGiven) setFlagsFromString(`--min-semi-space-size=${semiSpaceMib}`)
}

export function limitYoungGeneration(): void {
  if (isSizeGiven) return
  let factor = 2
  const adjust = (): void => {
    // V8 shrinks the generation of an idle thread, which must then be able to grow again.
    const wanted = capacityMib() > 0.75 * semiSpaceMib ? 1 : 2
    if (wanted !== factor) setFlagsFromString(`--semi-space-growth-factor=${wanted}`)
    factor = wanted
  }
  adjust()
  new PerformanceObserver(adjust).observe({ type: 'gc' })
}

function capacityMib(): number {
  const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
  return space === undefined ? 0 : (space.space_used_size + space.space_available_size) / 2 ** 20
}
