// `npm run sim -- hosting`: prints how many machines run an application whose visitors become ten times as many, and
// what it costs to find machines by several attributes.

import { simulateGrowth } from '../hosting/growth.ts'
import { simulateLiars } from '../hosting/liars.ts'
import { simulateSearch } from '../hosting/search.ts'
import { readOptions, whole } from './options.ts'
import { printConclusion } from './output.ts'

export const usage = 'npm run sim -- hosting [--seeds <count>] [--machines <count>]'

export async function run(args: readonly string[]): Promise<void> {
  const { seeds, machines } = readOptions(args, {
    seeds: whole(3, 1, 1000),
    machines: whole(1000, 20, 20_000),
  })
  const load = { machines: 12, countMax: 10, capacity: 100, requests: 40 }
  console.log('40 requests a second, 400 for ten minutes; a machine answers 100')
  for (let seed = 1; seed <= seeds; seed++) {
    const result = simulateGrowth({ seed, ...load })
    const { most, atEnd, changes, overloadedS, unanswered, minutes } = result
    console.log(`\nseed ${seed}: at most ${most} machines, ${atEnd} at the end, ${changes} starts and stops`)
    console.log(`  ${overloadedS} s with too many requests, ${(100 * unanswered).toFixed(2)} % of all`)
    console.log(`  machines in each minute: ${minutes.join(' ')}`)
  }
  const costs = await printSearch(machines)
  const liars = 0.2
  const { declared, measured, wronged } = simulateLiars({ seed: 1, machines, liars })
  const percent = (share: number): string => `${(100 * share).toFixed(1)} %`
  console.log(
    `\n${percent(liars)} of the machines declare ten times their bandwidth. Of those that fit, too slow are`,
  )
  console.log(`  ${percent(declared)} by what they declare, and ${percent(measured)} by what others measured`)
  console.log(`  ${percent(wronged)} of the machines that are fast enough were measured as too slow`)
  printConclusion(
    `The P-Grid finds ten suitable machines among ${machines} with ${costs['z-order'].messages.toFixed(0)} messages, ` +
      `where asking all takes ${costs.flooding.messages.toFixed(0)}. Measuring their bandwidth changes the share of ` +
      `machines that are too slow from ${percent(declared)} to ${percent(measured)}.`,
  )
}

async function printSearch(machines: number): ReturnType<typeof simulateSearch> {
  const costs = await simulateSearch({ seed: 1, machines, queries: 100 })
  console.log(`\nten machines by processors, memory and bandwidth, of ${machines}`)
  const row = ([name, ...cells]: readonly string[]): void =>
    console.log(`  ${name!.padEnd(24)}${cells.map(cell => cell.padStart(14)).join('')}`)
  row(['', 'messages', 'round trips', 'offers read', 'found %'])
  for (const [method, { messages, roundTrips, offers, found }] of Object.entries(costs))
    row([method, ...[messages, roundTrips, offers, 100 * found].map(value => value.toFixed(1))])
  return costs
}
