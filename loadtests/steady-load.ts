// `npm run load -- steady`: how long visitors wait for an edge while it does other work.
//
//   npm run load -- steady [--json] [--row files] [--records 15000] [--sites 1000] [--profile FOLDER]
//
// The sequencer of a private network has core 0. A probe on core 1 sends it queries and requests on schedule, and has
// a higher priority than the commands and the other edges there. `--profile` writes the CPU profiles of the sequencer,
// and for each row the times of the waits above 10 ms, on the clock of the profiles.

import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { cpuTimeUs, residentMb } from './server-process.ts'
import { PrivateNetwork } from './steady/private-network.ts'
import { probeDuring, type Wait } from './steady/probe.ts'
import { probedSite, rowsOf } from './steady/rows.ts'

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    row: { type: 'string', multiple: true },
    records: { type: 'string', default: '15000' },
    sites: { type: 'string', default: '1000' },
    profile: { type: 'string' },
  },
})

const rows = rowsOf({ records: Number(flags.records), sites: Number(flags.sites) })
const unknown = flags.row?.find(name => !rows.some(row => row.name === name))
if (unknown !== undefined) {
  console.error(`${unknown} is no row: ${rows.map(row => row.name).join(', ')}`)
  process.exit(2)
}

// The bundled program is the one that a package installs.
if (process.env['INXT_BUILT'] === undefined) {
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'deploy', 'build.ts')])
  process.env['INXT_BUILT'] = 'on'
}

const rounded = (value: number): number => Math.round(10 * value) / 10

function percentile(waits: readonly Wait[], share: number): number {
  const sorted = waits.map(({ ms }) => ms).sort((a, b) => a - b)
  return rounded(sorted[Math.ceil(share * sorted.length) - 1]!)
}

await using network = new PrivateNetwork(flags.profile)
await network.start()
await network.publishPage(probedSite)
if (!flags.json)
  console.log(
    'row          DNS 99%  HTTP 99% probe 99%   longest probe max      lost   seconds     CPU s   meanwhile',
  )
for (const row of rows.filter(({ name }) => flags.row?.includes(name) ?? true)) {
  const work = await row.prepare(network)
  const usedUs = cpuTimeUs(network.sequencer)
  const target = { ...network.target(probedSite), zone: row.zone }
  const { dns, http, own, lost, result: outcome } = await probeDuring(target, work)
  const { endUs = dns.at(-1)!.dueUs, ...result } = outcome ?? {}
  // Idle time would lower the percentiles. A long wait counts also after the work.
  const p99 = (waits: readonly Wait[]): number =>
    percentile(
      waits.filter(({ dueUs }) => dueUs <= endUs),
      0.99,
    )
  const figures = {
    dnsP99Ms: p99(dns),
    httpP99Ms: p99(http),
    probeP99Ms: p99(own),
    longestMs: percentile([...dns, ...http], 1),
    probeLongestMs: percentile(own, 1),
    lost,
    s: rounded((endUs - dns[0]!.dueUs) / 1e6),
    cpuS: rounded((cpuTimeUs(network.sequencer) - usedUs) / 1e6),
  }
  const columns = Object.values(figures).map(value => `${value}`.padStart(10))
  const more = Object.entries(result).map(([name, value]) => `; ${name} ${value}`)
  const line = `${row.name.padEnd(11)}${columns.join('').slice(1)}   ${row.meanwhile}${more.join('')}`
  console.log(flags.json ? JSON.stringify({ row: row.name, ...figures, ...result }) : line)
  if (flags.profile === undefined) continue
  mkdirSync(flags.profile, { recursive: true })
  const [fromUs, toUs] = [dns[0]!.dueUs, dns.at(-1)!.dueUs]
  const waits = [...dns, ...http].filter(({ ms }) => ms > 10)
  writeFileSync(join(flags.profile, `${row.name}.json`), JSON.stringify({ fromUs, toUs, waits }))
}
const memory = { residentMib: Math.round(residentMb(network.sequencer)), peakMib: network.peakMib() }
console.log(
  flags.json
    ? JSON.stringify({ row: 'memory', ...memory })
    : `resident memory: ${memory.residentMib} MiB, and ${memory.peakMib} MiB at most`,
)
