// `npm run load -- edge`: the CPU time of an edge of a network for each answer, beside nginx, Caddy and Knot.
//
//   npm run load -- edge [--json] [--rounds 11] [--seconds 1] [--row files] [--workers 2] [--profile FOLDER]
//                        [--baseline CHECKOUT] [--baseline-set NAME=VALUE]
//
// The edge and its peers take turns on core 0, and the load comes from core 1. A warm-up fills the caches and does
// not count. The figures are medians of the rounds. `--profile` writes a CPU profile of the edge.
// `--workers` sets `http.workers` and measures the rows of HTTP. Given several times, it restarts the edge for each.
// `--baseline` names a built checkout of another release, whose edge takes turns too, with one thread.
// `--baseline-set` changes its settings: `--baseline . --baseline-set requestLog.retentionMs=0` shows the log's cost.

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { type Devnet, onDevnet } from '../test/harness/launcher.ts'
import { DnsRows } from './edge/dns-rows.ts'
import { HttpRows } from './edge/http-rows.ts'
import { devnetFlags, MeasuredNetwork } from './edge/measured-network.ts'
import { type Figures, measureRow, type Row } from './edge/row.ts'
import { hasNginxBrotli } from './http-servers.ts'
import { isInstalled, residentMb } from './server-process.ts'

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '11' },
    seconds: { type: 'string', default: '1' },
    workers: { type: 'string', multiple: true },
    baseline: { type: 'string' },
    'baseline-set': { type: 'string', multiple: true },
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

await onDevnet(devnetFlags(95), devnet =>
  flags.baseline === undefined
    ? measure(devnet)
    : onDevnet(devnetFlags(94), other => measure(devnet, other), join(flags.baseline, 'cli', 'inxt.mjs')),
)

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
  const rounds = { rounds: Number(flags.rounds), seconds: Number(flags.seconds) }
  const nodeFlags = flags.profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${flags.profile}`]
  for (const workers of flags.workers ?? [undefined]) {
    await network.startEdge(nodeFlags, workers === undefined ? [] : [`http.workers=${workers}`])
    await baseline?.startEdge([], flags['baseline-set'])
    if (!flags.json) {
      if (workers !== undefined) console.log(`http.workers=${workers}`)
      console.log(
        lineOf(
          'row',
          ['edge µs', 'peer µs', 'ratio', 'to Caddy', 'main thread', baseline && 'to baseline'],
          'peer',
        ),
      )
    }
    for (const [at, row] of rows.entries())
      if (flags.row?.includes(row.name) ?? true) print(row, await measureRow(row, rounds, baselineRows?.[at]))
    const residentMib = Math.round(residentMb(network))
    console.log(
      flags.json ? JSON.stringify({ row: 'memory', residentMib }) : `resident memory: ${residentMib} MiB`,
    )
  }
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
    found.baselineRatio?.toFixed(2),
  ]
  console.log(
    flags.json
      ? JSON.stringify({ row: name, peer, ...found })
      : lineOf(name, cells, peer.padEnd(8) + traffic),
  )
}

function lineOf(name: string, cells: readonly (string | undefined)[], rest: string): string {
  return `${name.padEnd(12)}${cells.map(cell => cell?.padStart(13) ?? '').join('')}   ${rest}`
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
  const name = (['rounds', 'seconds', 'workers'] as const).find(flag =>
    [flags[flag] ?? []].flat().some(text => !/^[1-9]\d*$/.test(text)),
  )
  return name && `--${name} needs a whole number above 0.`
}
