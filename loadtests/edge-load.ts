// `npm run load -- edge`: the CPU time of an edge of a network for each answer, beside nginx and Knot.
//
//   npm run load -- edge [--json] [--rounds 5] [--seconds 1] [--row files] [--workers 2] [--profile FOLDER]
//
// The edge and its peer take turns on core 0, and the load comes from core 1. A first round fills the caches and does
// not count. The figures are medians of the other rounds. `--profile` writes a CPU profile of the edge.
// `--workers` sets `http.workers`, measures the rows of HTTP, and adds the main thread's share of the CPU time.

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { onDevnet } from './devnet.ts'
import { DnsRows } from './edge/dns-rows.ts'
import { HttpRows } from './edge/http-rows.ts'
import { devnetFlags, MeasuredNetwork } from './edge/measured-network.ts'
import { measureRow } from './edge/row.ts'
import { hasNginxBrotli } from './http-servers.ts'
import { isInstalled, residentMb } from './server-process.ts'

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '1' },
    workers: { type: 'string' },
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

await onDevnet(devnetFlags, async devnet => {
  await using network = new MeasuredNetwork(devnet)
  const hasWorkers = flags.workers !== undefined
  const rows = [...new HttpRows(network).rows(), ...(hasWorkers ? [] : new DnsRows(network).rows())]
  const unknown = flags.row?.find(name => !rows.some(row => row.name === name))
  if (unknown !== undefined) {
    console.error(`${unknown} is none of the rows: ${rows.map(row => row.name).join(', ')}`)
    process.exitCode = 1
    return
  }
  await network.startEdge(
    flags.profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${flags.profile}`],
    hasWorkers ? [`http.workers=${flags.workers}`] : [],
  )
  if (!flags.json)
    console.log(
      `row             edge µs    peer µs   ratio${hasWorkers ? '   main thread' : ''}   peer    traffic`,
    )
  for (const row of rows.filter(({ name }) => flags.row?.includes(name) ?? true)) {
    const found = await measureRow(row, Number(flags.rounds), Number(flags.seconds))
    const times = [found.edgeUs, found.peerUs].map(us => us.toFixed(us < 1000 ? 1 : 0).padStart(11)).join('')
    const share = hasWorkers ? `${Math.round(100 * found.mainThreadShare)} %`.padStart(14) : ''
    const line = `${row.name.padEnd(12)}${times}${found.ratio.toFixed(2).padStart(8)}${share}   ${row.peer.padEnd(8)}`
    console.log(flags.json ? JSON.stringify({ row: row.name, peer: row.peer, ...found }) : line + row.traffic)
  }
  const residentMib = Math.round(residentMb(network))
  console.log(
    flags.json ? JSON.stringify({ row: 'memory', residentMib }) : `resident memory: ${residentMib} MiB`,
  )
})

function missingTools(): string | undefined {
  const missing = ['nginx', 'h2load', 'knotd', 'dnsperf', 'dig', 'curl'].filter(
    command => !isInstalled(command),
  )
  if (!hasNginxBrotli()) missing.push('the Brotli module of nginx')
  if (missing.length === 0) return undefined
  const packages =
    'nginx-light libnginx-mod-http-brotli-static nghttp2-client knot dnsperf bind9-dnsutils curl'
  return `The benchmark lacks ${missing.join(', ')}. On Debian, run: apt-get install ${packages}`
}

function invalidNumber(): string | undefined {
  const name = (['rounds', 'seconds', 'workers'] as const).find(
    flag => !/^[1-9]\d*$/.test(flags[flag] ?? '1'),
  )
  return name && `--${name} needs a whole number above 0.`
}
