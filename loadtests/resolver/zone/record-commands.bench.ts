// What one change of a record costs the command, in imported zones of 100 and 100,000 records.
//
//   npm run bench -- record-commands
//
// Two edges form a private network with default settings. The bytes are those of all connections of the command, in
// both directions. `dns list` reads the whole zone, for comparison. Each figure is the median of three runs.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { enterPrivateNetwork } from '../../../test/private-network.ts'
import { useBuild } from '../../../test/use-build.ts'
import { PrivateNetwork } from '../../steady/private-network.ts'
import type { CommandCost } from './command-cost.ts'

enterPrivateNetwork()
useBuild()

/** The words after the domain, for each run. */
const commands: Record<string, (run: number) => string> = {
  add: run => `new-${run} A 192.0.2.1`,
  set: run => `host-${10 * run + 11}.office A 192.0.2.2`,
  remove: run => `host-${10 * run + 12}.office A`,
  list: () => 'host-1.office',
}

/** Seven of ten records are A records. */
function zoneFile(domain: string, records: number): string {
  const dataOf = (i: number): string =>
    [
      ...Array<string>(7).fill(`A 198.18.${(i >> 8) & 255}.${i & 255}`),
      `AAAA 2001:db8::${(i >> 16).toString(16)}:${(i & 65_535).toString(16)}`,
      `CNAME host-${i - 2}.office`,
      `TXT "asset ${i}, second floor"`,
    ][i % 10]!
  const lines = Array.from({ length: records }, (_, i) => `host-${i}.office 3600 ${dataOf(i)}`)
  return [`$ORIGIN ${domain}.`, '@ 3600 SOA ns1 hostmaster 1 7200 900 1209600 60', ...lines, ''].join('\n')
}

async function costOf(network: PrivateNetwork, line: string): Promise<CommandCost> {
  const file = join(network.folder, 'cost.json')
  process.env['INXT_COST_FILE'] = file
  process.env['NODE_OPTIONS'] = `--import ${import.meta.resolve('./command-cost.ts')}`
  const result = await network.command<{ confirmed?: string[] }>(...line.split(' '))
  delete process.env['NODE_OPTIONS']
  if (result.confirmed !== undefined) assert.equal(result.confirmed.length, 2)
  return JSON.parse(readFileSync(file, 'utf8'))
}

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[1]!
const print = (...cells: readonly string[]): void =>
  console.log(cells.map(cell => cell.padStart(12)).join(''))

await using network = new PrivateNetwork(undefined)
await network.start(2)
print('records', 'command', 'CPU', 'bytes')
for (const records of [100, 100_000]) {
  const domain = `zone-${records}.test`
  const file = join(network.folder, domain)
  writeFileSync(file, zoneFile(domain, records))
  await network.command('domain', 'add', domain, file)
  for (const [name, wordsOf] of Object.entries(commands)) {
    const costs: CommandCost[] = []
    for (const run of [0, 1, 2])
      costs.push(await costOf(network, `domain dns ${name} ${domain} ${wordsOf(run)}`))
    const cpuMs = median(costs.map(one => one.cpuMs))
    const bytes = median(costs.map(one => one.bytes))
    print(`${records}`, `dns ${name}`, `${cpuMs.toFixed(0)} ms`, `${(bytes / 1000).toFixed(1)} kB`)
  }
}
