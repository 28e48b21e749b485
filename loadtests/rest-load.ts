// `npm run load -- rest`: a private edge with one static site beside Caddy, without visitors and with slow ones.
//
//   npm run load -- rest [--json] [--row rest] [--row viewers] [--wait 90] [--seconds 60] [--program CHECKOUT]
//
// The edge is started as its service starts it, and gets the site. `rest` begins `--wait` seconds later, and lasts
// `--seconds`. `viewers` lasts half as long. Memory is the anonymous memory of all processes, because the kernel can
// drop the pages of files. `--program` measures another built checkout.

import { execFileSync, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { delay } from '../base/io/clock.ts'
import { createTestCertificate } from '../base/io/testing-certificate.ts'
import { invitationFor, resumePrivateEdge, runInxt, startPrivateEdge } from '../test/harness/launcher.ts'
import { temporaryFolder } from '../test/harness/place.ts'
import { inxtPath, stopProcess } from '../test/harness/processes.ts'
import { enterPrivateNetwork } from '../test/private-network.ts'
import { median } from './median.ts'
import { viewerCount, watchSlowly } from './rest/slow-viewers.ts'
import { cpuTimeUs, isInstalled, privateMib } from './server-process.ts'

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    row: { type: 'string', multiple: true, default: ['rest', 'viewers'] },
    wait: { type: 'string', default: '90' },
    seconds: { type: 'string', default: '60' },
    program: { type: 'string' },
  },
})

interface Server {
  readonly address: string
  readonly pid: number
}

const addresses = { edge: '127.0.97.1', caddy: '127.0.97.2' }
const url = new URL('https://film.cdn.test:8497/film.mp4')
const filmBytes = 300_000_000
const durationMs = 1000 * Number(flags.seconds)

// An edge with default settings would ask the root servers about its domain.
if (!isInstalled('caddy') || !enterPrivateNetwork()) {
  console.error('The benchmark needs Caddy 2.7 or later, and root for a network namespace.')
  process.exit(1)
}
// The bundled program is the one that a package installs.
if (process.env['INXT_BUILT'] === undefined && flags.program === undefined)
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'deploy', 'build.ts')])
process.env['INXT_BUILT'] = 'on'

await using stack = new AsyncDisposableStack()
const folder = await temporaryFolder('bench', stack)
const site = join(folder, 'site')
const launch = { home: folder, program: flags.program ? resolve(flags.program, 'cli', 'inxt.mjs') : inxtPath }
const certificate = join(folder, 'certificate.pem')
const { chain, key } = createTestCertificate(url.hostname)
writeFileSync(certificate, chain + key)
mkdirSync(site)
writeFileSync(join(site, 'index.html'), '<video src="film.mp4"></video>')
if (flags.row.includes('viewers')) writeFileSync(join(site, 'film.mp4'), randomBytes(filmBytes))

const servers = [await startEdge(), startCaddy()]
await delay(1000 * Number(flags.wait))
if (!flags.json) console.log(lineOf('', ['INXT', 'Caddy']))
if (flags.row.includes('rest')) await measureRest()
if (flags.row.includes('viewers')) await measureViewers()

async function startEdge(): Promise<Server> {
  const address = addresses.edge
  const data = join(folder, 'edge')
  const set = [`http.tlsPort=${url.port}`]
  const create = 'network create --domain cdn.test --authority local'
  const founder = stack.use(await startPrivateEdge(create, { ...launch, address, data, set }))
  await command('network', 'join', await invitationFor('publisher', founder))
  // The viewers would reuse the memory that a large upload leaves behind, and so seem to need less.
  await command('publish', site, 'film')
  await stopProcess(founder.child)
  const { child } = stack.use(await resumePrivateEdge(data, launch))
  writeFileSync(join(site, 'about.html'), '<h1>About the film</h1>')
  await command('publish', site, 'film')
  return { address, pid: child.pid! }
}

async function command(...words: readonly string[]): Promise<void> {
  const { code, stderr } = await runInxt(words, { ...launch, cwd: folder, timeoutMs: 300_000 })
  if (code !== 0) throw new Error(stderr)
}

function startCaddy(): Server {
  const address = addresses.caddy
  const file = join(folder, 'Caddyfile')
  writeFileSync(
    file,
    `{
  admin off
  auto_https off
  persist_config off
}
${url.origin} {
  bind ${address}
  tls ${certificate} ${certificate}
  root * ${site}
  file_server
}
`,
  )
  const env = { ...process.env, XDG_DATA_HOME: folder }
  const child = spawn('caddy', ['run', '--config', file], { env, stdio: 'ignore' })
  stack.defer(async () => void (await stopProcess(child)))
  return { address, pid: child.pid! }
}

async function measureRest(): Promise<void> {
  const beforeUs = servers.map(cpuTimeUs)
  const memory = await Promise.all(servers.map(server => memoryDuring(server, delay(durationMs))))
  print('memory at rest, MiB', memory.map(median))
  print(
    'CPU time at rest, ms a minute',
    servers.map((server, at) => (60 * (cpuTimeUs(server) - beforeUs[at]!)) / durationMs),
  )
}

async function measureViewers(): Promise<void> {
  const moreMib: number[] = []
  const served: number[] = []
  for (const server of servers) {
    const beforeMib = privateMib(server)
    const watching = watchSlowly({ address: server.address, url, bytes: filmBytes }, durationMs / 2)
    moreMib.push(Math.max(...(await memoryDuring(server, watching))) - beforeMib)
    served.push(await watching)
  }
  print(`more memory for ${viewerCount} slow viewers, MiB`, moreMib)
  print('viewers served', served)
  if (served.every(count => count === viewerCount)) return
  console.error('Not all viewers were served, so the memory is too low. Repeat the run on an idle machine.')
  process.exitCode = 1
}

/** Returns a sample for each second, in MiB. */
async function memoryDuring(server: Server, work: Promise<unknown>): Promise<number[]> {
  const samples = [privateMib(server)]
  const timer = setInterval(() => samples.push(privateMib(server)), 1000)
  await work.finally(() => clearInterval(timer))
  return samples
}

function print(row: string, figures: readonly number[]): void {
  const [edge, caddy] = figures.map(Math.round)
  console.log(flags.json ? JSON.stringify({ row, edge, caddy }) : lineOf(row, [`${edge}`, `${caddy}`]))
}

function lineOf(name: string, cells: readonly string[]): string {
  return name.padEnd(40) + cells.map(cell => cell.padStart(8)).join('')
}
