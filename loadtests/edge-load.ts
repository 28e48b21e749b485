// `npm run load -- edge`: the CPU time of an edge of a network for each answer, beside nginx, Caddy and Knot.
//
//   npm run load -- edge [--json] [--rounds 11] [--seconds 1] [--row files] [--workers 2] [--profile FOLDER]
//                        [--against COMMIT] [--against-set NAME=VALUE] [--cores 4]
//
// The edge and its peers take turns on core 0, and the load comes from core 1. A warm-up fills the caches and does
// not count. The figures are medians of the rounds. `--profile` writes a CPU profile of the edge.
// `--workers` sets `http.workers` and measures the rows of HTTP. Given several times, it restarts the edge for each.
// `--cores` gives the edge the default threads of a server with that many cores. They still share core 0.
// `--against` replaces the peers with the edge of a commit, or of a built checkout. Both serve at once on core 0, until
// their ratio is known within 5 %, for at most `--rounds` rounds (60).
// `--against-set` changes its settings: `--against . --against-set requestLog.retentionMs=0` shows the log's cost.

import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { checkOutEarlier } from '../test/earlier-checkout.ts'
import { type Devnet, onDevnet } from '../test/harness/launcher.ts'
import { DnsRows } from './edge/dns-rows.ts'
import { HttpRows } from './edge/http-rows.ts'
import { devnetFlags, MeasuredNetwork } from './edge/measured-network.ts'
import { compareRow, type Figures, measureRow, type Row } from './edge/row.ts'
import { hasNginxBrotli } from './http-servers.ts'
import { type PairedRatio, roundsMin } from './paired-ratio.ts'
import { isInstalled, residentMb } from './server-process.ts'

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    rounds: { type: 'string' },
    seconds: { type: 'string', default: '1' },
    workers: { type: 'string', multiple: true },
    cores: { type: 'string' },
    against: { type: 'string' },
    'against-set': { type: 'string', multiple: true, default: [] },
    row: { type: 'string', multiple: true },
    profile: { type: 'string' },
  },
})

const problem = missingTools() ?? invalidNumber()
if (problem !== undefined) {
  console.error(problem)
  process.exit(1)
}

// The bundled program is the one that a package installs.
if (process.env['INXT_BUILT'] === undefined) {
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'deploy', 'build.ts')])
  process.env['INXT_BUILT'] = 'on'
}

const otherProgram = flags.against === undefined ? undefined : programOf(flags.against)
await onDevnet(devnetFlags(95), devnet =>
  otherProgram === undefined
    ? measure(devnet)
    : onDevnet(devnetFlags(94), other => measure(devnet, other), otherProgram),
)

function programOf(folderOrCommit: string): string {
  const isFolder = existsSync(join(folderOrCommit, 'dist', 'build.json'))
  return resolve(isFolder ? folderOrCommit : checkOutEarlier(folderOrCommit), 'cli', 'inxt.mjs')
}

async function measure(devnet: Devnet, other?: Devnet): Promise<void> {
  await using network = new MeasuredNetwork(devnet)
  await using baseline = other && new MeasuredNetwork(other)
  const rows = rowsOf(network)
  const baselineRows = baseline && rowsOf(baseline)
  const unknown = flags.row?.find(name => !rows.some(row => row.name === name))
  if (unknown !== undefined) {
    console.error(`${unknown} is none of the rows: ${rows.map(row => row.name).join(', ')}`)
    process.exitCode = 1
    return
  }
  const rounds = { rounds: Number(flags.rounds ?? (baseline ? 60 : 11)), seconds: Number(flags.seconds) }
  const nodeFlags = flags.profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${flags.profile}`]
  const machine = flags.cores === undefined ? [] : [withCores(flags.cores)]
  for (const workers of flags.workers ?? [undefined]) {
    const settings = workers === undefined ? [] : [`http.workers=${workers}`]
    await network.startEdge([...machine, ...nodeFlags], settings)
    await baseline?.startEdge(machine, [...settings, ...flags['against-set']])
    if (!flags.json) {
      if (workers !== undefined) console.log(`http.workers=${workers}`)
      console.log(
        baseline
          ? lineOf('row', ['ratio', '95 % from', 'to', 'rounds'], `relative to ${flags.against}`)
          : lineOf('row', ['edge µs', 'peer µs', 'ratio', 'to Caddy', 'main thread'], 'peer'),
      )
    }
    for (const [at, row] of rows.entries()) {
      if (flags.row?.includes(row.name) === false) continue
      if (baselineRows) printComparison(row, await compareRow(row, baselineRows[at]!, rounds))
      else print(row, await measureRow(row, rounds))
    }
    const residentMib = Math.round(residentMb(network))
    console.log(
      flags.json ? JSON.stringify({ row: 'memory', residentMib }) : `resident memory: ${residentMib} MiB`,
    )
  }
}

/** Returns the option of Node.js that makes each thread see this many cores. */
function withCores(cores: string): string {
  const code = `import os from 'node:os'; import { syncBuiltinESMExports } from 'node:module'
    os.availableParallelism = () => ${cores}; syncBuiltinESMExports()`
  return `--import=data:text/javascript,${encodeURIComponent(code)}`
}

function rowsOf(network: MeasuredNetwork): Row[] {
  return [
    ...new HttpRows(network).rows(),
    ...(flags.workers === undefined ? new DnsRows(network).rows() : []),
  ]
}

function print({ name, peer, traffic }: Row, found: Figures): void {
  const cells = [
    ...[found.edgeUs, found.peerUs].map(us => us.toFixed(us < 1000 ? 1 : 0)),
    found.ratio.toFixed(2),
    found.caddyRatio?.toFixed(2) ?? '',
    `${Math.round(100 * found.mainThreadShare)} %`,
  ]
  console.log(
    flags.json
      ? JSON.stringify({ row: name, peer, ...found })
      : lineOf(name, cells, peer.padEnd(8) + traffic),
  )
}

function printComparison({ name }: Row, found: PairedRatio): void {
  const { ratio, low, high, rounds, isPrecise } = found
  const cells = [...[ratio, low, high].map(value => value.toFixed(2)), `${rounds}`]
  const verdict = low > 1 ? 'worse' : high < 1 ? 'better' : 'no difference found'
  console.log(
    flags.json
      ? JSON.stringify({ row: name, against: flags.against, ...found })
      : lineOf(name, cells, isPrecise ? verdict : `${verdict}; not known within 5 %`),
  )
}

function lineOf(name: string, cells: readonly string[], rest: string): string {
  return `${name.padEnd(12)}${cells.map(cell => cell.padStart(13)).join('')}   ${rest}`
}

function missingTools(): string | undefined {
  const missing = ['nginx', 'caddy', 'h2load', 'knotd', 'dnsperf', 'dig', 'curl'].filter(
    command => !isInstalled(command),
  )
  if (!hasNginxBrotli()) missing.push('the Brotli module of nginx')
  if (missing.length === 0) return undefined
  const packages =
    'nginx-light libnginx-mod-http-brotli-static nghttp2-client knot dnsperf bind9-dnsutils curl'
  return `The benchmark lacks ${missing.join(', ')}. It needs Caddy 2.7 or later, and Debian's ${packages}`
}

function invalidNumber(): string | undefined {
  if (flags.against !== undefined && Number(flags.rounds) < roundsMin)
    return `--against needs at least ${roundsMin} rounds.`
  const name = (['rounds', 'seconds', 'workers', 'cores'] as const).find(flag =>
    [flags[flag] ?? []].flat().some(text => !/^[1-9]\d*$/.test(text)),
  )
  return name && `--${name} needs a whole number above 0.`
}
