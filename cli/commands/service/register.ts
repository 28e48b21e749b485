// `inxt service`: registers services of this machine below a site, and shows and removes them.

import { spawn } from 'node:child_process'
import { isIP } from 'node:net'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { addressTowards } from '../../../base/io/source-address.ts'
import { isPrivateAddress } from '../../../base/ip-address.ts'
import type { Network, NetworkEdge } from '../../../client/network-profile.ts'
import { shutdownSignal } from '../../../daemon/io/shutdown-signal.ts'
import {
  decodeRegistration,
  encodeText,
  parseRegistrationKey,
} from '../../../overlay/records/dns-sd-registration.ts'
import { decodeRecord, type SignedRecord } from '../../../overlay/records/record.ts'
import type { ServiceEntry } from '../../../services/discovery/api.ts'
import { probe } from '../../../services/discovery/io/health-check.ts'
import { findEdges, type NetworkOptions } from '../../open-chain.ts'
import { createTerminal, durationText, printJson, quiet, type Terminal } from '../../terminal.ts'
import { counted, type PublishingOptions, sessionOptions, timeText } from '../publication-options.ts'
import type { NearestEdge } from './edge-requests.ts'
import { nearestEdge, readServices } from './edge-requests.ts'
import { type Offer, openRegistrar, type Registrar, type ServiceKind } from './registrar.ts'

export interface RegisterOptions extends PublishingOptions {
  type: string
  port: number
  under: string
  host: string[]
  tag: string[]
  subtype: string[]
  weight: number
  allow: string[]
  check?: string
  lease?: number
  maintenance: boolean
  keep: boolean
  throughEdge: boolean
}

export const leaseMsDefault = 24 * 3_600_000
/** This limits the wait until every edge answers with a new service. It usually takes less than a second. */
const spreadMs = 10_000
const localCheckMs = 1000
const scriptIntervalMs = 2000
const scriptPrefix = 'script:'

export async function serviceRegister(name: string, options: RegisterOptions): Promise<void> {
  const { lease: leaseMs = leaseMsDefault } = options
  const { network, edges, terminal, registrar, domain, nearest } = await openFor(options.under, options)
  const kind = { domain, type: typeOf(options.type) }
  const hosts = await hostsFor(options.host, nearest.edge, nearest.answer.client)
  const { check, note } = await checkFor(options, hosts[0]!, kind)
  const script = check.startsWith(scriptPrefix) ? check.slice(scriptPrefix.length) : undefined
  const offer: Offer = {
    name,
    hosts,
    port: options.port,
    weight: options.weight,
    subtypes: options.subtype.map(typeLabel),
    text: encodeText(options.tag.map(tag => Buffer.from(tag, 'utf8'))),
    check: script === undefined ? check : 'none',
    allow: options.allow.map(networkOf),
    state: options.maintenance ? 'maintenance' : 'passing',
    edge: nearest.answer.edge,
    isTied: false,
  }
  const startedAt = performance.now()
  const record = await registrar.register(kind, offer, leaseMs)
  const seen = await awaitEdges(edges, kind, name, !options.maintenance)
  const took = durationText(performance.now() - startedAt)
  const entry = seen[0]?.entry
  if (options.json) printJson({ ...kind, ...offer, host: entry?.host ?? null, edges: seen.length })
  else {
    terminal.line(`\n  ${name} is registered until ${timeText(Date.now() + leaseMs)}`)
    terminal.line(`  ${seen.length} of ${counted(edges.length, 'edge')} answered with it after ${took}`)
    for (const text of [note, ...addressNotes(hosts, nearest.answer.client)])
      if (text !== undefined) terminal.line(`  ${terminal.paint('yellow', 'note')} ${text}`)
    if (entry) terminal.line(`  ${terminal.paint('cyan', addressOf(entry, network))}`)
    terminal.line()
  }
  if (options.keep || script !== undefined)
    await keepRegistered(registrar, kind, offer, { leaseMs, script, record }, untilShutdown())
}

/** Aborts at Ctrl-C. */
export function untilShutdown(): AbortSignal {
  const ended = new AbortController()
  void shutdownSignal().then(() => ended.abort())
  return ended.signal
}

interface Opened {
  readonly network: Network
  readonly edges: readonly NetworkEdge[]
  readonly terminal: Terminal
  readonly registrar: Registrar
  readonly domain: string
  readonly nearest: NearestEdge
}

/** `lost` are addresses of edges to leave out, as long as there are others. */
export async function openFor(
  under: string,
  options: PublishingOptions,
  lost: ReadonlySet<string> = new Set(),
): Promise<Opened> {
  const all = await findEdges(options)
  const others = all.edges.filter(({ address }) => !lost.has(address))
  const network = others.length > 0 ? { ...all, edges: others } : all
  const domain = domainBelow(under, network.suffix)
  const terminal = options.json ? quiet : createTerminal()
  const nearest = await nearestEdge(network.edges, domain, { state: 'any', records: 'all' })
  const edges = [nearest.edge, ...network.edges.filter(edge => edge !== nearest.edge)]
  const session = sessionOptions(options, network, terminal)
  return {
    network,
    edges,
    terminal,
    domain,
    nearest,
    registrar: await openRegistrar({ network, edges, session }),
  }
}

/** `lab.mysite.inxt` and `lab.mysite` are the same. */
export function domainBelow(text: string, suffix: string): string {
  const name = text.toLowerCase().replace(/\.$/, '')
  return name.endsWith(`.${suffix}`) ? name.slice(0, -1 - suffix.length) : name
}

/** `http` and `_http._tcp` are the same. */
export function typeOf(text: string): string {
  return /^[a-z0-9-]+$/i.test(text) ? `_${text.toLowerCase()}._tcp` : text.toLowerCase()
}

/** A single address is a network too. */
export function networkOf(text: string): string {
  return text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`
}

export function typeLabel(text: string): string {
  return text.startsWith('_') ? text : `_${text}`
}

async function hostsFor(given: readonly string[], edge: NetworkEdge, seen: string): Promise<string[]> {
  const invalid = given.find(host => isIP(host) === 0)
  if (invalid !== undefined) throw new Fault('input/invalid', `--host ${invalid}: must be an IP address`)
  return given.length > 0 ? [...given] : [(await addressTowards(edge.address)) ?? seen]
}

function addressNotes(hosts: readonly string[], seen: string): (string | undefined)[] {
  const [host] = hosts
  if (host === undefined || !hosts.every(isPrivateAddress) || hosts.includes(seen)) return []
  return [
    `${host} can be reached from its own network only. Elsewhere this machine is ${seen}:`,
    'forward the port in your router, and add --host with that address',
  ]
}

/** Without --check, edges check the port if something listens there now. */
async function checkFor(
  { check, port }: RegisterOptions,
  host: string,
  { type }: ServiceKind,
): Promise<{ check: string; note?: string }> {
  if (check !== undefined) return { check: check === 'http' ? 'http:/' : check }
  if (!type.endsWith('._tcp')) return { check: 'none' }
  if (await probe({ host, port, check: 'tcp' }, localCheckMs)) return { check: 'tcp' }
  const note = `nothing answers at ${host} port ${port}, so edges do not check it; --check tcp makes them`
  return { check: 'none', note }
}

interface Seen {
  readonly edge: NetworkEdge
  readonly entry: ServiceEntry
}

/** The edges that know the service, after a wait for those that answer. */
export async function awaitEdges(
  edges: readonly NetworkEdge[],
  { domain, type }: ServiceKind,
  name: string,
  isAnswered: boolean,
): Promise<readonly Seen[]> {
  const endsAt = performance.now() + spreadMs
  const ask = async (edge: NetworkEdge): Promise<Seen[]> => {
    while (performance.now() < endsAt) {
      const answer = await readServices(edge, domain, isAnswered ? {} : { state: 'any' }).catch(withoutFault)
      if (answer === undefined) return []
      const entry = answer.services.find(
        one => one.type === type && one.name === name && one.domain === domain,
      )
      if (entry !== undefined) return [{ edge, entry }]
      await delay(50)
    }
    return []
  }
  return (await Promise.all(edges.map(ask))).flat()
}

/** Returns the address that a person opens, or enters in a program. */
export function addressOf(
  { type, host, port, name, domain }: ServiceEntry,
  { suffix }: Pick<Network, 'suffix'>,
): string {
  if (host === null) return `${name}.${type}.${domain}.${suffix}`
  const scheme = { '_http._tcp': 'http', '_https._tcp': 'https' }[type]
  if (scheme === undefined) return `${host} port ${port}`
  return new URL(`${scheme}://${host}:${port}/`).href
}

/** Renews the lease and runs the script until `ended`. Then it withdraws the service. */
export async function keepRegistered(
  registrar: Registrar,
  kind: ServiceKind,
  offer: Offer,
  options: { leaseMs: number; script?: string | undefined; record: SignedRecord },
  ended: AbortSignal,
): Promise<void> {
  const { leaseMs, script } = options
  let { record } = options
  let state = offer.state
  let renewedAt = performance.now()
  while (!ended.aborted) {
    await delay(script === undefined ? Math.min(leaseMs / 10, 60_000) : scriptIntervalMs, ended)
    if (ended.aborted) break
    const now = script === undefined || offer.state !== 'passing' ? offer.state : await runScript(script)
    // RFC 9664 renews at 80 % of a lease.
    if (now === state && performance.now() - renewedAt < 0.8 * leaseMs) continue
    const renewed = await registrar.register(kind, { ...offer, state: now }, leaseMs).catch(withoutFault)
    if (renewed === undefined) continue
    record = renewed
    state = now
    renewedAt = performance.now()
  }
  await registrar.withdraw(record)
}

function runScript(command: string): Promise<'passing' | 'critical'> {
  const child = spawn(command, { shell: true, stdio: 'ignore', timeout: 5 * scriptIntervalMs })
  return new Promise(resolve => {
    child.once('error', () => resolve('critical'))
    child.once('exit', code => resolve(code === 0 ? 'passing' : 'critical'))
  })
}

interface ListOptions extends NetworkOptions {
  json: boolean
  type?: string
}

export async function serviceList(typed: string, options: ListOptions): Promise<void> {
  const network = await findEdges(options)
  const domain = domainBelow(typed, network.suffix)
  const { answer } = await nearestEdge(network.edges, domain, { state: 'any' })
  const type = options.type === undefined ? undefined : typeOf(options.type)
  const services = answer.services.filter(service => type === undefined || service.type === type)
  if (options.json) return printJson(services)
  const terminal = createTerminal()
  terminal.line()
  if (services.length === 0) terminal.line(`  There are no services below ${domain}.${network.suffix}.`)
  else printServices(terminal, services, network)
  terminal.line()
}

function printServices(terminal: Terminal, services: readonly ServiceEntry[], network: Network): void {
  const colours = {
    passing: 'green',
    maintenance: 'dim',
    failing: 'red',
    critical: 'red',
    unreachable: 'red',
  } as const
  terminal.table(
    ['name', 'type', 'address', 'machine', 'state', 'until'],
    services.map(service => [
      service.name,
      service.type,
      addressOf(service, network),
      service.addresses.join(', '),
      terminal.paint(colours[service.state] ?? 'dim', service.state),
      timeText(service.expiresAt),
    ]),
  )
}

/** Prints the services again after each change, as one JSON array a line with --json. */
export async function serviceWatch(typed: string, options: ListOptions): Promise<void> {
  const network = await findEdges(options)
  const domain = domainBelow(typed, network.suffix)
  const ended = untilShutdown()
  let shown: string | undefined
  let { edge, answer } = await nearestEdge(network.edges, domain, { state: 'any' })
  while (!ended.aborted) {
    const services = answer.services.toSorted((a, b) =>
      a.name < b.name ? -1 : a.name > b.name ? 1 : a.port - b.port,
    )
    const text = JSON.stringify(services.map(({ expiresAt: _, ...service }) => service))
    if (text !== shown && options.json) process.stdout.write(`${JSON.stringify(services)}\n`)
    else if (text !== shown) {
      const terminal = createTerminal()
      terminal.line(`\n  ${new Date().toLocaleTimeString()}  ${counted(services.length, 'service')}`)
      if (services.length > 0) printServices(terminal, services, network)
    }
    shown = text
    const query = { state: 'any', index: `${answer.index}` }
    const request = { timeoutMs: 30_000, signal: ended }
    const next = await readServices(edge, domain, query, request).catch(withoutFault)
    if (next !== undefined) answer = next
    else if (!ended.aborted) {
      await delay(500, ended)
      ;({ edge, answer } = await nearestEdge(network.edges, domain, { state: 'any' }))
    }
  }
}

interface ChangeOptions extends PublishingOptions {
  under: string
  type?: string
  end?: boolean
}

/** Registrations of this machine with that name. Fault input/invalid if there are none. */
function ownRecords(
  name: string,
  { type }: ChangeOptions,
  { nearest, registrar, domain }: Opened,
): SignedRecord[] {
  const records = (nearest.answer.records ?? []).map(text => decodeRecord(Buffer.from(text, 'base64url')))
  const own = records.filter(({ key, value, publisher }) => {
    const kind = parseRegistrationKey(key)
    const isWanted = kind?.domain === domain && (type === undefined || kind.type === typeOf(type))
    return isWanted && publisher === registrar.publisher && decodeRegistration(value, key).name === name
  })
  if (own.length > 0) return own
  throw new Fault(
    'input/invalid',
    `this machine has registered no service ${JSON.stringify(name)} below ${domain}`,
    {
      hint: `See all of them: inxt service list ${domain}`,
    },
  )
}

export async function serviceRemove(name: string, options: ChangeOptions): Promise<void> {
  const opened = await openFor(options.under, options)
  const records = ownRecords(name, options, opened)
  for (const record of records) await opened.registrar.withdraw(record)
  if (options.json) return printJson({ name, domain: opened.domain, removed: records.length })
  opened.terminal.line(`\n  ${name} is removed from ${opened.domain}.${opened.network.suffix}.\n`)
}

export async function serviceMaintenance(name: string, options: ChangeOptions): Promise<void> {
  const opened = await openFor(options.under, options)
  const state = options.end ? 'passing' : 'maintenance'
  for (const { key, value, expiresAt } of ownRecords(name, options, opened)) {
    const { admission: _, ...offer } = decodeRegistration(value, key)
    await opened.registrar.register(parseRegistrationKey(key)!, { ...offer, state }, expiresAt - Date.now())
  }
  if (options.json) return printJson({ name, domain: opened.domain, state })
  const text = options.end ? 'is in answers again' : 'is out of answers. End this with --end'
  opened.terminal.line(`\n  ${name} ${text}.\n`)
}
