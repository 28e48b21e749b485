// A function behind an edge, beside the same function in workerd alone and a static file of the same edge.
//
//   npm run bench -- functions
//
// One client sends request after request over one connection, which gives the time that the edge adds; then wrk
// shows the requests per second of fifty connections. They ask the function for one URL, and then for another URL each
// time. The servers take turns, and the median of each counts. The first request for a function starts the process of
// the site, after a page of the site was read. The client shares the cores with the servers, so only the ratios within
// one run count. On a busy machine, only the CPU time of the edge does.

import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { Agent, get } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { findProgram } from '../../base/io/optional-packages.ts'
import { startInxt } from '../../test/harness/launcher.ts'
import { isInstalled } from '../server-process.ts'

const code = 'export default { fetch: () => new Response("hello") }'
const rounds = 5
const sequential = 100
const connections = 50
const loadS = 2
/** The edge prepares the sandbox while the visitor reads. */
const preparationMs = 1000

const config = (port: number): string => `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [(name = "site", worker = (
    modules = [(name = "hello.js", esModule = embed "hello.js")], compatibilityDate = "2026-12-01",
  ))],
  sockets = [(name = "http", address = "127.0.0.1:${port}", http = (), service = "site")],
);
`

/** Resolves to the first line of an output that matches. */
async function started(child: ChildProcess, output: number, pattern: RegExp): Promise<RegExpExecArray> {
  for await (const line of createInterface(child.stdio[output] as NodeJS.ReadableStream)) {
    const found = pattern.exec(line)
    if (found !== null) return found
  }
  throw new Error('the server ended')
}

function request(url: string, agent: Agent): Promise<void> {
  return new Promise((resolve, reject) => {
    get(url, { agent }, response => {
      if (response.statusCode !== 200) reject(new Error(`${url}: status ${response.statusCode}`))
      response.resume().on('end', resolve)
    }).on('error', reject)
  })
}

/** Children of the process do not count (man 5 proc_pid_stat). */
async function cpuTimeMs(pid: number): Promise<number> {
  const stat = await readFile(`/proc/${pid}/stat`, 'latin1')
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return 10 * (Number(fields[11]) + Number(fields[12]))
}

interface Server {
  readonly name: string
  readonly url: string
  readonly pid: number
  /** wrk runs this script. */
  readonly script?: string
}

interface Measurement {
  readonly medianMs: number
  readonly perS: number
  readonly cpuMs: number
}

const medianOf = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]!

async function requestsPerS({ url, script }: Server): Promise<number> {
  const varied = script === undefined ? [] : ['-s', script]
  const words = ['-t1', `-c${connections}`, `-d${loadS}`, ...varied, url]
  const { stdout } = await promisify(execFile)('wrk', words)
  if (/Non-2xx|Socket errors/.test(stdout)) throw new Error(stdout)
  return Number(/Requests\/sec:\s+([\d.]+)/.exec(stdout)![1])
}

/** Median in ms of requests one after the other, and requests per second of many at once. */
async function measure(server: Server): Promise<Measurement> {
  const { url, pid } = server
  const one = new Agent({ keepAlive: true, maxSockets: 1 })
  const times: number[] = []
  for (let i = 0; i < sequential; i++) {
    const startedAt = performance.now()
    await request(url, one)
    times.push(performance.now() - startedAt)
  }
  one.destroy()
  const usedMs = await cpuTimeMs(pid)
  const perS = await requestsPerS(server)
  const cpuMs = ((await cpuTimeMs(pid)) - usedMs) / (perS * loadS)
  return { medianMs: medianOf(times), perS, cpuMs }
}

if (!isInstalled('wrk')) throw new Error('needs wrk (Debian: wrk)')
const folder = await mkdtemp(join(tmpdir(), 'inxt-bench-'))
const children: ChildProcess[] = []
try {
  const site = join(folder, 'site')
  await mkdir(join(site, 'functions'), { recursive: true })
  await writeFile(join(site, '_functions.json'), '{}')
  await writeFile(join(site, 'file.txt'), 'hello')
  await writeFile(join(site, 'functions', 'hello.js'), code)
  const words = ['serve', 'files', site, '--http', '127.0.0.1:0']
  const { child: edge, printed } = startInxt(words)
  children.push(edge)
  const [, port] = await printed(/^ready: HTTP \S+:(\d+)\D/m)
  const own = `http://127.0.0.1:${port}`

  await writeFile(join(folder, 'hello.js'), code)
  await writeFile(join(folder, 'alone.capnp'), config(0))
  const binary = findProgram('workerd')!
  const alone = spawn(binary, ['serve', '--control-fd=3', join(folder, 'alone.capnp')], {
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
  })
  children.push(alone)
  const [, alonePort] = await started(alone, 3, /"port":(\d+)/)

  await request(`${own}/file.txt`, new Agent())
  await delay(preparationMs)
  const startedAt = performance.now()
  await request(`${own}/hello`, new Agent())
  console.log(`first request, with a new process  ${(performance.now() - startedAt).toFixed(0)} ms`)
  const script = join(folder, 'urls.lua')
  await writeFile(
    script,
    'n = 0; request = function() n = n + 1; return wrk.format("GET", "/hello?" .. n) end',
  )
  const servers: readonly Server[] = [
    { name: 'static file', url: `${own}/file.txt`, pid: edge.pid! },
    { name: 'workerd alone', url: `http://127.0.0.1:${alonePort}/`, pid: alone.pid! },
    { name: 'function', url: `${own}/hello`, pid: edge.pid! },
    { name: 'other URLs', url: `${own}/hello`, pid: edge.pid!, script },
  ]
  // Node.js compiles code after some thousand calls.
  for (const server of servers) await requestsPerS(server)
  const measured = new Map<string, Measurement[]>(servers.map(({ name }) => [name, []]))
  for (let i = 0; i < rounds; i++)
    for (const server of servers) measured.get(server.name)!.push(await measure(server))
  const median = (name: string, key: keyof Measurement): number =>
    medianOf(measured.get(name)!.map(one => one[key]))
  for (const { name } of servers) {
    const rate = `${median(name, 'medianMs').toFixed(2).padStart(6)} ms ${median(name, 'perS').toFixed(0).padStart(7)}`
    const cpu = median(name, 'cpuMs').toFixed(3).padStart(7)
    console.log(`${name.padEnd(14)} ${rate} requests/s ${cpu} ms of CPU time`)
  }
  const alonePerS = measured.get('workerd alone')!
  for (const name of ['function', 'other URLs']) {
    const ratios = measured.get(name)!.map(({ perS }, i) => perS / alonePerS[i]!.perS)
    console.log(`${name} / workerd alone  ${medianOf(ratios).toFixed(2)}`)
  }
} finally {
  for (const child of children) {
    const ended = once(child, 'exit')
    if (child.exitCode === null && child.kill('SIGTERM')) await ended
  }
  await rm(folder, { recursive: true, force: true })
}
