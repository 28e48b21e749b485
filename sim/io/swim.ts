// `npm run sim -- swim [--scenario <name>] [--seed <first>] [--seeds <count>] [--json]`
//
// Prints the figures of each scenario beside those of the paper, for several seeds the minimum, mean and
// maximum. If a figure is out of bounds, the exit code is 1 and the error names the command that repeats the
// run.

import { Fault } from '../../base/fault.ts'
import { errorsOf, errorsOfMeans, mean, type Outcome, type Scenario } from '../scenario.ts'
import { scenarios } from '../scenarios.ts'
import { flag, readOptions, seedsFrom, text, whole } from './options.ts'
import { aligned, failWith, printConclusion, printJson } from './output.ts'

export const usage = 'npm run sim -- swim [--scenario <name>] [--seed <first>] [--seeds <count>] [--json]'

export function run(args: readonly string[]): void {
  const values = readOptions(args, { scenario: text, seed: whole(1), seeds: whole(1, 1), json: flag })
  const chosen = scenarios.filter(s => (values.scenario ?? s.name) === s.name)
  if (chosen.length === 0)
    throw new Fault('input/invalid', `scenarios: ${scenarios.map(s => s.name).join(', ')}`)
  const seeds = seedsFrom(values.seed, values.seeds)
  const errors = chosen.flatMap(scenario => simulate(scenario, seeds, values.json))
  failWith(errors)
  if (values.json) return
  printConclusion(
    errors.length > 0
      ? 'Gossip does not behave as the SWIM paper predicts: the errors above name the checks that failed.'
      : 'Gossip behaves as the SWIM paper predicts, within the ranges that the tables allow.',
  )
}

function simulate(scenario: Scenario, seeds: readonly number[], isJson: boolean): string[] {
  const outcomes: Outcome[] = []
  const errors: string[] = []
  for (const seed of seeds) {
    const result = errorsOf(scenario, seed, { isOneOfMany: seeds.length > 1 })
    errors.push(...result.errors)
    if (result.outcome) outcomes.push(result.outcome)
    if (isJson) printJson({ scenario: scenario.name, seed, ...result.outcome })
  }
  errors.push(...errorsOfMeans(scenario, outcomes))
  if (!isJson) process.stdout.write(table(scenario, seeds, outcomes))
  return errors
}

function table(scenario: Scenario, seeds: readonly number[], outcomes: readonly Outcome[]): string {
  const rows = (outcomes[0]?.figures ?? []).map(({ name, min, max, paper }, i) => {
    const values = outcomes.map(outcome => outcome.figures[i]!.value)
    const spread = [Math.min(...values), mean(values), Math.max(...values)].map(v => v.toFixed(2))
    return [name, ...(seeds.length > 1 ? spread : [spread[1]!]), `${min} to ${max}`, paper ?? ''] as string[]
  })
  const heads = seeds.length > 1 ? ['least', 'mean', 'most'] : ['measured']
  const lines = aligned([['', ...heads, 'allowed', 'paper'], ...rows])
  const hash = seeds.length === 1 ? `  seed ${seeds[0]}, transcript ${outcomes[0]?.hash.slice(0, 16)}\n` : ''
  return `\n${scenario.name}: ${scenario.description}\n${lines}\n${hash}`
}
