// SWIM figure 3: the time until a crash is first detected, for different group sizes.
//
// First detection is the first suspicion by any member. The paper has 1.58 periods for random targets. A probe
// that is open counts as failed only at the end of its period, so about 2 periods after the crash, or earlier
// if all helpers reported that they had no answer.

import { wideTuning } from '../../overlay/membership/membership-options.ts'
import { mean, type Scenario } from '../scenario.ts'
import type { Swarm } from '../swarm.ts'
import { inQuietGroups } from './quiet-groups.ts'

const crashes = 32
const periodMs = wideTuning.probeIntervalMs

/** One crash after the other. Each member restarts as soon as its crash is detected. */
function firstDetections(swarm: Swarm): number[] {
  return Array.from({ length: crashes }, (_, i) => {
    const victim = swarm.peers[1 + (i % (swarm.peers.length - 1))]!
    swarm.run(periodMs * (1 + i / crashes)) // at different phases of a period
    let isMissed = false
    swarm.onEvent = ({ event }) => {
      isMissed ||= event.kind === 'suspected' && event.member.id === victim.id
    }
    swarm.crash(victim.index)
    const tookMs = swarm.runUntil(() => isMissed, 60 * periodMs)
    swarm.start(victim.index)
    return tookMs / periodMs
  })
}

export const detection: Scenario = {
  name: 'detection',
  description: 'Members of groups of 8, 32 and 128 crash one after the other; time to the first detection.',
  simulate: inQuietGroups([8, 32, 128], (swarm, size) => {
    const name = `periods to first detection, mean, n = ${size}`
    return {
      name,
      value: mean(firstDetections(swarm)),
      min: 0.9,
      max: 2.4,
      paper: '1.9 to 2.1',
      isMean: true,
    }
  }),
}
