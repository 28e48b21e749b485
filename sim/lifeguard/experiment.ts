// The two experiments of the Lifeguard paper (Dadgar, Phillips, Currey 2018, §V) for one configuration.
//
// 128 members know each other, and C of them freeze together: they neither read nor send. *Threshold*: once,
// for D. Measures the time from the freeze to the first `failed` event about each frozen member. *Interval*:
// frozen for D, then running for I, repeated for at least 120 s. A false positive (FP) is a `failed` event
// about a member that never froze; it counts as "at a healthy member" if the reporting member never froze
// either. Events about members that do freeze are never false positives, even if they have just resumed.

import { type MembershipTuning, wideTuning } from '../../overlay/membership/membership-options.ts'
import { Swarm } from '../swarm.ts'

const size = 128
/** The paper uses the same time. */
const intervalExperimentMs = 120_000
/** After the freeze; 999 of 1000 first detections of the paper take less than 21.2 s. */
const thresholdExperimentMs = 25_000
const quietMs = 3000

/** memberlist on a LAN as in the paper, without Lifeguard and the product's extensions. */
export const swimTuning: MembershipTuning = {
  ...wideTuning,
  probeIntervalMs: 1000,
  probeTimeoutMs: 500,
  suspicionAlpha: 5,
  suspicionBeta: 1,
  confirmationsMax: 0,
  awarenessMax: 0,
  notifiesSuspect: false,
  isExtended: false,
  dampingHigh: Number.POSITIVE_INFINITY,
  updatesPerFrameMax: 11, // as many members as fit into a packet, which is memberlist's limit as well
}

export const lifeguardTuning: MembershipTuning = {
  ...swimTuning,
  suspicionBeta: 6,
  confirmationsMax: 3,
  awarenessMax: 8,
  notifiesSuspect: true,
}

export type Cell = {
  readonly frozen: number
  readonly durationMs: number
  readonly gapMs: number
  readonly seed: number
}

export type Mistakes = { fp: number; fpHealthy: number; frames: number; bytes: number }

export function simulateInterval(
  cell: Cell,
  tuning: MembershipTuning,
  spanMs = intervalExperimentMs,
): Mistakes {
  const swarm = quietSwarm(cell.seed, tuning)
  const found: Mistakes = { fp: 0, fpHealthy: 0, frames: 0, bytes: 0 }
  swarm.onEvent = ({ peer, event }) => {
    if (event.kind !== 'failed' || isFrozen(swarm, cell, event.member.id)) return
    found.fp++
    if (peer.index < size - cell.frozen) found.fpHealthy++
  }
  while (swarm.now < quietMs + spanMs) {
    freezeAll(swarm, cell)
    swarm.run(cell.durationMs + cell.gapMs)
  }
  for (const peer of swarm.peers) {
    found.frames += peer.sentFrames
    found.bytes += peer.sentBytes
  }
  return found
}

/** One run of the Threshold experiment. Returns the times in ms of the detected members. */
export function simulateThreshold(cell: Cell, tuning: MembershipTuning): number[] {
  const swarm = quietSwarm(cell.seed, tuning)
  const first = new Map<string, number>()
  swarm.onEvent = ({ at, event }) => {
    if (event.kind !== 'failed' || !isFrozen(swarm, cell, event.member.id)) return
    const { id } = event.member
    if (!first.has(id)) first.set(id, at - quietMs)
  }
  freezeAll(swarm, cell)
  swarm.run(thresholdExperimentMs)
  return [...first.values()]
}

function quietSwarm(seed: number, tuning: MembershipTuning): Swarm {
  const swarm = new Swarm({ seed, size, tuning, isLight: true })
  swarm.assembleAtOnce()
  swarm.run(quietMs)
  return swarm
}

/** Freezes the members with the highest numbers. */
function freezeAll(swarm: Swarm, { frozen, durationMs }: Cell): void {
  for (let i = size - frozen; i < size; i++) swarm.block(i, durationMs)
}

function isFrozen(swarm: Swarm, { frozen }: Cell, id: string): boolean {
  return swarm.indexOf(id) >= size - frozen
}
