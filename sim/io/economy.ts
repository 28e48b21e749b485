// `npm run sim -- economy [--deposit <inxt>] [--seed <number>] [--json]`
//
// Tries every combination of an attacker's choices against one account for 30 days, and prints the best attacks.

import { seededRandom } from '../../base/random.ts'
import { deploymentPresets } from '../../registry-contract/deployment/parameters.ts'
import { startDevchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import { Economy, type Outcome, styles, timings } from '../economy/attacks.ts'
import { flag, readOptions, whole } from './options.ts'
import { aligned, printConclusion, printJson } from './output.ts'

export const usage = 'npm run sim -- economy [--deposit <inxt>] [--seed <number>] [--json]'

/** The policy wants 20 edges, so the smaller network leaves places open. */
const honestCounts = [12, 30]
const edgeCounts = [1, 2, 4, 8, 20]

export async function run(args: readonly string[]): Promise<void> {
  const values = readOptions(args, { deposit: whole(1000, 1, 99_999), seed: whole(1), json: flag })
  const chain = await startDevchain({}, undefined, deploymentPresets.production.payments)
  await using _ = { [Symbol.asyncDispose]: () => chain.stop() }
  const economy = await Economy.open(chain, seededRandom(values.seed), {
    deposit: BigInt(values.deposit) * 10n ** 18n,
    edgesMax: Math.max(...edgeCounts),
    honestMax: Math.max(...honestCounts),
  })
  const best: Outcome[] = []
  for (const honestEdges of honestCounts)
    for (const registered of timings) {
      const outcomes: Outcome[] = []
      for (const edges of edgeCounts)
        for (const networks of new Set([1, edges]))
          for (const bills of styles)
            outcomes.push(await economy.run({ honestEdges, registered, edges, networks, bills }))
      best.push(outcomes.reduce((a, b) => (b.gainInxt > a.gainInxt ? b : a)))
    }
  const gainInxt = Math.max(...best.map(outcome => outcome.gainInxt))
  if (values.json) return void printJson({ gainInxt, best })
  const heads = [
    'honest edges',
    'attacker registers',
    'edges',
    'networks',
    'allowed',
    'bills',
    'caps',
    'taken',
    'cost',
    'gain',
  ]
  console.log(`The best attack in each situation; INXT in 30 days, from a deposit of ${values.deposit}`)
  console.log(aligned([heads, ...best.map(cellsOf)]))
  const fruitless = best.filter(({ takenInxt }) => takenInxt === 0).length
  const isCapped = best.every(({ takenInxt, capsInxt }) => takenInxt <= capsInxt)
  printConclusion(
    `Traffic cannot be proved, so edges that the owner has allowed gain up to ${gainInxt.toFixed(1)} of ` +
      `${values.deposit} INXT without serving anything. They took ${isCapped ? 'no more' : 'more'} than the caps ` +
      `that the owner had set, and nothing in ${fruitless} of the ${best.length} situations.`,
  )
}

function cellsOf(outcome: Outcome): string[] {
  const { honestEdges, registered, edges, networks, allowedEdges, bills } = outcome
  const amounts = [outcome.capsInxt, outcome.takenInxt, outcome.costInxt, outcome.gainInxt]
  const attack = [honestEdges, registered, edges, networks, allowedEdges, bills]
  return [...attack.map(String), ...amounts.map(amount => amount.toFixed(1))]
}
