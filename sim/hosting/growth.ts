// An application whose visitors become ten times as many within a minute: how many machines run it, and for how long
// they cannot answer everybody. The real rules of each machine, which see the others a few seconds late.

import { seededRandom } from '../../base/random.ts'
import { Autoscaling } from '../../features/containers/service/autoscaling.ts'
import { isChosen } from '../../features/containers/service/placement.ts'
import { settings as hostingSettings } from '../../features/containers/settings.ts'

export interface GrowthOptions {
  readonly seed: number
  readonly machines: number
  readonly countMax: number
  /** Requests per second that one machine can answer. */
  readonly capacity: number
  /** Requests per second before and after the peak, which is ten times as high. */
  readonly requests: number
}

export interface GrowthResult {
  readonly most: number
  readonly atEnd: number
  /** Number of machine starts and stops. */
  readonly changes: number
  /** Time during which requests exceeded the capacity. */
  readonly overloadedS: number
  /** Share of requests that exceeded the capacity. */
  readonly unanswered: number
  /** Number of machines in each minute. */
  readonly minutes: readonly number[]
}

const { 'hosting.growMs': growMs, 'hosting.shrinkMs': shrinkMs } = hostingSettings
const times = { growMs: growMs.default, shrinkMs: shrinkMs.default }
const startS = 5
const lookS = 3
const durationS = 40 * 60

/** Five quiet minutes, one in which visitors become ten times as many, ten of that, and five until they have left. */
function requestsAt(second: number, requests: number): number {
  const minute = second / 60
  if (minute < 5 || minute > 21) return requests
  if (minute < 6) return requests * (1 + 9 * (minute - 5))
  return minute < 16 ? 10 * requests : requests * (10 - (9 * (minute - 16)) / 5)
}

export function simulateGrowth(options: GrowthOptions): GrowthResult {
  const { seed, capacity, countMax } = options
  const random = seededRandom(seed)
  const machines = Array.from({ length: options.machines }, (_, i) => ({
    peer: `${i}`,
    growth: new Autoscaling(times),
    runsFrom: i === 0 ? 0 : Number.POSITIVE_INFINITY,
    load: 0,
    lookAt: lookS * random.next(),
  }))
  const peers = machines.map(({ peer }) => peer)
  const minutes: number[] = []
  let changes = 0
  let overloadedS = 0
  let unanswered = 0
  let all = 0
  let most = 0
  for (let second = 0; second < durationS; second++) {
    const running = machines.filter(({ runsFrom }) => runsFrom <= second)
    const requests = requestsAt(second, options.requests) * (0.9 + 0.2 * random.next())
    const share = requests / running.length / capacity
    // As Instance measures it.
    for (const one of machines)
      one.load = running.includes(one) ? 0.8 * one.load + 0.2 * Math.min(1, share) : 0
    if (share > 1) overloadedS++
    unanswered += Math.max(0, requests - running.length * capacity)
    all += requests
    most = Math.max(most, running.length)
    if (second % 60 === 0) minutes.push(running.length)
    for (const [index, one] of machines.entries()) {
      if (second < one.lookAt) continue
      const isRunning = one.runsFrom <= second
      one.lookAt = second + (isRunning ? 1 : lookS)
      const stateOf = (peer: string) => {
        const { runsFrom } = machines[Number(peer)]!
        return runsFrom <= second ? 'running' : runsFrom < Number.POSITIVE_INFINITY ? 'starting' : 'none'
      }
      const before = machines.slice(0, index)
      const isNeeded = one.growth.isNeeded(
        {
          loads: before.filter(({ peer }) => stateOf(peer) === 'running').map(({ load }) => load),
          own: isRunning ? one.load : undefined,
          isPreceded: before.some(({ peer }) => stateOf(peer) !== 'running'),
          isFollowed: index + 1 < machines.length && stateOf(`${index + 1}`) !== 'none',
          countMax,
        },
        1000 * second,
      )
      const isWanted = isNeeded || isChosen(one.peer, { machines: peers, count: 1 }, stateOf, isRunning)
      const isStarted = one.runsFrom < Number.POSITIVE_INFINITY
      if (isWanted === isStarted || (isStarted && !isRunning)) continue
      one.runsFrom = isWanted ? second + startS : Number.POSITIVE_INFINITY
      changes++
    }
  }
  const atEnd = machines.filter(({ runsFrom }) => runsFrom <= durationS).length
  return { most, atEnd, changes, overloadedS, unanswered: unanswered / all, minutes }
}
