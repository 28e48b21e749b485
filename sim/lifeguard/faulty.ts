// Rapid's two difficult cases (Suresh et al. 2018, §7.2): some members lose 80 % of their frames in both
// directions, or alternate between receiving nothing for 20 s and receiving for 20 s.
//
// They are neither dead nor healthy, and a plain failure detector adds and removes them forever. The routing
// view of every healthy member must contain exactly the healthy ones; the membership state of the others may
// change.

import { seededRandom } from '../../base/random.ts'
import { wideTuning } from '../../overlay/membership/membership-options.ts'
import type { Cut } from '../network.ts'
import { Swarm } from '../swarm.ts'

export type Fault = 'lossy' | 'flapping'

const lossShare = 0.8
const flapMs = 20_000

export type Views = {
  /** Number of healthy members that route through exactly the healthy members. */
  readonly exact: number
  readonly observers: number
  readonly sizeLeast: number
  readonly sizeMost: number
  /** Number of healthy members that were ever missing from a healthy member's routing view. */
  readonly wronglyRemoved: number
  /** When the last healthy routing view became permanently exact; `Infinity` if one never did. */
  readonly settledMs: number
}

export function simulateFaulty(
  fault: Fault,
  size: number,
  faultyCount: number,
  durationMs: number,
  seed: number,
): Views {
  const swarm = new Swarm({ seed, size, tuning: { ...wideTuning, membersMax: 2 * size }, isLight: true })
  swarm.assembleAtOnce()
  const isFaulty = (index: number): boolean => index < faultyCount
  const random = seededRandom(seed)
  const cuts: { readonly [fault in Fault]: Cut } = {
    lossy: (from, to) => (isFaulty(from) || isFaulty(to)) && random.next() < lossShare,
    flapping: (_from, to) => isFaulty(to) && Math.floor(swarm.now / flapMs) % 2 === 0,
  }
  swarm.network.cut(cuts[fault])
  const healthy = swarm.peers.filter(peer => !isFaulty(peer.index))
  const isExact = (peer: (typeof healthy)[number]): boolean => {
    const view = peer.machine.routable()
    return view.length === healthy.length - 1 && view.every(({ id }) => !isFaulty(swarm.indexOf(id)))
  }
  const wronglyRemoved = new Set<string>()
  swarm.onEvent = ({ peer, event }) => {
    if (isFaulty(peer.index) || (event.kind !== 'damped' && event.kind !== 'failed')) return
    if (!isFaulty(swarm.indexOf(event.member.id))) wronglyRemoved.add(event.member.id)
  }
  let settledMs = Number.POSITIVE_INFINITY
  for (const stepMs = 5000; swarm.now < durationMs;) {
    swarm.run(stepMs)
    settledMs = healthy.every(isExact) ? Math.min(settledMs, swarm.now) : Number.POSITIVE_INFINITY
  }
  const sizes = healthy.map(peer => peer.machine.routable().length)
  return {
    exact: healthy.filter(isExact).length,
    observers: healthy.length,
    wronglyRemoved: wronglyRemoved.size,
    settledMs,
    sizeLeast: Math.min(...sizes),
    sizeMost: Math.max(...sizes),
  }
}
