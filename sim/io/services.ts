// `npm run sim -- services`: prints how news of services spread among edges, and what browsing in the P-Grid costs.

import { simulateBrowsing } from '../services/browsing.ts'
import { simulateSpreading } from '../services/spreading.ts'
import { readOptions, whole } from './options.ts'
import { printConclusion } from './output.ts'

export const usage = 'npm run sim -- services [--edges <count>] [--services <count>] [--seeds <count>]'

export async function run(args: readonly string[]): Promise<void> {
  const count = (fallback: number) => whole(fallback, 2, 100_000)
  const { edges, services, seeds } = readOptions(args, {
    edges: count(1000),
    services: count(10_000),
    seeds: count(3),
  })
  console.log(`${services} services at ${edges} edges for 10 s, 10 % of them replaced each minute`)
  const head = ['changes', 'median ms', 'longest ms', 'missed %', 'messages/s', 'per message']
  console.log(head.map(word => word.padStart(13)).join(''))
  for (let seed = 1; seed <= seeds; seed++) {
    const result = simulateSpreading({ seed, edges, services, churnPerMinute: 0.1, seconds: 10 })
    const { changes, medianMs, longestMs, missed, messagesPerEdgeAndS, changesPerMessage } = result
    const row = [`${changes}`, medianMs.toFixed(0), longestMs.toFixed(0), (100 * missed).toFixed(3)]
    row.push(messagesPerEdgeAndS.toFixed(1), changesPerMessage.toFixed(1))
    console.log(row.map(text => text.padStart(13)).join(''))
  }
  printBrowsing(edges, services)
}

function printBrowsing(proxies: number, services: number): void {
  const options = { seed: 1, proxies, services, churnPerMinute: 0.1, queries: 200 }
  const result = simulateBrowsing(options)
  const percent = (share: number): string => `${(100 * share).toFixed(2)} %`
  const rows = [
    ['messages, a type or subtype in a domain', result.messages.toFixed(1)],
    ['messages, all services of a site', result.siteMessages.toFixed(1)],
    ['partitions of the P-Grid', `${result.partitions}`],
    ['median time', `${result.medianMs.toFixed(0)} ms`],
    ['services missed, 2 s after they came', percent(result.missed)],
    ['services still shown, 2 s after they went', percent(result.outdated)],
  ]
  console.log(`\nBrowsing by one range query, ${services} services at ${proxies} discovery proxies`)
  for (const [what, value] of rows) console.log(`  ${what!.padEnd(42)} ${value}`)
  printConclusion(
    `Listing the services of one type among ${services} takes ${result.messages.toFixed(1)} messages and ` +
      `${result.medianMs.toFixed(0)} ms. The list lacks ${percent(result.missed)} of those that are at least 2 s old.`,
  )
}
