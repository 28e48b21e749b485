// The steps that grow the agency's network. Each is measured as a row.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { delay } from '../../base/io/clock.ts'
import * as inxt from '../../client/inxt.ts'
import { until } from '../../test/harness/processes.ts'
import { resolveAt } from '../../test/harness/visitor.ts'
import type { Agency } from './agency.ts'
import { fillLog } from './fill-log.ts'
import { edgeAddresses, outsideAddress, suffix } from './outside.ts'

/** What the network has for each site. `domains` show a site, and have `www`; `zones` have only records. */
const perSite = { sites: 1, domains: 0.4, zones: 1.22, files: 220, keys: 400, objects: 40, lines: 4000 }

export type Size = Readonly<Record<keyof typeof perSite, number>>

export function sizeOf(sites: number): Size {
  const counts = Object.entries(perSite).map(([name, count]) => [name, Math.ceil(count * sites)])
  // The rows need a site of each kind.
  return { ...Object.fromEntries(counts), sites: sites && Math.max(4, sites) }
}

export interface Stage {
  readonly agency: Agency
  readonly network: inxt.Network
  readonly before: Size
  readonly size: Size
}

export const added = ({ before, size }: Stage, kind: keyof Size): number[] =>
  Array.from({ length: size[kind] - before[kind] }, (_, i) => before[kind] + i)

/** Of ten sites, four are proxied, two have functions, and four only files. */
const kindOf = (site: number) => (site % 5 === 1 ? 'functions' : site % 5 >= 3 ? 'proxy' : 'files')
export const [staticSite, dataSite, proxiedSite] = ['site0', 'site1', 'site3']
export const domainOf = (i: number): string => `customer${i}.com`
export const staticHost = `${staticSite}.${suffix}`

/** Returns different files of 2 kB, a hundred in a folder. */
export const smallFiles = (name: string, numbers: readonly number[]): [string, string][] =>
  numbers.map(i => [`${Math.floor(i / 100)}/${i}.txt`, `${name} ${i}`.padEnd(2000)])

/** Returns the items for which `work` fails. */
async function failuresOf<T>(items: readonly T[], together: number, work: (item: T) => Promise<unknown>) {
  const failed: T[] = []
  await mapConcurrently(items, together, item =>
    work(item).catch(error => {
      if (failed.push(item) === 1) console.error(`${item}: ${error}`)
    }),
  )
  return failed
}

/** Returns the number of publications that failed. These are repeated one by one. */
export async function addSites(stage: Stage): Promise<number> {
  const { agency, network } = stage
  const publish = (i: number): Promise<unknown> => {
    const site = `site${i}`
    const options = { network, skipTrial: true }
    if (kindOf(i) === 'proxy')
      return inxt.proxySite({ ...options, site, settings: { origin: `http://${outsideAddress}` } })
    const files: [string, string][] = [['index.html', `<p>${site}`]]
    if (kindOf(i) === 'functions')
      files.push(
        ['functions/api.js', `export const onRequest = () => new Response('${site}')`],
        ['_functions.json', '{ "buckets": { "UPLOADS": "uploads" } }'],
      )
    return inxt.publish(agency.write(site, files), site, options)
  }
  const failed = await failuresOf(added(stage, 'sites'), 8, publish)
  for (const i of failed) await publish(i)
  return failed.length
}

/** Claims domains, and visits each with its `www` once DNS answers. Returns the number of visits that failed. */
export async function addDomains(stage: Stage): Promise<number> {
  const { agency, network } = stage
  const numbers = added(stage, 'domains')
  for (const i of numbers) await inxt.claimDomain({ network, domain: domainOf(i), site: `site${i}` })
  const hosts = numbers.flatMap(i => [domainOf(i), `www.${domainOf(i)}`])
  for (const host of hosts)
    for (const edge of edgeAddresses)
      await until(`${host} is in DNS`, 240_000, async () => (await resolveAt(edge, host)).addresses[0])
  const visit = async (host: string) => assert.equal((await agency.visit(host, host.length % 2)).status, 200)
  return (await failuresOf(hosts, 16, visit)).length
}

export function writeZones(stage: Stage): string {
  const records = '@ SOA ns.old.example. h.old.example. 1 3600 600 86400 300\n@ A 192.0.2.1\n@ MX 10 mail'
  const files = added(stage, 'zones').map((i): [string, string] => [
    `zone${i}.com.zone`,
    `$ORIGIN zone${i}.com.\n$TTL 300\n${records}\nmail A 192.0.2.25\n`,
  ])
  return stage.agency.write(`zones-${stage.size.sites}`, files)
}

export async function addKeys(stage: Stage): Promise<void> {
  const { urls } = await inxt.createRedisAccess({ network: stage.network, site: dataSite })
  const input = added(stage, 'keys').map(i => `SET key${i} value${i}\r\n`)
  const [program, ...words] = ['redis-cli', '--no-auth-warning', '-u', urls[0]!, '--pipe']
  assert.match(`${execFileSync(program, words, { input: input.join('') })}`, /errors: 0,/)
}

export async function addLogLines(stage: Stage): Promise<void> {
  const { agency, network, size, before } = stage
  for (const edge of edgeAddresses.keys()) {
    await agency.visit(staticHost, edge)
    // A search stores the lines that still wait in the workers.
    await inxt.readRequests({ network, site: staticSite, sinceMs: 1000 })
    await agency.stopEdge(edge)
    fillLog(agency.dataOf(edge), staticHost, (size.lines - before.lines) / edgeAddresses.length)
    await agency.startEdge(edge, staticHost)
  }
}

/** Edges ask the authority about renewals when they start, and otherwise every six hours. */
export async function proposeRenewals({ agency }: Stage): Promise<void> {
  agency.outside.child.kill('SIGUSR2')
  for (const edge of edgeAddresses.keys()) await agency.stopEdge(edge)
  const set = ['certificates.checkIntervalMs=5s']
  await Promise.all(edgeAddresses.map((_, edge) => agency.startEdge(edge, staticHost, set)))
}

/** Waits until each edge has obtained as many certificates since its start as it holds. */
export async function awaitRenewals({ network, size }: Stage): Promise<void> {
  await until('all certificates are renewed', 900_000, async () => {
    await delay(1000)
    const isRenewed = ({ status }: inxt.EdgeReport): boolean =>
      (status?.counts['certificates.obtained'] ?? 0) >= Math.max(size.domains, status!.certificates.held)
    return (await inxt.status(network)).every(isRenewed) || undefined
  })
}
