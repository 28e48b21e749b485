// `npm run load -- http`: requests a second and CPU time beside nginx, Caddy and Varnish, with the same files.
//
//   npm run load -- http [--json] [--rounds 3] [--seconds 3] [--connections 5000] [--case 10kB] [--server inxt]
//
// Each server runs on core 0 and its client on core 1, in turn for several rounds; the medians count. Compare the
// ratios within a run: absolute figures depend on the machine.

import type { ChildProcess } from 'node:child_process'
import { chmodSync, closeSync, mkdirSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { delay } from '../base/io/clock.ts'
import { stopProcess } from '../test/harness/processes.ts'
import { curl, type HttpClient, type HttpRun, h2load, wrk, wrkVaried } from './http-clients.ts'
import { cachingServers, type HttpServer, httpServers, originServer } from './http-servers.ts'
import { median } from './median.ts'
import { cpuTimeUs, isInstalled, residentMb, startOn } from './server-process.ts'

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '3' },
    connections: { type: 'string', default: '5000' },
    case: { type: 'string', multiple: true },
    server: { type: 'string', multiple: true },
  },
})

const address = '127.0.94.1'
const mib = 1024 * 1024
const files = { '10kB': 10_240, '1MB': mib, '1GB': 1024 * mib }

interface Case {
  readonly file: keyof typeof files
  readonly client: HttpClient
  readonly isSecure?: boolean
  /** Measures the first request after a start. */
  readonly isCold?: boolean
  /** The servers have the file in their cache, from an origin. */
  readonly isCached?: boolean
}

const cases: Readonly<Record<string, Case>> = {
  '10kB': { file: '10kB', client: wrk },
  '10kB-varied': { file: '10kB', client: wrkVaried },
  '10kB-tls': { file: '10kB', client: wrk, isSecure: true },
  '10kB-h2': { file: '10kB', client: h2load, isSecure: true },
  '1MB': { file: '1MB', client: wrk },
  '1GB': { file: '1GB', client: curl('--http1.1') },
  '1GB-cold': { file: '1GB', client: curl('--http1.1'), isCold: true },
  '1GB-tls': { file: '1GB', client: curl('--http1.1'), isSecure: true },
  '10kB-origin': { file: '10kB', client: wrk, isCached: true },
  '1GB-origin': { file: '1GB', client: curl('--http1.1'), isCached: true },
  '1GB-h2': { file: '1GB', client: curl('--http2'), isSecure: true },
}

interface Measured {
  readonly server: string
  readonly case: string
  readonly requestsPerS: number
  readonly cpuUs: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly memoryMb: number
  readonly failed: number
}

interface Running {
  readonly server: HttpServer
  child: ChildProcess
}

async function untilListening({ server, child }: Running): Promise<void> {
  for (let tries = 0; tries < 1200 && child.exitCode === null; tries++) {
    const socket = connect(server.port, address)
    const isUp = await new Promise<boolean>(resolve => {
      socket.once('connect', () => resolve(true)).once('error', () => resolve(false))
    })
    socket.destroy()
    if (isUp) return
    await delay(100)
  }
  throw new Error(`${server.name} does not answer`)
}

async function start(server: HttpServer): Promise<Running> {
  const running = { server, child: startOn(0, server) }
  await untilListening(running)
  return running
}

type Round = HttpRun & { readonly cpuUs: number }

async function runOnce({ server, child }: Running, one: Case, scratch: string): Promise<Round> {
  const port = one.isSecure ? server.tlsPort : server.port
  const before = cpuTimeUs(child)
  const url = `${one.isSecure ? 'https' : 'http'}://${address}:${port}/${one.file}`
  const run = await one.client(url, one.isCold ? 0 : Number(flags.seconds), scratch)
  return { ...run, cpuUs: (cpuTimeUs(child) - before) / Math.max(1, run.requests) }
}

async function measure(all: readonly Running[], name: string, scratch: string): Promise<Measured[]> {
  const one = cases[name]!
  const present = all.filter(({ server }) => !one.isSecure || server.tlsPort !== undefined)
  const rounds = new Map<Running, Round[]>(present.map(running => [running, []]))
  // Caches fill, and Node.js compiles what runs often.
  if (!one.isCold) for (const running of present) await runOnce(running, one, scratch)
  for (let i = 0; i < Number(flags.rounds); i++) {
    for (const [running, own] of rounds) {
      if (one.isCold) {
        await stopProcess(running.child)
        running.child = startOn(0, running.server)
        await untilListening(running)
      }
      own.push(await runOnce(running, one, scratch))
    }
  }
  return [...rounds].map(([{ server, child }, own]) => ({
    server: server.name,
    case: name,
    requestsPerS: median(own.map(({ requests, seconds }) => requests / seconds)),
    cpuUs: median(own.map(({ cpuUs }) => cpuUs)),
    p50Ms: median(own.map(({ p50Ms }) => p50Ms)),
    p99Ms: median(own.map(({ p99Ms }) => p99Ms)),
    memoryMb: Math.round(residentMb(child)),
    failed: own.reduce((sum, { failed }) => sum + failed, 0),
  }))
}

/** Ratios to the best other server: of the rate, and of the CPU time for a request. */
function withRatios(found: readonly Measured[]): (Measured & { ratio: number; cpuRatio: number })[] {
  return found.map(one => {
    const others = found.filter(({ server }) => server !== one.server)
    const best = Math.max(...others.map(({ requestsPerS }) => requestsPerS))
    const cheapest = Math.min(...others.map(({ cpuUs }) => cpuUs))
    return { ...one, ratio: rounded(one.requestsPerS / best), cpuRatio: rounded(one.cpuUs / cheapest) }
  })
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100
}

function print(name: string, found: readonly Measured[]): void {
  const results = withRatios(found)
  if (flags.json) {
    for (const result of results) console.log(JSON.stringify(result))
    return
  }
  console.log(`\n${name}`)
  console.log('  server    requests/s   ratio    ms CPU   ratio    p50 ms    p99 ms   memory   failed')
  for (const one of results) {
    const columns = [
      one.requestsPerS.toFixed(one.requestsPerS < 100 ? 2 : 0).padStart(11),
      one.ratio.toFixed(2).padStart(8),
      (one.cpuUs / 1000).toFixed(one.cpuUs < 10_000 ? 3 : 0).padStart(10),
      one.cpuRatio.toFixed(2).padStart(8),
      one.p50Ms.toFixed(1).padStart(10),
      one.p99Ms.toFixed(1).padStart(10),
      `${one.memoryMb} MB`.padStart(9),
      `${one.failed}`.padStart(9),
    ]
    console.log(`  ${one.server.padEnd(9)}${columns.join('')}`)
  }
}

/**
 * Memory of connections that wait for the next request. As many others are open before, because servers take memory in
 * advance, and for their first requests.
 */
async function measureIdle(all: readonly Running[]): Promise<void> {
  const count = Number(flags.connections)
  const found: { server: string; bytes: number }[] = []
  for (const { server, child } of all) {
    const sockets: Socket[] = []
    const open = async (): Promise<number> => {
      // Not all at once, which would fill the queue of the listening socket.
      for (let i = 0; i < count; i += 50)
        sockets.push(...(await Promise.all(Array.from({ length: 50 }, () => idleConnection(server.port)))))
      return residentMb(child)
    }
    const before = await open()
    const bytes = Math.round((((await open()) - before) * mib) / count)
    for (const socket of sockets) socket.destroy()
    found.push({ server: server.name, bytes })
  }
  if (!flags.json) console.log(`\nidle: memory of each of ${count} connections`)
  for (const { server, bytes } of found) {
    const least = Math.min(...found.filter(one => one.server !== server).map(one => one.bytes))
    const ratio = rounded(bytes / least)
    if (flags.json) console.log(JSON.stringify({ server, case: 'idle', bytesPerConnection: bytes, ratio }))
    else console.log(`  ${server.padEnd(9)}${`${bytes}`.padStart(8)} bytes${ratio.toFixed(2).padStart(8)}`)
  }
}

function idleConnection(port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, address, () => {
      socket.write(`HEAD /10kB HTTP/1.1\r\nHost: ${address}\r\n\r\n`)
    })
    socket.once('data', () => resolve(socket)).on('error', reject)
  })
}

function writeFiles(site: string, names: readonly string[]): void {
  mkdirSync(site)
  for (const [name, sizeBytes] of Object.entries(files)) {
    if (!names.some(one => (cases[one]?.file ?? '10kB') === name)) continue
    const file = openSync(join(site, name), 'w')
    const part = Buffer.alloc(Math.min(sizeBytes, mib))
    for (let at = 0; at < sizeBytes; at += part.length) {
      // No two blocks are equal, and compression gains nothing.
      for (let i = 0; i < part.length; i += 4) part.writeUInt32LE(Math.imul(at + i + 1, 2654435761) >>> 0, i)
      writeSync(file, part)
    }
    closeSync(file)
  }
}

async function compare(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-http-load-'))
  chmodSync(folder, 0o755) // Varnish runs as another user.
  const site = join(folder, 'site')
  const names = flags.case ?? [...Object.keys(cases), 'idle']
  const [cached, others] = [true, false].map(isCached =>
    names.filter(name => (cases[name]?.isCached ?? false) === isCached),
  )
  try {
    writeFiles(site, names)
    if (others!.length > 0) await compareServers(httpServers(folder, site, address), others!, folder)
    if (cached!.length === 0) return
    const origin = startOn(1, originServer(folder, site, address))
    await compareServers(cachingServers(folder, address), cached!, folder).finally(() => stopProcess(origin))
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

async function compareServers(
  servers: readonly HttpServer[],
  names: readonly string[],
  folder: string,
): Promise<void> {
  const running: Running[] = []
  const wanted = flags.server ?? []
  try {
    for (const server of servers) {
      if (wanted.length > 0 && !wanted.includes(server.name)) continue
      if (isInstalled(server.command)) running.push(await start(server))
      else console.error(`${server.name} is not installed (${server.command})`)
    }
    for (const name of names) {
      if (name === 'idle') await measureIdle(running)
      else print(name, await measure(running, name, join(folder, 'requests')))
    }
  } finally {
    await Promise.all(running.map(({ child }) => stopProcess(child)))
  }
}

const missing = ['wrk', 'h2load', 'curl'].filter(command => !isInstalled(command))
if (missing.length === 0) await compare()
else console.error(`missing: ${missing.join(', ')} (apt: wrk nghttp2-client curl)`)
