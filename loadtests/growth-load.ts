// `npm run load -- growth`: what each feature costs in a private network, and in one that is ten times as large.
//
//   npm run load -- growth [--json] [--sites 250] [--row status] [--row 'keys*']
//
// Needs root for a network namespace, Pebble and redis-cli. The small network has a tenth of `--sites`, and then grows
// into the large one (growth/grow.ts). Each row runs once at each size: as a command, in the library, and as a request
// of the dashboard's page. Requests and bytes are those of that client. The CPU time of the edges includes their work
// at rest, which the judgements leave out. A figure is marked if it grows more than twice as fast as the row's job.
// The exit code is 1 if a row fails or misses its aim.

import { matchesGlob } from 'node:path'
import { parseArgs } from 'node:util'
import { temporaryFolder } from '../test/harness/place.ts'
import { enterPrivateNetwork } from '../test/private-network.ts'
import { toolsMissing } from '../test/tools.ts'
import { useBuild } from '../test/use-build.ts'
import { Agency } from './growth/agency.ts'
import { domainOf, type Stage, sizeOf } from './growth/grow.ts'
import { startOutside } from './growth/outside.ts'
import { type Figures, type Row, restS, rows } from './growth/rows.ts'

function refuse(reason: string): never {
  console.error(reason)
  process.exit(2)
}

if (!enterPrivateNetwork()) refuse('The benchmark needs root, for a network namespace.')

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    sites: { type: 'string', default: '250' },
    row: { type: 'string', multiple: true, default: ['*'] },
  },
})
const sites = Number(flags.sites)
if (!(sites > 0 && sites % 10 === 0)) refuse('--sites must be a positive multiple of 10.')
const names = rows.map(({ name }) => name)
for (const glob of flags.row)
  if (!names.some(name => matchesGlob(name, glob))) refuse(`${glob} is no row: ${names.join(', ')}`)
const chosen = names.filter(name => flags.row.some(glob => matchesGlob(name, glob)))
const missing = toolsMissing('pebble', 'redis-check-rdb')
if (missing) refuse(`The benchmark cannot run: ${missing}.`)

const isNeeded = ({ name, grows }: Row): boolean =>
  grows === 'all' || chosen.some(other => other === name || (grows === 'own' && other.startsWith(name)))

type Client = Parameters<Agency['usage']>[0]
type Key = keyof Figures

interface Measurement {
  readonly figures: Figures
  /** The same without the work of the edges at rest. */
  readonly net: Figures
  readonly job: number
}

const columns = { clientS: 'client s', edgesS: 'edges s', requests: 'requests', bytes: 'kB' } as const
const titles = { ...columns, failures: 'failures' }
/** Smaller differences are noise. */
const noise = { clientS: 0.3, edgesS: 0.5, requests: 10, bytes: 50_000 }
const keys = Object.keys(columns) as (keyof typeof columns)[]
const textOf = (key: Key, value: number): string =>
  key.endsWith('S') ? value.toFixed(2) : (key === 'bytes' ? value / 1000 : value).toFixed(0)

/** Share of a core that the edges use at rest. */
let restShare = 0

async function measure(row: Row, client: Client, stage: Stage): Promise<Measurement> {
  const { agency } = stage
  const line = client === 'command' ? row.command!(stage) : ''
  if (client === 'library') await row.library?.(stage)
  const before = await agency.usage(client)
  const startedAt = performance.now()
  let given: Partial<Figures> | undefined
  if (client === 'command') await agency.command(line)
  else if (row.once) given = await row.once(stage)
  else await row[client]!(stage)
  const atRestS = (restShare * (performance.now() - startedAt)) / 1000
  const after = await agency.usage(client)
  const used = Object.fromEntries(keys.map(key => [key, after[key] - before[key]]))
  const figures = { ...used, failures: 0, ...given } as Figures
  const isWhole = row.name === 'rest' || given?.edgesS !== undefined
  if (row.name === 'rest') restShare = figures.edgesS / restS
  const net = { ...figures, edgesS: isWhole ? figures.edgesS : Math.max(0, figures.edgesS - atRestS) }
  return { figures, net, job: row.job?.(stage) ?? 1 }
}

function printLine(name: string, client: string, cells: readonly string[], notes: string): void {
  console.log(
    `${name.padEnd(18)}${client.padEnd(10)}${cells.map(cell => cell.padStart(16)).join('')}  ${notes}`,
  )
}

function report(row: Row, client: Client, small: Measurement, large: Measurement, aim: Partial<Figures>) {
  const growth = large.job / small.job
  const faster = keys.filter(key => large.net[key] > 2 * growth * small.net[key] + noise[key])
  const aims = (Object.entries(aim) as [Key, number][]).map(([key, limit]) => {
    return { key, limit, value: large.net[key], isMet: large.net[key] <= limit }
  })
  if (aims.some(({ isMet }) => !isMet)) process.exitCode = 1
  if (flags.json) {
    const figures = { small: small.figures, large: large.figures }
    return console.log(JSON.stringify({ row: row.name, client, growth, ...figures, faster, aims }))
  }
  const cells = keys.map(key => `${textOf(key, small.figures[key])} / ${textOf(key, large.figures[key])}`)
  const notes = [
    ...faster.map(key => `GROWS: ${titles[key]}`),
    ...aims.map(
      ({ key, limit, value, isMet }) =>
        `${isMet ? 'met' : 'MISSED'}: ${textOf(key, value)} ${titles[key]}, aim ${textOf(key, limit)}`,
    ),
  ]
  printLine(row.name, client, cells, [`job ×${growth.toFixed(0)}`, ...notes].join('; '))
}

const clientsOf = (row: Row): Client[] =>
  (['command', 'library', 'dashboard'] as const).filter(one => row[one] ?? (one === 'library' && row.once))

/** Prints each row that `small` has too. */
async function runStage(stage: Stage, small?: ReadonlyMap<string, Measurement>) {
  const found = new Map<string, Measurement>()
  for (const row of rows.filter(isNeeded))
    for (const [i, client] of clientsOf(row).entries())
      try {
        if (i === 0) console.error(`${stage.size.sites} sites: ${row.name}`)
        if (i === 0) await row.prepare?.(stage)
        const measurement = await measure(row, client, stage)
        found.set(`${row.name} ${client}`, measurement)
        const earlier = small?.get(`${row.name} ${client}`)
        const aim = i === 0 ? row.aim?.(stage, name => found.get(`${name} ${client}`)?.net) : undefined
        if (earlier && chosen.includes(row.name)) report(row, client, earlier, measurement, aim ?? {})
      } catch (error) {
        if (row.grows === 'all') throw error
        console.error(`${row.name} (${client}) failed with ${stage.size.sites} sites: ${error}`)
        process.exitCode = 1
      }
  return found
}

if (process.env['INXT_BUILT'] === undefined) useBuild()
await using stack = new AsyncDisposableStack()
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => void stack.disposeAsync().finally(() => process.exit(130)))
const folder = await temporaryFolder('bench', stack)
const [small, large] = [sizeOf(sites / 10), sizeOf(sites)]
const domains = Array.from({ length: large.domains }, (_, i) => domainOf(i))
const agency = new Agency(folder, await startOutside(folder, domains, stack), stack)
await agency.start()
const { network } = agency
const first = await runStage({ agency, network, before: sizeOf(0), size: small })
if (!flags.json) printLine('row', 'client', Object.values(columns), `(${small.sites} / ${sites} sites)`)
await runStage({ agency, network, before: small, size: large }, first)
