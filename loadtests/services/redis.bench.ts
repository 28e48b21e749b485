// The store of a site on three edges with the `internet` preset, beside a bare server with two replicas.
//
//   npm run bench -- redis
//
// Both sides use the valkey-server or redis-server in PATH, and write each change to three files. The bare server is
// measured twice: as it is, and with WAIT 1 after the writes of each round trip, so that it too confirms only what a
// majority has. All processes share the cores, so only the ratios within one run count. The sides take
// turns, and each figure is the median of five turns. The last columns have the CPU time of all servers for one
// command, which depends less on other work of the machine.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { mkdir, readFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { bytesOf } from '../../features/stores/service/redis-protocol.ts'
import { findEngine } from '../../services/key-value/io/engine-process.ts'
import { sendCommand } from '../../test/e2e/cache-load.ts'
import { EdgeProcess, startDevnet, untuned } from '../../test/harness/launcher.ts'
import { reservePlace } from '../../test/harness/place.ts'
import { inxt, until } from '../../test/harness/processes.ts'

const connections = 50
const runMs = 1000
const turns = 5
const keys = 10_000
const value = 'x'.repeat(100)
const set = { words: (key: string) => ['SET', key, value], replyBytes: 5 }
const get = { words: (key: string) => ['GET', key], replyBytes: value.length + 8 }
const wait = { words: () => ['WAIT', '1', '0'], replyBytes: 4 }

interface Figures {
  readonly perS: number
  readonly cpuUs: number
}

const medianOf = (all: readonly Figures[]): Figures =>
  all.toSorted((a, b) => a.perS - b.perS)[all.length >> 1]!

/** Returns the CPU time of a process and its descendants, in µs. */
function cpuTimeOf(pid: number): number {
  const times = readdirSync(`/proc/${pid}/task`).flatMap(thread => {
    const numbers = (name: string) =>
      readFileSync(`/proc/${pid}/task/${thread}/${name}`, 'utf8').match(/\d+/g) ?? []
    return [Number(numbers('schedstat')[0]) / 1000, ...numbers('children').map(Number).map(cpuTimeOf)]
  })
  return times.reduce((sum, time) => sum + time, 0)
}

/** Returns requests that together use each key once, in a scattered order. */
function requestsOf(commands: readonly (typeof set)[]): Buffer[] {
  let used = 0
  return Array.from({ length: Math.ceil(keys / commands.length) }, () =>
    Buffer.concat(commands.map(({ words }) => bytesOf(words(`key:${(used++ * 7919) % keys}`)))),
  )
}

/** Counts round trips, in which a connection pipelines the commands and waits for all replies. */
async function measure(url: string, commands: readonly (typeof set)[]): Promise<Figures> {
  const { hostname: host, port, username, password } = new URL(url)
  const requests = requestsOf(commands)
  let next = 0
  const nextRequest = (): Buffer => requests[next++ % requests.length]!
  const replyBytes = commands.reduce((sum, one) => sum + one.replyBytes, 0)
  const open = async () => {
    const socket = connect({ host, port: Number(port), noDelay: true })
    socket.write(bytesOf(password === '' ? ['PING'] : ['AUTH', username, password]))
    await once(socket, 'data')
    return socket
  }
  const sockets = await Promise.all(Array.from({ length: connections }, open))
  const servers = url === bare ? barePids : edges.map(({ pid }) => pid)
  const cpuTime = (): number => servers.reduce((sum, pid) => sum + cpuTimeOf(pid), 0)
  const cpuBefore = cpuTime()
  let rounds = 0
  const startedAt = performance.now()
  for (const socket of sockets) {
    let received = 0
    socket.write(nextRequest())
    socket.on('data', (chunk: Buffer) => {
      if (received === 0 && chunk[0] === 0x2d) throw new Error(`${chunk}`)
      if ((received += chunk.length) < replyBytes) return
      received = 0
      rounds++
      if (performance.now() < startedAt + runMs) socket.write(nextRequest())
      else socket.destroy()
    })
  }
  await Promise.all(sockets.map(socket => once(socket, 'close')))
  return { perS: (1000 * rounds) / (performance.now() - startedAt), cpuUs: (cpuTime() - cpuBefore) / rounds }
}

await using stack = new AsyncDisposableStack()
const place = stack.use(await reservePlace())
const program = (await findEngine('auto'))!.path
const firstPort = 20_000 + (process.pid % 10_000)
const barePids: number[] = []
for (const i of [0, 1, 2]) {
  const folder = join(place.folder, `bare-${i}`)
  await mkdir(folder)
  const own = [
    '--port',
    `${firstPort + i}`,
    '--bind',
    '127.0.0.1',
    '--dir',
    folder,
    '--appendonly',
    'yes',
    '--save',
    '',
  ]
  const role = i === 0 ? ['--repl-diskless-sync-delay', '0'] : ['--replicaof', '127.0.0.1', `${firstPort}`]
  const server = spawn(program, [...own, ...role], { argv0: 'redis-server', stdio: 'ignore' })
  stack.defer(() => void server.kill('SIGKILL'))
  barePids.push(server.pid!)
}
const devnet = stack.use(await startDevnet(place))
const edges: { readonly pid: number; readonly address: string }[] = []
for (const member of devnet.edges) {
  const edge = stack.use(EdgeProcess.adopt(devnet.folder, member, untuned({ preset: 'internet' })))
  await edge.start(['redis.port=6379', 'edge.shutdownDelayMs=0'])
  edges.push({ ...member, pid: edge.pid! })
}
const bare = `redis://127.0.0.1:${firstPort}`
const { urls } = JSON.parse(
  (await inxt(['redis', 'welcome', '--data', join(place.folder, '.inxt'), '--json'])).stdout,
)
await until('the store runs', 60_000, () => sendCommand(urls[0], 'EVAL', 'return 1', '0'))
await until(
  'both replicas follow',
  60_000,
  async () => (await sendCommand(bare, 'WAIT', '2', '100')) === 2 || undefined,
)

// The engine is a second child beside the shell of an edge.
const children = await Promise.all(
  edges.map(({ pid }) => readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')),
)
const leader = edges[children.findIndex(ids => /\d \d/.test(ids))]!.address
const [atLeader, atOther] = [true, false].map(
  is => (urls as string[]).find(url => url.includes(`@${leader}:`) === is)!,
)

console.log(`${program}, ${connections} connections; commands per second`)
console.log(
  ['', 'bare', 'bare, WAIT', 'leader', 'other edge', 'ratio', 'µs, bare', 'µs, leader']
    .map(text => text.padStart(12))
    .join(''),
)
// A GET of a missing key would have a shorter reply.
for (const url of [bare, atLeader!])
  await sendCommand(
    url,
    'EVAL',
    `for i = 0, ${keys - 1} do redis.call('SET', 'key:' .. i, ARGV[1]) end`,
    '0',
    value,
  )
// Node.js compiles code after some thousand calls, and the edges replicate a few hundred times a second.
for (const url of [bare, bare, atOther!, atLeader!, atLeader!, atLeader!, atLeader!])
  await measure(url, [set])
for (const [command, pipeline] of [
  [set, 1],
  [set, 16],
  [get, 1],
  [get, 16],
] as const) {
  const commands = Array.from({ length: pipeline }, () => command)
  const results: Figures[][] = []
  for (let turn = 0; turn < turns; turn++) {
    const plain = await measure(bare, commands)
    const confirmed = command === set ? await measure(bare, [...commands, wait]) : plain
    results.push([plain, confirmed, await measure(atLeader!, commands), await measure(atOther!, commands)])
  }
  const [plain, confirmed, own, other] = [0, 1, 2, 3].map(side =>
    medianOf(results.map(row => row[side]!)),
  ) as [Figures, Figures, Figures, Figures]
  const rates = [plain, confirmed, own, other].map(({ perS }) => (perS * pipeline).toFixed(0))
  const times = [confirmed, own].map(({ cpuUs }) => (cpuUs / pipeline).toFixed(1))
  const row = [
    `${command.words('')[0]} x ${pipeline}`,
    ...rates,
    (own.perS / confirmed.perS).toFixed(2),
    ...times,
  ]
  console.log(row.map(text => text.padStart(12)).join(''))
}
