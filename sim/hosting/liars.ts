// Machines that declare ten times the bandwidth that they have, and how many of them are chosen for an application that
// needs it: by what machines declare, and by what the edges around them measured.
//
// The liars are edges too, and say the same of each other when they measure.

import { integerBelow, type Random, seededRandom } from '../../base/random.ts'
import { misfit } from '../../features/containers/service/placement.ts'
import { measurersOf, measuringOrder, summaryOf } from '../../overlay/offers/measurement.ts'

export interface LiarsResult {
  /** Share of too slow machines among those that qualify by their own declaration. */
  readonly declared: number
  /** Share of too slow machines among those that qualify by others' measurements. */
  readonly measured: number
  /** Share of fast enough machines that others' measurements disqualify. */
  readonly wronged: number
}

const neededBytesPerS = 12_500_000
const exaggeration = 10

export function simulateLiars(options: {
  readonly seed: number
  readonly machines: number
  readonly liars: number
}): LiarsResult {
  const { seed, machines: count, liars } = options
  const random = seededRandom(seed)
  const machines = Array.from({ length: count }, (_, i) => {
    const bytesPerS = Math.round(1_250_000 * 2 ** (7 * random.next()))
    return { peer: `${i}`, bytesPerS, isLiar: random.next() < liars }
  })
  const byPeer = new Map(machines.map(machine => [machine.peer, machine]))
  const order = measuringOrder([...byPeer.keys()], { seed: '1', entrants: new Set(byPeer.keys()) })
  const judged = machines.map(machine => {
    const declared = machine.bytesPerS * (machine.isLiar ? exaggeration : 1)
    const measurements = measurersOf(machine.peer, order).map(peer => {
      const isFriend = machine.isLiar && byPeer.get(peer)!.isLiar
      return { bytesPerS: isFriend ? declared : measuredRate(random, machine.bytesPerS), uptime: 1, at: 0 }
    })
    const offer = { peer: machine.peer, edge: '', cpu: 1, memoryBytes: 1, cpuHourInxt: 0, gbMonthInxt: 0 }
    const common = { ...offer, country: null, rttMs: null, bytesPerS: declared }
    const needs = { processors: 1, memoryBytes: 1, bytesPerS: neededBytesPerS }
    const measured = summaryOf(measurements, 0)!
    return {
      isFast: machine.bytesPerS >= neededBytesPerS,
      isDeclared: misfit(common, needs) === undefined,
      isMeasured: misfit({ ...common, measured }, needs) === undefined,
    }
  })
  const share = (all: typeof judged, isPart: (one: (typeof judged)[number]) => boolean): number =>
    all.filter(isPart).length / all.length
  const fast = judged.filter(({ isFast }) => isFast)
  return {
    declared: share(
      judged.filter(({ isDeclared }) => isDeclared),
      ({ isFast }) => !isFast,
    ),
    measured: share(
      judged.filter(({ isMeasured }) => isMeasured),
      ({ isFast }) => !isFast,
    ),
    wronged: share(fast, ({ isMeasured }) => !isMeasured),
  }
}

/** A fifth of the edges have slow connections or other work at the time. */
function measuredRate(random: Random, bytesPerS: number): number {
  const share = integerBelow(random, 5) === 0 ? random.next() : 0.95 + 0.1 * random.next()
  return Math.round(share * bytesPerS)
}
