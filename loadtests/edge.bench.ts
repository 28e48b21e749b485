// The cost of an idle edge: resident memory, and CPU use over twenty seconds, of every edge of a devnet that has
// published its welcome site. Run `npm run bench -- loadtests/edge`, with `--json` for one object.
//
// The figures come from /proc. Memory is VmRSS; the part that is shared with other processes, mostly the Node.js
// binary, is shown beside it, because all edges of a machine pay for it once.

import { readFileSync } from 'node:fs'
import { delay } from '../base/io/clock.ts'
import { type Devnet, onDevnet } from '../test/harness/launcher.ts'
import { cpuTimeUs } from './server-process.ts'

/** After the start, an edge stores records, fetches sites and compiles code for a while. */
const restMs = 20_000
const spanMs = 20_000
const mib = 1024 * 1024

const isJson = process.argv.includes('--json')

function memoryBytes(pid: number, field: 'VmRSS' | 'RssFile'): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return 1024 * Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(status)?.[1])
}

async function measure(network: Devnet): Promise<void> {
  await delay(restMs)
  const before = network.edges.map(cpuTimeUs)
  const startedAt = performance.now()
  await delay(spanMs)
  const elapsedMs = performance.now() - startedAt
  const edges = network.edges.map(({ address, pid }, i) => {
    const residentBytes = memoryBytes(pid, 'VmRSS')
    const sharedBytes = memoryBytes(pid, 'RssFile')
    const corePercent = (100 * (cpuTimeUs({ pid }) - before[i]!)) / (1000 * elapsedMs)
    return { address, residentBytes, sharedBytes, corePercent }
  })
  if (isJson) return console.log(JSON.stringify({ edges }))
  for (const { address, residentBytes, sharedBytes, corePercent } of edges) {
    const memory = `${(residentBytes / mib).toFixed(0)} MiB resident, ${(sharedBytes / mib).toFixed(0)} of them shared`
    console.log(`  ${address}  ${memory}  ${corePercent.toFixed(2)} % of a core`)
  }
}

// Ports and a network number that no other devnet uses by default.
const ports = ['--dns-port', '5390', '--http-port', '8090', '--overlay-port', '4091', '--chain-port', '8590']
await onDevnet(['--network', '77', ...ports], measure)
