// The cache of a site beside a bare Redis server, with redis-benchmark, and its two stores beside each other.
//
//   npm run bench -- redis
//
// The load program shares the cores with the servers, so only the ratios within one run count. On a busy machine, look
// at the CPU time of the server. Needs Debian's redis-tools.

import { spawn } from 'node:child_process'
import { createSecretKey } from 'node:crypto'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startLocalRedis } from '../../services/cache/io/local-redis-process.ts'
import { openLocalRedisStore } from '../../services/cache/io/local-redis-store.ts'
import { serveRedis } from '../../services/cache/io/redis-server.ts'
import { openSqliteStore } from '../../services/cache/io/sqlite-store.ts'
import { ReplicatedValues } from '../../services/cache/replicated-values.ts'
import type { ValueStore } from '../../services/cache/value-store.ts'
import { linkRedisServer } from '../../test/conformance/redis-program.ts'
import { removeFolder } from '../../test/remove-folder.ts'
import { cpuTimeUs, residentMb } from '../server-process.ts'

const valueBytes = 100
const limits = { bytesMax: 2 ** 30, siteBytesMax: 2 ** 29, now: Date.now }
const password = 'benchmark'

function cpuTimeMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}

async function run(program: string, words: readonly string[]): Promise<string> {
  const child = spawn(program, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  let output = ''
  for await (const chunk of child.stdout) output += chunk
  return output
}

/** Requests per second. */
async function load(
  target: readonly string[],
  command: string,
  pipeline: number,
  count: number,
): Promise<number> {
  const options = [
    '-c',
    '20',
    '-n',
    `${count}`,
    '-P',
    `${pipeline}`,
    '-d',
    `${valueBytes}`,
    '-t',
    command,
    '--csv',
  ]
  const output = await run('redis-benchmark', [...target, ...options])
  return Number(/"[A-Z]+[^"]*","([\d.]+)"/.exec(output)?.[1])
}

async function compareStores(stores: Readonly<Record<string, ValueStore>>): Promise<void> {
  const count = 5000
  const value = { value: new Uint8Array(valueBytes), metadata: undefined, expiresAt: undefined }
  for (const [name, store] of Object.entries(stores)) {
    const measure = async (what: string, work: (i: number) => unknown): Promise<void> => {
      const [startedAt, usedMs] = [performance.now(), cpuTimeMs()]
      for (let i = 0; i < count; i += 20) await Promise.all(Array.from({ length: 20 }, (_, j) => work(i + j)))
      const us = (ms: number): string => ((1000 * ms) / count).toFixed(1).padStart(7)
      const [wall, used] = [performance.now() - startedAt, cpuTimeMs() - usedMs]
      console.log(`${name.padEnd(13)} ${what} ${us(wall)} µs, ${us(used)} µs of CPU time of the edge`)
    }
    await measure('put', i => store.put('site', `key:${i}`, { ...value, version: i + 1 }))
    await measure('get', i => store.get('site', `key:${i}`))
  }
}

await using stack = new AsyncDisposableStack()
const folder = await mkdtemp(join(tmpdir(), 'inxt-bench-'))
stack.defer(() => removeFolder(folder))
const program = await linkRedisServer(folder)
const engine = await startLocalRedis({
  program,
  folder: join(folder, 'engine'),
  bytesMax: 2 ** 28,
  onExit: console.error,
})
stack.defer(() => engine.close())
const file = await openSqliteStore({ ...limits, path: join(folder, 'values.sqlite'), onBroken() {} })
const server = await openLocalRedisStore({
  ...limits,
  socket: engine.socket,
  secret: createSecretKey(Buffer.alloc(32)),
})
await compareStores({ file, 'Redis server': server })
await server.close()
const memory = residentMb({ pid: engine.pid()! }).toFixed(0)
console.log(`memory of the Redis server with 5,000 values of ${valueBytes} bytes: ${memory} MB`)

const values = new ReplicatedValues({
  store: file,
  self: 'this',
  edgesOf: () => ['this'],
  now: Date.now,
  ask: async () => ({}),
})
const listener = await serveRedis(
  { address: '127.0.0.1', port: 0 },
  { values, now: Date.now, onCommand() {}, authenticate: () => () => true, onBug: console.error },
)
stack.defer(() => listener.close())
const bare = spawn(program, [
  '--port',
  '0',
  '--unixsocket',
  join(folder, 'bare'),
  '--save',
  '',
  '--bind',
  '127.0.0.1',
])
stack.defer(() => void bare.kill())
await run('sh', ['-c', `until redis-cli -s ${join(folder, 'bare')} ping; do sleep 0.1; done`])
let barePort = listener.port + 1
const setPort = (): Promise<string> =>
  run('redis-cli', ['-s', join(folder, 'bare'), 'config', 'set', 'port', `${barePort}`])
// Another program may have the port.
while (!(await setPort()).startsWith('OK')) barePort++
const ours = ['-h', '127.0.0.1', '-p', `${listener.port}`, '--user', 'site', '-a', password]
for (const [command, pipeline, count] of [
  ['set', 1, 20_000],
  ['set', 16, 100_000],
  ['get', 1, 50_000],
  ['get', 16, 200_000],
] as const) {
  // Node.js compiles code after some thousand calls.
  await load(ours, command, pipeline, count)
  const aloneBeforeUs = cpuTimeUs(bare)
  const alone = await load(['-h', '127.0.0.1', '-p', `${barePort}`], command, pipeline, count)
  const aloneMs = (cpuTimeUs(bare) - aloneBeforeUs) / 1000
  const usedMs = cpuTimeMs()
  const own = await load(ours, command, pipeline, count)
  const us = (usedMs: number): string => `${((1000 * usedMs) / count).toFixed(1)} µs`
  const used = `${us(cpuTimeMs() - usedMs)} of CPU time, bare Redis ${us(aloneMs)}`
  const rates = `${own.toFixed(0)}/s, bare Redis ${alone.toFixed(0)}/s, ratio ${(own / alone).toFixed(2)}`
  console.log(`${command} with pipelines of ${pipeline}: ${rates}; ${used}`)
}
