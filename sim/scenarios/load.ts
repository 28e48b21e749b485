// SWIM figure 2: what each member sends per period does not depend on the size of the group.

import { wideTuning } from '../../overlay/membership/membership-options.ts'
import type { Scenario } from '../scenario.ts'
import { inQuietGroups } from './quiet-groups.ts'

const periods = 30

export const load: Scenario = {
  name: 'load',
  description: 'Quiet groups of 8 to 128 members; each member probes one other per period.',
  simulate: inQuietGroups([8, 32, 128], (swarm, size) => {
    for (const peer of swarm.peers) peer.sentFrames = 0
    swarm.run(periods * wideTuning.probeIntervalMs)
    const sent = swarm.peers.reduce((sum, peer) => sum + peer.sentFrames, 0)
    const name = `frames sent per member and period, n = ${size}`
    return { name, value: sent / size / periods, min: 1.7, max: 2.2, paper: 'about 2.0' }
  }),
}
