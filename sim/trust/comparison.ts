// Compares the algorithms in one network under one attack.

import { globalScores } from '../../overlay/reputation/global-scores.ts'
import { meanOfEach } from '../scenario.ts'
import { type Attack, createWorld, type World } from './attacks.ts'
import { eigenTrust, noReputation, powerTrust, type Result } from './baselines.ts'
import { type Figures, figuresOf } from './figures.ts'
import type { Graph } from './graph.ts'
import { peerTrust } from './peer-trust.ts'

const algorithms = {
  none: ({ ratings }: World) => noReputation(ratings),
  eigenTrust: ({ ratings, vetted }: World) => eigenTrust(ratings, vetted),
  peerTrust: ({ ratings, vetted }: World) => peerTrust(ratings, vetted),
  powerTrust: ({ ratings }: World) => powerTrust(ratings),
  ours: ({ ratings, vetted }: World) => globalScores(ratings, vetted),
} satisfies { readonly [name: string]: (world: World) => Result }

export type Algorithm = keyof typeof algorithms
/** Without `capturedPercent` for algorithms without power nodes. */
export type Row = Figures & { readonly capturedPercent?: number }
export type Comparison = { readonly [Name in Algorithm]: Row }

/** Means over `seeds`. `share` is that of the malicious peers, from 0 to 1. */
export function compare(graph: Graph, attack: Attack, share: number, seeds: readonly number[]): Comparison {
  const names = Object.keys(algorithms) as Algorithm[]
  const rows = Object.fromEntries(names.map(name => [name, [] as Row[]])) as { [Name in Algorithm]: Row[] }
  for (const seed of seeds) {
    const world = createWorld(graph, attack, share, seed)
    for (const name of names) {
      const result: Result = algorithms[name](world)
      const { powerNodes } = result
      const captured = powerNodes?.filter(peer => world.isMalicious[peer]).length ?? 0
      const row = figuresOf(world, result, seed)
      rows[name].push(powerNodes ? { ...row, capturedPercent: (100 * captured) / powerNodes.length } : row)
    }
  }
  return Object.fromEntries(names.map(name => [name, meanOf(rows[name])])) as Comparison
}

function meanOf(rows: readonly Row[]): Row {
  const means = Object.entries(meanOfEach(rows)).map(([name, mean]) => [name, Number(mean.toFixed(4))])
  return Object.fromEntries(means)
}
