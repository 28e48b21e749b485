// `npm run load -- dns`: authoritative answers a second beside NSD, Knot and PowerDNS, with the same zone.
//
//   npm run load -- dns [--json] [--rounds 3] [--seconds 4] [--names 1000] [--case udp] [--server inxt]
//
// Each server runs on core 0 and dnsperf on core 1, in turn for several rounds; the medians count. The servers have a
// network namespace of their own with an address that is not loopback, because rate limits do not apply to loopback.
// Compare the ratios within a run: absolute figures depend on the machine.

import { type ChildProcess, spawnSync } from 'node:child_process'
import { mkdtempSync, readlinkSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { stopProcess } from '../test/harness/processes.ts'
import { type DnsServer, dnsServers } from './dns-servers.ts'
import { cookieOf, type DnsRun, type DnsTarget, drive, latencies } from './dnsperf.ts'
import { dohLatencies, driveDoh } from './doh-client.ts'
import { median } from './median.ts'
import { isInstalled, residentMb, startOn, whenAnswering } from './server-process.ts'

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '4' },
    names: { type: 'string', default: '1000' },
    case: { type: 'string', multiple: true },
    server: { type: 'string', multiple: true },
    /** The namespace of the program that started this one in another. */
    outside: { type: 'string' },
  },
})

const address = '192.0.2.53'
interface Case {
  readonly zone: string
  readonly words: readonly string[]
  /** Whether clients have the cookie of the server, which signed answers need to pass the limit of size. */
  readonly hasCookie?: boolean
  readonly without?: string
  /** Only servers with this port take part. The default is the port of UDP and TCP. */
  readonly port?: 'dotPort' | 'dohPort'
}
const clients = ['-c', '8', '-q', '200']
const cases: Readonly<Record<string, Case>> = {
  udp: { zone: 'example.com', words: clients },
  'udp-edns': { zone: 'example.com', words: [...clients, '-e'] },
  // PowerDNS keeps signatures in a database only.
  signed: { zone: 'example.org', words: [...clients, '-D'], hasCookie: true, without: 'PowerDNS' },
  tcp: { zone: 'example.com', words: ['-m', 'tcp', ...clients] },
  dot: { zone: 'example.com', words: ['-m', 'dot', ...clients], port: 'dotPort' },
  doh: { zone: 'example.com', words: [], port: 'dohPort' },
}
const warmUp = ['-n', '300', '-l', '10']
/** An A query for n0.example.com. */
const probe = Buffer.from('000100000001000000000000026e30076578616d706c6503636f6d0000010001', 'hex')

interface Result {
  readonly server: string
  readonly case: string
  readonly answersPerS: number
  readonly cpuUs: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly memoryMb: number
  readonly lost: number
  /** Answers a second, and CPU time for an answer, divided by those of the best other server. */
  readonly ratio: number | undefined
  readonly cpuRatio: number | undefined
}

async function measure(
  processes: ReadonlyMap<DnsServer, ChildProcess>,
  name: string,
  folder: string,
): Promise<Result[]> {
  const { zone, words, hasCookie, without, port = 'port' } = cases[name]!
  const file = join(folder, `${zone}.questions`)
  const runs: { server: DnsTarget; child: ChildProcess; words: readonly string[]; own: DnsRun[] }[] = []
  for (const [listed, child] of processes) {
    const own = listed[port]
    if (listed.name === without || own === undefined) continue
    const server = { ...listed, port: own }
    const cookie = hasCookie ? ['-E', `10:${await cookieOf(server)}`] : []
    runs.push({ server, child, words: [...words, ...cookie], own: [] })
  }
  // Caches fill, and Node.js compiles what runs often.
  const isDoh = port === 'dohPort'
  const seconds = Number(flags.seconds)
  for (const { server, child, words } of runs)
    await (isDoh ? driveDoh(server, child, file, seconds) : drive(server, child, file, [...warmUp, ...words]))
  for (let round = 0; round < Number(flags.rounds); round++) {
    for (const { server, child, words, own } of runs)
      own.push(
        await (isDoh
          ? driveDoh(server, child, file, seconds)
          : drive(server, child, file, ['-l', flags.seconds, ...words])),
      )
  }
  const found: Omit<Result, 'ratio' | 'cpuRatio'>[] = []
  for (const { server, child, words, own } of runs) {
    const times = await (isDoh ? dohLatencies(server, file) : latencies(server, file, words))
    found.push({
      server: server.name,
      case: name,
      answersPerS: Math.round(median(own.map(({ answersPerS }) => answersPerS))),
      cpuUs: round(median(own.map(({ cpuUs }) => cpuUs))),
      p50Ms: times[Math.floor(times.length * 0.5)]!,
      p99Ms: times[Math.floor(times.length * 0.99)]!,
      memoryMb: Math.round(residentMb(child)),
      lost: own.reduce((sum, { lost }) => sum + lost, 0),
    })
  }
  return found.map(one => {
    const others = found.filter(({ server }) => server !== one.server && server !== 'inxt-2')
    if (others.length === 0) return { ...one, ratio: undefined, cpuRatio: undefined }
    const best = Math.max(...others.map(({ answersPerS }) => answersPerS))
    const cheapest = Math.min(...others.map(({ cpuUs }) => cpuUs))
    return { ...one, ratio: round(one.answersPerS / best), cpuRatio: round(one.cpuUs / cheapest) }
  })
}

function round(value: number): number {
  return Math.round(100 * value) / 100
}

function print(results: readonly Result[]): void {
  if (flags.json) {
    for (const result of results) console.log(JSON.stringify(result))
    return
  }
  console.log(`\n${results[0]!.case}, ${flags.names} names`)
  console.log('  server     answers/s   ratio   µs CPU   ratio   p50 ms   p99 ms   memory   lost')
  for (const one of results) {
    const columns = [
      `${one.answersPerS}`.padStart(10),
      (one.ratio?.toFixed(2) ?? '').padStart(8),
      one.cpuUs.toFixed(2).padStart(9),
      (one.cpuRatio?.toFixed(2) ?? '').padStart(8),
      one.p50Ms.toFixed(3).padStart(9),
      one.p99Ms.toFixed(3).padStart(9),
      `${one.memoryMb} MB`.padStart(9),
      `${one.lost}`.padStart(7),
    ]
    console.log(`  ${one.server.padEnd(10)}${columns.join('')}`)
  }
}

async function compare(): Promise<void> {
  spawnSync('ip', ['link', 'set', 'lo', 'up'])
  spawnSync('ip', ['address', 'add', `${address}/32`, 'dev', 'lo'])
  const folder = mkdtempSync(join(tmpdir(), 'inxt-dns-load-'))
  const processes = new Map<DnsServer, ChildProcess>()
  try {
    const wanted = flags.server ?? ['inxt', 'NSD', 'Knot', 'PowerDNS']
    const names = flags.case ?? Object.keys(cases)
    const hasSignedZone = names.some(name => cases[name]?.zone === 'example.org')
    for (const server of dnsServers(folder, address, Number(flags.names), hasSignedZone)) {
      if (!wanted.includes(server.name)) continue
      if (!isInstalled(server.command)) {
        console.error(`${server.name} is not installed (${server.command})`)
        continue
      }
      const child = startOn(0, server)
      processes.set(server, child)
      // Ten tries a second; a million names take minutes to read while others use the machine.
      const triesMax = 600 + Number(flags.names) / 200
      await whenAnswering(server, child, [server.port, address], probe, triesMax)
    }
    for (const name of names) print(await measure(processes, name, folder))
  } finally {
    await Promise.all([...processes.values()].map(child => stopProcess(child)))
    rmSync(folder, { recursive: true, force: true })
  }
}

const namespace = readlinkSync('/proc/self/ns/net')
if (!isInstalled('dnsperf')) console.error('dnsperf is not installed (apt: dnsperf)')
else if (flags.outside !== undefined && flags.outside !== namespace) await compare()
else {
  const words = ['-rn', process.execPath, ...process.argv.slice(1), '--outside', namespace]
  process.exitCode = spawnSync('unshare', words, { stdio: 'inherit' }).status ?? 1
}
