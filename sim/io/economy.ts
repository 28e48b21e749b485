// `npm run sim -- economy [--deposit <inxt>] [--seed <number>] [--json]`
//
// Tries every combination of an attacker's choices against one account for 30 days, and prints the best attacks.

import { seededRandom } from '../../base/random.ts'
import { deploymentPresets } from '../../registry-contract/deployment/parameters.ts'
import { startDevchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import { Economy, type Outcome, styles, timings } from '../economy/attacks.ts'
import { flag, readOptions, whole } from './options.ts'
import { printJson } from './output.ts'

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
  console.table(
    best.map(({ takenInxt, capsInxt, costInxt, gainInxt, ...attack }) => {
      const amounts = Object.entries({ capsInxt, takenInxt, costInxt, gainInxt })
      return {
        ...attack,
        ...Object.fromEntries(amounts.map(([name, amount]) => [name, Number(amount.toFixed(1))])),
      }
    }),
  )
  console.log(
    `The best attack gains ${gainInxt.toFixed(1)} INXT in 30 days, from a deposit of ${values.deposit}.`,
  )
}
