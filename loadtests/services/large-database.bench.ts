// A database of 5 MB and one of 500 MB, each on a devnet of its own: the first query after a pause, the memory of the
// edges, and the time of an export, an import and a restore.
//
//   npm run bench -- large-database [--edges 4] [--megabytes 5,500]
//
// With four edges, the leader is killed at the end, and the edge without a copy takes its place as a member. A client
// loads a page from every edge throughout. CPU time covers all edges and their child processes. Memory is the resident
// set of the largest edge.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { globSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { request } from 'undici'
import { delay } from '../../base/io/clock.ts'
import { writeWhole } from '../../base/io/file.ts'
import { type Devnet, onDevnet } from '../../test/harness/launcher.ts'
import { inxtPath } from '../../test/harness/processes.ts'

type Edge = Devnet['edges'][number]

const { values } = parseArgs({
  options: { edges: { type: 'string', default: '1' }, megabytes: { type: 'string', default: '5,500' } },
})
const worker = `export const onRequestPost = async ({ request, env }) =>
  Response.json(await env.DB.prepare(await request.text()).raw().catch(error => error.message))`
/** Four of these rows fill a page. */
const fiveMegabytes = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 4880)
  INSERT INTO t (text) SELECT hex(randomblob(500)) FROM n`
const sample = 'SELECT id, text FROM t WHERE id IN (1, 4000, (SELECT max(id) FROM t))'

/** Returns the empty text for a process that has ended. */
function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8')
  } catch {
    return ''
  }
}

const treeOf = (pid: number): number[] => [
  pid,
  ...(readProc(`${pid}/task/${pid}/children`).match(/\d+/g) ?? []).flatMap(child => treeOf(Number(child))),
]
const sqliteOf = ({ pid }: Edge): number | undefined =>
  treeOf(pid).findLast(one => readProc(`${one}/cmdline`).includes('sqlite/main'))
const megabytesOf = (pid: number | undefined, field: string): number =>
  Math.round(Number(new RegExp(`${field}:\\s*(\\d+)`).exec(readProc(`${pid}/status`))?.[1] ?? 0) / 1024)

function cpuMsOf(edges: readonly Edge[]): number {
  const ticksOf = (pid: number): string[] =>
    readProc(`${pid}/stat`).split(') ').at(-1)!.split(' ').slice(11, 15)
  return edges
    .flatMap(({ pid }) => treeOf(pid).flatMap(ticksOf))
    .reduce((sum, ticks) => sum + 10 * Number(ticks), 0)
}

async function load({ address, httpPort }: Edge, host: string, sql?: string): Promise<string> {
  const options = { headers: { host }, ...(sql && { method: 'POST', body: sql }) }
  const { statusCode, body } = await request(`http://${address}:${httpPort}/${sql ? 'sql' : ''}`, options)
  const text = await body.text()
  assert.ok(statusCode === 200 && !text.startsWith('"'), `${statusCode} ${text}`)
  return text
}

async function measure(what: string, edges: readonly Edge[], host: string, work: () => Promise<unknown>) {
  const startedAt = performance.now()
  const cpuBeforeMs = cpuMsOf(edges)
  let isDone = false
  let waitMs = 0
  let edgeMb = 0
  let sqliteMb = 0
  const reading = edges.map(async edge => {
    while (!isDone) {
      const at = performance.now()
      await load(edge, host)
      waitMs = Math.max(waitMs, performance.now() - at)
      await delay(100)
      edgeMb = Math.max(edgeMb, megabytesOf(edge.pid, 'VmRSS'))
      sqliteMb = Math.max(sqliteMb, megabytesOf(sqliteOf(edge), 'RssAnon'))
    }
  })
  const working = work().then(() => [performance.now() - startedAt, cpuMsOf(edges) - cpuBeforeMs])
  const [times] = await Promise.all([working.finally(() => (isDone = true)), ...reading])
  printRow(what, [...times, waitMs, edgeMb, sqliteMb].map(Math.round))
}

const printRow = (name: string, cells: readonly unknown[]): void =>
  console.log(name.padEnd(28) + cells.map(cell => `${cell}`.padStart(12)).join(''))

async function run(megabytes: number, { folder, edges: all }: Devnet): Promise<void> {
  const inxt = async (...words: string[]) =>
    JSON.parse(
      (await promisify(execFile)(process.execPath, [inxtPath, ...words, '--data', folder, '--json'])).stdout,
    )
  const site = join(folder, 'site')
  const file = join(folder, 'export.sql')
  await writeWhole(join(site, 'index.html'), 'page')
  await writeWhole(join(site, 'functions/sql.js'), worker)
  await writeWhole(join(site, '_functions.json'), JSON.stringify({ databases: { DB: { name: 'main' } } }))
  const host = new URL((await inxt('publish', site, 'sql', '--yes')).urls[0]).hostname
  let edges = all
  const query = (sql: string) => load(edges[0]!, host, sql)
  const step = (what: string, work: () => Promise<unknown>) => measure(what, edges, host, work)
  printRow(`${megabytes} MB`, ['ms', 'CPU ms', 'reader ms', 'edge MB', 'SQLite MB'])
  await query('CREATE TABLE t (id INTEGER PRIMARY KEY, text)')
  await step('fill, with snapshots', async () => {
    for (let done = 0; done < megabytes; done += 5) await query(fiveMegabytes)
  })
  const rows = await query(sample)
  const check = async () => assert.equal(await query(sample), rows)
  while (edges.some(sqliteOf)) await delay(1000)
  await delay(3000)
  await step('first query after a pause', check)
  await step('export', () => inxt('db', 'export', file, 'sql'))
  await step('import --replace', () => inxt('db', 'import', file, 'sql', '--replace').then(check))
  await step('restore', () => inxt('db', 'restore', 'sql', '--to=last', '--yes').then(check))
  if (edges.length < 4) return
  const leader = edges.find(sqliteOf)!
  edges = edges.filter(edge => edge !== leader)
  process.kill(leader.pid, 'SIGKILL')
  await step('failover', check)
  const isWhole = (path: string) => (statSync(path, { throwIfNoEntry: false })?.size ?? 0) >= 1e6 * megabytes
  await step('new member', async () => {
    while (globSync(join(folder, '**/databases/*/*.db')).filter(isWhole).length < 4)
      await delay(1000).then(check)
  })
}

const ports = [
  '--dns-port=5382',
  '--http-port=8182',
  '--https-port=8482',
  '--overlay-port=4082',
  '--chain-port=8582',
]
// A private network has this much on a disk of 64 GiB.
const space = `--set=functions.diskBytesMax=${2 ** 34}`
for (const megabytes of values.megabytes.split(','))
  await onDevnet([`--edges=${values.edges}`, '--network=82', '--no-examples', space, ...ports], devnet =>
    run(Number(megabytes), devnet),
  )
