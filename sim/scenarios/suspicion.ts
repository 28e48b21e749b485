// SWIM §5, the experiment with packet loss: the effect of suspicion.
//
// One frame in ten is lost, k = 1, and 17 processes have joined. Counted are the members that no other ever
// declared dead. Without suspicion one lost probe is sufficient; with it the suspected member has time to
// refute. The paper counts the group that stayed together while processes joined, so only the difference is
// comparable.

import { type MembershipTuning, wideTuning } from '../../overlay/membership/membership-options.ts'
import { calmWeather } from '../network.ts'
import type { Scenario } from '../scenario.ts'
import { Swarm } from '../swarm.ts'

const size = 17
const periods = 60
const tuning: MembershipTuning = { ...wideTuning, helpersMax: 1 }

function stableGroup(seed: number, suspicionAlpha: number): { stable: number; hash: string } {
  const swarm = new Swarm({
    seed,
    size,
    tuning: { ...tuning, suspicionAlpha, isExtended: suspicionAlpha > 0 },
  })
  swarm.assemble()
  swarm.network.weather = { ...calmWeather, lossShare: 0.1 }
  const declaredDead = new Set<string>()
  swarm.onEvent = ({ event }) => {
    if (event.kind === 'failed') declaredDead.add(event.member.id)
  }
  swarm.run(periods * tuning.probeIntervalMs)
  return { stable: size - declaredDead.size, hash: swarm.hash() }
}

export const suspicion: Scenario = {
  name: 'suspicion',
  description: 'One frame in ten is lost between 17 members, once with suspicion and once without.',
  simulate(seed) {
    const basic = stableGroup(seed, 0)
    const doubting = stableGroup(seed, tuning.suspicionAlpha)
    const figures = [
      {
        name: 'members never declared dead, with suspicion',
        value: doubting.stable,
        min: 12,
        max: 17,
        paper: '12',
      },
      { name: 'members never declared dead, without', value: basic.stable, min: 0, max: 8, paper: '2 to 4' },
      {
        name: 'difference',
        value: doubting.stable - basic.stable,
        min: 6,
        max: 17,
        paper: '8 to 10',
      },
    ]
    return { figures, hash: doubting.hash }
  },
}
