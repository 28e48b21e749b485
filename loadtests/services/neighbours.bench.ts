// Many sites with functions at one edge: their memory, and what hostile ones do to the others.
//
//   npm run bench -- neighbours
//
// One process serves all sites, as an edge does. A visitor sends request after request to one site, first while the
// others are quiet, then while one of them does its worst, in turns, so that other work on the machine counts for both.

import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { Agent, createServer, get } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { openFolder } from '../../daemon/standalone/site-folder.ts'
import { serveHttp } from '../../edge/io/server.ts'

const owners = 16
const turns = 6
const turnMs = 1500
const pauseMs = 50

/** Functions that are called continuously, even after exceeding a limit. `port` is a server of this benchmark. */
const hostileFunctions = (port: number): Readonly<Record<string, string>> => ({
  loop: 'export default () => { for (;;); }',
  memory: 'export default () => { const all = []; for (;;) all.push(new Uint8Array(1e6).fill(1)) }',
  processes: `import { spawn } from 'node:child_process'
    export default () => { for (let i = 0; i < 1000; i++) spawn('/workerd') }`,
  files: `import { writeFileSync } from 'node:fs'
    export default () => { for (let i = 0; ; i++) writeFileSync('/tmp/' + i, 'x'.repeat(1e6)) }`,
  network: `export default async () => {
    await Promise.allSettled(Array.from({ length: 1000 }, (_, i) => fetch('http://127.0.0.1:${port}/' + i)))
    return new Response('asked')
  }`,
  timers: `export default () => {
    for (let i = 0; i < 10000; i++) setInterval(() => {}, 1)
    return new Promise(() => {})
  }`,
  answers: `export default () => new Response(new ReadableStream({
    pull(controller) { controller.enqueue(new Uint8Array(1e6)) },
  }))`,
})

/** In the process that is measured: serves the folders, and reports their ports. */
async function serve(folders: readonly string[]): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const ports: number[] = []
  for (const folder of folders) {
    const context = { settings: settingsFrom([]), meter: createMeter(), log: silentLog }
    const { handler } = await openFolder({ ...context, folder, stack })
    const server = await serveHttp({ ...context, address: '127.0.0.1', port: 0, ingress: handler })
    stack.defer(() => server.close(0))
    ports.push(server.port)
  }
  process.send!(ports)
  await once(process, 'message')
}

function request(url: string, agent: Agent, timeoutMs = 60_000): Promise<void> {
  return new Promise(resolve => {
    const sent = get(url, { agent, timeout: timeoutMs }, response => {
      response.resume().on('close', resolve)
      response.on('error', () => resolve())
    })
    sent.on('error', () => resolve())
    sent.on('timeout', () => sent.destroy())
  })
}

/** Times of requests one after the other, in ms. */
async function visit(url: string, agent: Agent): Promise<number[]> {
  const times: number[] = []
  for (const endsAt = performance.now() + turnMs; performance.now() < endsAt;) {
    const startedAt = performance.now()
    await request(url, agent)
    times.push(performance.now() - startedAt)
  }
  return times
}

async function attack(url: string, until: AbortSignal): Promise<void> {
  const agent = new Agent({ keepAlive: true, maxSockets: 4 })
  const one = async (): Promise<void> => {
    while (!until.aborted) {
      await request(url, agent, 2000)
      // While the site is paused, an error comes at once: this is no test of many requests.
      await delay(pauseMs)
    }
  }
  await Promise.race([Promise.all([one(), one(), one(), one()]), once(until, 'abort')])
  agent.destroy()
}

function percentile(times: readonly number[], share: number): number {
  return times.toSorted((a, b) => a - b)[Math.floor(times.length * share)]!
}

/** Memory of all runtimes that the process started; pages that several share are counted once. */
async function runtimeMemory(parent: number): Promise<{ count: number; bytes: number }> {
  const parents = new Map<number, { parent: number; name: string }>()
  for (const pid of (await readdir('/proc')).filter(name => /^\d+$/.test(name))) {
    const stat = await readFile(`/proc/${pid}/stat`, 'latin1').catch(() => '')
    const [, name = '', ppid = '0'] = /\((.*)\) \S (\d+)/.exec(stat) ?? []
    parents.set(Number(pid), { parent: Number(ppid), name })
  }
  const isOurs = (pid: number): boolean =>
    pid === parent || (pid > 1 && isOurs(parents.get(pid)?.parent ?? 0))
  const runtimes = [...parents].filter(([pid, { name }]) => name === 'workerd' && isOurs(pid))
  let bytes = 0
  for (const [pid] of runtimes) {
    const text = await readFile(`/proc/${pid}/smaps_rollup`, 'latin1')
    bytes += 1024 * Number(/^Pss:\s+(\d+)/m.exec(text)?.[1] ?? 0)
  }
  return { count: runtimes.length, bytes }
}

async function writeSite(folder: string, files: Readonly<Record<string, string>>): Promise<string> {
  await mkdir(join(folder, 'functions'), { recursive: true })
  await writeFile(join(folder, '_functions.json'), '{ "compatibilityFlags": ["nodejs_compat"] }')
  for (const [name, code] of Object.entries(files))
    await writeFile(join(folder, 'functions', `${name}.js`), code)
  return folder
}

async function measure(
  child: ChildProcess,
  ports: readonly number[],
  attacks: readonly string[],
): Promise<void> {
  const agent = new Agent({ keepAlive: true })
  const urls = ports.map(port => `http://127.0.0.1:${port}`)
  for (const url of urls.slice(0, owners)) await request(`${url}/hello`, agent)
  const { count, bytes } = await runtimeMemory(child.pid!)
  console.log(`${count} owners  ${(bytes / 1e6).toFixed(0)} MB of memory for their functions`)
  const url = `${urls[0]}/hello`
  await visit(url, agent)
  for (const name of attacks) {
    const alone: number[] = []
    const beside: number[] = []
    for (let i = 0; i < turns; i++) {
      alone.push(...(await visit(url, agent)))
      const end = new AbortController()
      const attacking = attack(`${urls.at(-1)}/${name}`, end.signal)
      beside.push(...(await visit(url, agent)))
      end.abort()
      await attacking
    }
    const before = percentile(alone, 0.99)
    const during = percentile(beside, 0.99)
    const times = `${before.toFixed(1).padStart(6)} → ${during.toFixed(1).padStart(6)} ms`
    console.log(
      `${name.padEnd(10)} 99th percentile of a neighbour ${times}  × ${(during / before).toFixed(2)}`,
    )
  }
  agent.destroy()
}

if (process.send !== undefined) await serve(process.argv.slice(2))
else {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-bench-'))
  const hello = { hello: 'export default { fetch: () => new Response("hello") }' }
  const folders: string[] = []
  for (let i = 0; i < owners; i++) folders.push(await writeSite(join(folder, `${i}`), hello))
  const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const hostile = hostileFunctions((server.address() as AddressInfo).port)
  folders.push(await writeSite(join(folder, 'hostile'), hostile))
  const child = fork(import.meta.filename, folders)
  const ended = once(child, 'exit')
  try {
    const [ports] = await once(child, 'message')
    await measure(child, ports as number[], Object.keys(hostile))
  } finally {
    child.send('end')
    await ended
    server.close()
    await rm(folder, { recursive: true, force: true })
  }
}
