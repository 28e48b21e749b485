// `npm run bench -- builds [FOLDER…]` compares built checkouts: the CPU time and peak memory of commands, and of the
// only edge of a private network. The builds take turns, and each figure is a median. The start of a command
// lasts until its first connection.

import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { poll } from '../base/io/poll.ts'
import { stopProcess } from '../test/harness/processes.ts'
import { enterPrivateNetwork } from '../test/private-network.ts'
import { cpuTimeUs } from './server-process.ts'

enterPrivateNetwork()
const builds = process.argv.length > 2 ? process.argv.slice(2) : ['.']
const address = '127.0.97.1'
const settings = [
  'dns.port=5397',
  'http.port=8097',
  'admin.port=0',
  'domains.roots=127.0.97.53',
  'edge.shutdownDelayMs=0',
]
/** Runs in a command, and prints its use of resources at its first connection and at its end. */
const printUsage = `data:text/javascript,
  let start;
  process.getBuiltinModule('diagnostics_channel').subscribe('net.client.socket', () => {
    start ||= process.resourceUsage();
  });
  process.on('exit', () => console.error(JSON.stringify({ start, end: process.resourceUsage() })))`
const samples: { row: string; ms: number; mib: number }[] = []

async function measure(build: string): Promise<void> {
  using home = mkdtempDisposableSync(join(tmpdir(), 'inxt-bench-'))
  const launcher = resolve(build, 'dist/cli/inxt.mjs')
  const options = { cwd: home.path, env: { PATH: process.env['PATH'], HOME: home.path } }
  const create = `network create --domain cdn.test --authority none --address ${address} --listen ${address}`
  const flags = ['--data', 'edge', '--foreground', ...settings.flatMap(one => ['--set', one])]
  const edge = spawn(process.execPath, [launcher, ...create.split(' '), ...flags], options)
  await using _ = { [Symbol.asyncDispose]: async () => void (await stopProcess(edge)) }
  const sampleEdge = (row: string, sinceUs: number): void => {
    const mib = Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${edge.pid}/status`, 'utf8'))![1]) / 1024
    samples.push({ row: `edge, ${row}, ${build}`, ms: (cpuTimeUs(edge) - sinceUs) / 1000, mib })
  }
  const run = async (command: string, ...values: string[]): Promise<void> => {
    const sinceUs = cpuTimeUs(edge)
    const words = ['--import', printUsage, launcher, ...command.split(' '), ...values]
    const { stderr } = await promisify(execFile)(process.execPath, words, options)
    const usages: Record<string, NodeJS.ResourceUsage> = JSON.parse(stderr.trim().split('\n').at(-1)!)
    for (const [moment, usage] of Object.entries(usages)) {
      const ms = (usage.userCPUTime + usage.systemCPUTime) / 1000
      samples.push({ row: `command, ${command}, ${moment}, ${build}`, ms, mib: usage.maxRSS / 1024 })
    }
    sampleEdge(command, sinceUs)
  }
  let output = ''
  for (const stream of [edge.stdout, edge.stderr]) stream.on('data', chunk => (output += chunk))
  const invitation = (): string | undefined => output.match(/inxt1_\S+(?=\s)/g)?.[1]
  await poll({ withinMs: 120_000, pauseMs: 50 }, () => invitation() !== undefined || edge.exitCode !== null)
  if (invitation() === undefined) throw new Error(`The edge has not started:\n${output}`)
  sampleEdge('network create', 0)
  await run('network join', invitation()!)
  for (let i = 0; i < 3; i++) {
    await run('--version')
    await run('name register', `site-${i}`)
  }
  mkdirSync(join(home.path, 'site'))
  writeFileSync(join(home.path, 'site', 'video.mp4'), randomBytes(20e6))
  await run('publish', 'site', 'site-0')
  mkdirSync(join(home.path, 'page'))
  for (const text of ['first', 'second']) {
    writeFileSync(join(home.path, 'page', 'index.html'), text)
    await run('publish page', 'site-1')
  }
  await run('sites')
  await run('rollback', 'site-1')
  await run('logs', 'site-1')
  await run('rule add', 'site-1', 'block', '--address', '192.0.2.7')
  await run('domain add', 'example.net', '--yes')
  await run('domain dns add', 'example.net', 'note', 'TXT', 'text')
}

for (let round = 0; round < 3; round++) for (const build of builds) await measure(build)
for (const row of new Set(samples.map(one => one.row).sort())) {
  const own = samples.filter(one => one.row === row)
  const median = (unit: 'ms' | 'mib'): number =>
    Math.round(own.map(one => one[unit]).sort((a, b) => a - b)[own.length >> 1]!)
  console.log(`${row}: ${median('ms')} ms, ${median('mib')} MiB`)
}
