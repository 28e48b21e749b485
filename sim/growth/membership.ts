// Membership in growing networks: what each member sends, and how many healthy members are declared dead.
//
// The state machines are linked and configured as in an edge, on measured round trips with lost and late frames. No
// member fails.

import type { CoordinatesTuning } from '../../overlay/coordinates/coordinates-options.ts'
import type { MembershipTuning } from '../../overlay/membership/membership-options.ts'
import { Swarm } from '../swarm.ts'

export type GrowthOptions = {
  readonly size: number
  readonly seconds: number
  readonly seed: number
  readonly membership: MembershipTuning
  readonly coordinates: CoordinatesTuning
  /** `from` and `to` are indexes of members. */
  readonly rttMs: (from: number, to: number) => number
}

export type MembershipGrowth = {
  readonly framesPerS: number
  readonly bytesPerS: number
  /** Healthy members that any other suspected; `lost` counts those declared dead. */
  readonly suspected: number
  readonly lost: number
}

/** Time until coordinates have a position. */
const warmUpMs = 30_000
const lateMs = 500

export function simulateMembership(options: GrowthOptions): MembershipGrowth {
  const { coordinates, rttMs, seconds, seed, size } = options
  const swarm = new Swarm({
    seed,
    size,
    coordinates,
    isLight: true,
    tuning: { ...options.membership, membersMax: Math.max(size, options.membership.membersMax) },
    weather: {
      latencyMs: 0,
      jitterMs: 5,
      lossShare: 0.01,
      duplicateShare: 0,
      lateShare: 0.02,
      lateMs,
      rttMs,
    },
  })
  swarm.assembleAtOnce()
  const suspected = new Set<string>()
  const lost = new Set<string>()
  swarm.onEvent = ({ event }) => {
    if (event.kind === 'suspected') suspected.add(event.member.id)
    if (event.kind === 'failed') lost.add(event.member.id)
  }
  swarm.run(warmUpMs)
  for (const peer of swarm.peers) peer.sentFrames = peer.sentBytes = 0
  swarm.run(1000 * seconds)
  const perS = (total: number): number => total / size / seconds
  return {
    framesPerS: perS(swarm.peers.reduce((sum, peer) => sum + peer.sentFrames, 0)),
    bytesPerS: perS(swarm.peers.reduce((sum, peer) => sum + peer.sentBytes, 0)),
    suspected: suspected.size,
    lost: lost.size,
  }
}
