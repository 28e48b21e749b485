// `npm run load -- publish`: the time of `inxt publish` in a private network, beside `rsync -a --fsync` over ssh.
//
//   npm run load -- publish [--json] [--row page] [--rounds 5] [--checkout FOLDER] [--profile FOLDER]
//
// Needs root, for a test bed. Its relay delays every packet of the distant publisher. The relay would limit the rate of
// a first copy, so those commands run on the server's machine. `--checkout` measures another built checkout, and
// `--profile` writes the CPU profiles of the edges and of each command.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { delay } from '../base/io/clock.ts'
import { flushFileSystem } from '../base/io/flush-files.ts'
import { isBuildCurrent } from '../cli/current-build.mjs'
import { openTestbed, testbedMissing } from '../test/bed/testbed.ts'
import { temporaryFolder } from '../test/harness/place.ts'
import { projectRoot } from '../test/harness/processes.ts'
import { enterPrivateNetwork } from '../test/private-network.ts'
import { toolsMissing } from '../test/tools.ts'
import { median } from './median.ts'
import { type Destination, type Site, startEdges, startRsync } from './publish/destinations.ts'
import { type Row, rows } from './publish/rows.ts'
import { cpuTimeUs, endedChildrenTimeUs } from './server-process.ts'

enterPrivateNetwork()

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    row: { type: 'string', multiple: true },
    rounds: { type: 'string', default: '5' },
    checkout: { type: 'string' },
    profile: { type: 'string' },
  },
})

function refuse(reason: string): never {
  console.error(reason)
  process.exit(2)
}

const names = rows.map(row => row.name)
for (const name of flags.row ?? [])
  if (!names.includes(name)) refuse(`${name} is no row: ${names.join(', ')}`)
if (!/^[1-9]\d*$/.test(flags.rounds)) refuse(`--rounds needs a positive integer, not ${flags.rounds}`)
const missing = testbedMissing() || toolsMissing('rsync', '/usr/sbin/sshd')
if (missing) refuse(`The benchmark cannot run: ${missing}.`)

// The bundled program is the one that a package installs.
if (process.env['INXT_BUILT'] === undefined && flags.checkout === undefined && !isBuildCurrent())
  execFileSync(process.execPath, [join(projectRoot, 'deploy', 'build.ts')])
process.env['INXT_BUILT'] ??= 'on'

/** Round trips in ms between three servers in one data centre, and the publisher. */
const rtts = [
  [0, 1, 1, 100],
  [1, 0, 1, 100],
  [1, 1, 0, 100],
  [100, 100, 100, 0],
]
const serverMachine = 1
const distantMachine = 4
/** Pause after a command, whose CPU time counts for the servers. rsync also needs it: it compares times in seconds. */
const settleMs = 1000

interface Figures {
  readonly s: number
  readonly commandCpuS: number
  readonly serversCpuS: number
}

async function timeCopy(destination: Destination, row: Row, site: Site, checked: string): Promise<Figures> {
  const serversUs = (): number =>
    destination.servers.reduce((sum, server) => sum + cpuTimeUs(server) + endedChildrenTimeUs(server), 0)
  // Otherwise a server's flush would also write the source folder.
  await flushFileSystem(site.folder)
  const before = { serversUs: serversUs(), commandUs: endedChildrenTimeUs(process), at: performance.now() }
  await destination.copy(site, row.isDistant ? distantMachine : serverMachine)
  const s = (performance.now() - before.at) / 1000
  const commandCpuS = (endedChildrenTimeUs(process) - before.commandUs) / 1e6
  // A changed page must be live when the command ends. Downloading a large file would add to the servers' CPU time.
  if (row.change !== undefined) await requireCopied(destination, site, checked)
  await delay(settleMs)
  const serversCpuS = (serversUs() - before.serversUs) / 1e6
  if (row.change === undefined) await requireCopied(destination, site, checked)
  return { s, commandCpuS, serversCpuS }
}

async function requireCopied(destination: Destination, site: Site, path: string): Promise<void> {
  const expected = await readFile(join(site.folder, path))
  for (const found of await destination.read(site, path))
    assert.ok(found.equals(expected), `a server has other content at ${path} of ${site.name}`)
}

/** Round 0 is not counted. It fills the caches of compiled code, and copies the site that later rounds change. */
async function measure(row: Row, destinations: Record<'inxt' | 'rsync', Destination>, sites: string) {
  const figures = { inxt: [] as Figures[], rsync: [] as Figures[] }
  const order: (keyof typeof figures)[] = ['inxt', 'rsync']
  for (let round = 0; round <= Number(flags.rounds); round++) {
    const name = `${row.name}-${row.change === undefined ? round : 0}`
    const site = { name, folder: join(sites, name) }
    const checked = round > 0 && row.change !== undefined ? row.change(site.folder) : row.create(site.folder)
    for (const tool of order) {
      const found = await timeCopy(destinations[tool], row, site, checked)
      if (round > 0) figures[tool].push(found)
    }
    order.reverse()
  }
  return { inxt: summaryOf(figures.inxt), rsync: summaryOf(figures.rsync) }
}

const rounded = (value: number): number => Math.round(100 * value) / 100

function summaryOf(rounds: readonly Figures[]) {
  const all = (key: keyof Figures): number[] => rounds.map(round => rounded(round[key]))
  return {
    s: median(all('s')),
    commandCpuS: median(all('commandCpuS')),
    serversCpuS: median(all('serversCpuS')),
    roundsS: all('s'),
  }
}

function printLine(name: string, cells: readonly string[], note: string): void {
  console.log(`${name.padEnd(6)}${cells.map(cell => cell.padStart(13)).join('')}   ${note}`)
}

await using stack = new AsyncDisposableStack()
process.once('SIGINT', () => void stack.disposeAsync().finally(() => process.exit(130)))
const folder = await temporaryFolder('bench', stack)
const bed = stack.adopt(await openTestbed(rtts), opened => opened.close())
const program = resolve(flags.checkout ?? projectRoot, 'cli', 'inxt.mjs')
const profiles = flags.profile && resolve(flags.profile)
const overSsh = await startRsync({ bed, folder, stack })

if (!flags.json)
  printLine(
    'row',
    ['INXT s', 'rsync s', 'ratio', 'INXT CPU', 'rsync CPU'],
    '(CPU seconds: command / servers)',
  )
for (const row of rows.filter(({ name }) => flags.row?.includes(name) ?? true)) {
  // Each row has a new network, because servers that join later would copy the sites of earlier rows meanwhile.
  await using network = stack.use(new AsyncDisposableStack())
  const setup = { bed, folder: await temporaryFolder('bench', network), stack: network }
  const destinations = { inxt: await startEdges(setup, row.servers, program, profiles), rsync: overSsh }
  const { inxt, rsync } = await measure(row, destinations, join(folder, 'sites'))
  const ratio = rounded(inxt.s / rsync.s)
  const elapsed = [inxt.s, rsync.s, ratio].map(value => value.toFixed(2))
  const cpu = [inxt, rsync].map(one => `${one.commandCpuS.toFixed(2)} / ${one.serversCpuS.toFixed(2)}`)
  if (flags.json) console.log(JSON.stringify({ row: row.name, inxt, rsync, ratio }))
  else printLine(row.name, [...elapsed, ...cpu], row.title)
}
