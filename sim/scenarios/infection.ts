// SWIM figure 4: the time from the first suspicion of a crashed member until all others know of it.
//
// Each crash happens in a quiet group without older updates in the queues, because the paper also measures one
// failure at a time.

import { wideTuning } from '../../overlay/membership/membership-options.ts'
import { meanOfEach, quantile, type Scenario } from '../scenario.ts'
import type { Swarm } from '../swarm.ts'
import { inQuietGroups } from './quiet-groups.ts'

const crashes = 6
const periodMs = wideTuning.probeIntervalMs
/** ceil(3 · ceil(ln 129) transmissions / 2 frames per period), doubled, plus the last delivery. */
const quietPeriods = 20

const paper: { [size: number]: [median: string, full: string] } = {
  8: ['0.6', '1.6'],
  56: ['1.7', '3.3'],
  128: ['2.3', '4.0'],
}

/** Periods from the first suspicion until half and until all of the others know of it. */
function infections(swarm: Swarm): { median: number; full: number }[] {
  return Array.from({ length: crashes }, (_, i) => {
    const victim = swarm.peers[1 + (i % (swarm.peers.length - 1))]!
    const heardAt = new Map<number, number>()
    swarm.run(periodMs * (quietPeriods + i / crashes))
    swarm.onEvent = ({ at, peer, event }) => {
      if (event.kind === 'suspected' && event.member.id === victim.id)
        if (!heardAt.has(peer.index)) heardAt.set(peer.index, at)
    }
    swarm.crash(victim.index)
    swarm.runUntil(() => heardAt.size === swarm.peers.length - 1, 60 * periodMs)
    swarm.start(victim.index)
    swarm.runUntil(() => swarm.agrees(), 60 * periodMs)
    const times = [...heardAt.values()]
    if (times.length < swarm.peers.length - 1)
      return { median: Number.POSITIVE_INFINITY, full: Number.POSITIVE_INFINITY }
    const firstAt = Math.min(...times)
    return {
      median: (quantile(times, 0.5) - firstAt) / periodMs,
      full: (Math.max(...times) - firstAt) / periodMs,
    }
  })
}

export const infection: Scenario = {
  name: 'infection',
  description: 'A member of a quiet group of 8, 56 or 128 crashes; time until the others know.',
  simulate: inQuietGroups([8, 56, 128], (swarm, size) => {
    const { median, full } = meanOfEach(infections(swarm))
    const nameOf = (who: string): string => `periods until ${who} know, n = ${size}`
    return [
      { name: nameOf('half of the members'), value: median, min: 0, max: 4, paper: paper[size]![0] },
      { name: nameOf('all members'), value: full, min: 0, max: 8, paper: paper[size]![1] },
    ]
  }),
}
