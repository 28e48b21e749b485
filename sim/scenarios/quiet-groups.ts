// Repeats a measurement in groups of several sizes, whose members know each other from the start.

import { wideTuning } from '../../overlay/membership/membership-options.ts'
import type { Figure, Scenario } from '../scenario.ts'
import { Swarm } from '../swarm.ts'

export function inQuietGroups(
  sizes: readonly number[],
  measure: (swarm: Swarm, size: number) => Figure | Figure[],
): Scenario['simulate'] {
  return (seed, sizeMax = Number.POSITIVE_INFINITY) => {
    const figures: Figure[] = []
    let hash = ''
    for (const size of sizes.filter(size => size <= sizeMax)) {
      const swarm = new Swarm({ seed, size, tuning: wideTuning })
      swarm.assembleAtOnce()
      figures.push(...[measure(swarm, size)].flat())
      hash = swarm.hash()
    }
    return { figures, hash }
  }
}
