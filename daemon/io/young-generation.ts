// Gives the calling thread a large young generation while it is busy, and a small one while it is idle.
//
// With the small one, a proxied request takes about half as much CPU time again. V8 cannot be left to grow it: it reads
// `--max-semi-space-size` only when a thread starts, and one long turn of the event loop would reach 64 MiB.

import { performance } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { collectAllGarbage } from '../../base/io/free-memory.ts'

/** Size of each half, as in a worker. */
const busyMib = 8
/** Utilisation of the event loop. */
const share = { busy: 0.2, idle: 0.05 }
/** A burst, such as one publication, is over before the memory would pay. */
const busyLooksMin = 2
/** Shrinking takes a full collection, which a short pause of the load is not worth. */
const idleLooksMin = 30
/** Arrays of this length are small enough for the young generation. */
const fillerLength = 8192
const fillersMax = 256

function semiSpaceMib(): number {
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')!
  return Math.round((young.space_used_size + young.space_available_size) / 2 ** 20)
}

const setGrowthFactor = (factor: number): void => setFlagsFromString(`--semi-space-growth-factor=${factor}`)

/** The factor applies to all threads. */
export function fitYoungGenerationToLoad(lookMs = 1000): void {
  setGrowthFactor(1)
  let before = performance.eventLoopUtilization()
  let [busyLooks, idleLooks, isGrown] = [0, 0, false]
  setInterval(() => {
    const { utilization } = performance.eventLoopUtilization(before)
    busyLooks = utilization > share.busy ? busyLooks + 1 : 0
    idleLooks = utilization < share.idle ? idleLooks + 1 : 0
    if (busyLooks >= busyLooksMin) {
      grow()
      isGrown = true
    } else if (isGrown && idleLooks >= idleLooksMin) {
      collectAllGarbage()
      isGrown = false
    }
    before = performance.eventLoopUtilization()
  }, lookMs).unref()
}

/** V8 applies the factor once as many bytes have survived as the generation holds. */
function grow(): void {
  const beforeMib = Math.max(1, semiSpaceMib())
  const factor = Math.floor(busyMib / beforeMib)
  if (factor < 2) return
  setGrowthFactor(factor)
  const fillers: unknown[] = []
  while (semiSpaceMib() <= beforeMib && fillers.length < fillersMax) fillers.push(new Array(fillerLength))
  setGrowthFactor(1)
}
