// `inxt service`: registers services of this machine below a site, and shows and removes them.

import { isIP } from 'node:net'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { poll } from '../../../base/io/poll.ts'
import { addressTowards } from '../../../base/io/source-address.ts'
import { isPrivateAddress } from '../../../base/ip-address.ts'
import { counted } from '../../../base/text/counted.ts'
import {
  type NearestEdge,
  nearestEdge,
  readServices,
  type ServicesQuery,
} from '../../../client/discovery/edge-requests.ts'
import {
  everyService,
  listServices,
  openRegistrar,
  removeService,
  type ServiceRequest,
  setServiceState,
  typeOf,
} from '../../../client/discovery/registered-services.ts'
import {
  type Offer,
  type Registrar,
  readerQuery,
  type ServiceKind,
} from '../../../client/discovery/registrar.ts'
import { durationText } from '../../../client/duration-text.ts'
import type { Network, NetworkEdge } from '../../../client/network-profile.ts'
import { shutdownSignal } from '../../../daemon/io/shutdown-signal.ts'
import { encodeText, registrationKey } from '../../../overlay/records/dns-sd-registration.ts'
import type { ServiceEntry } from '../../../services/discovery/api.ts'
import { heartbeatMs } from '../../../services/discovery/choose-instances.ts'
import { domainBelow } from '../../../services/discovery/instance.ts'
import { probe } from '../../../services/io/health-check.ts'
import { findEdges, type NetworkOptions } from '../../open-chain.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson, printWarning, quiet, type Terminal } from '../../terminal.ts'
import { type PublishingOptions, sessionOptions, timeText } from '../publication-options.ts'
import { keepRegistered, localCheck, scriptPrefix, warnOfHealth } from './keep-registered.ts'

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
  edgePort?: number
}

const leaseMsDefault = 24 * 3_600_000
/** This limits the wait until every edge answers with a new service. It usually takes less than a second. */
const spreadMs = 10_000
const localCheckMs = 1000

export async function serviceRegister(name: string, options: RegisterOptions): Promise<void> {
  const { network, edges, terminal, registrar, domain, nearest, query } = await openFor(
    options.under,
    options,
  )
  const kind = { domain, type: typeOf(options.type) }
  const hosts = await hostsFor(options.host, nearest.edge, nearest.answer.client)
  const { check, note } = await checkFor(options, hosts[0]!, kind)
  const isScript = check.startsWith(scriptPrefix)
  const keeps = options.keep || isScript
  // Edges cannot run a script or check a private address. A short lease shows them that this machine does.
  // Where they check, a machine that cannot reach its own public address must not remove the service.
  const ownCheck =
    isScript || hosts.every(isPrivateAddress) ? localCheck(check, hosts[0]!, options.port) : undefined
  const leaseMs = Math.min(
    options.lease ?? leaseMsDefault,
    keeps && ownCheck ? heartbeatMs : Number.POSITIVE_INFINITY,
  )
  const works = (leaseMs <= heartbeatMs ? await ownCheck?.() : undefined) ?? true
  const fresh: Offer = {
    ...describedBy(name, options),
    hosts,
    port: options.port,
    check: isScript ? 'none' : check,
    state: works ? 'passing' : 'critical',
    edge: nearest.answer.edge,
    isTied: false,
  }
  const before = await registrar.stateOf(registrationKey(domain, kind.type, fresh))
  const offer: Offer =
    options.maintenance || before === 'maintenance' ? { ...fresh, state: 'maintenance' } : fresh
  const startedAt = performance.now()
  const record = await registrar.register(kind, offer, leaseMs)
  const seen = await awaitEdges(edges, kind, name, offer.state === 'passing', query)
  const took = durationText(performance.now() - startedAt)
  const entry = seen[0]?.entry
  if (options.json) printJson({ ...kind, ...offer, host: entry?.host ?? null, edges: seen.length })
  else {
    terminal.line(`\n  ${name} is registered until ${timeText(Date.now() + leaseMs)}`)
    terminal.line(`  ${seen.length} of ${counted(edges.length, 'edge')} answered with it after ${took}`)
    for (const text of [note, stateNote(entry?.state), ...addressNotes(hosts, nearest.answer.client)])
      if (text !== undefined) terminal.line(`  ${terminal.paint('yellow', 'note')} ${text}`)
    if (entry) terminal.line(`  ${terminal.paint('cyan', addressOf(entry, network))}`)
    terminal.line()
  }
  const keeping = { leaseMs, record, check: ownCheck, onFailing: warnOfHealth(name) }
  if (keeps) await keepRegistered(registrar, kind, offer, keeping, untilShutdown())
}

function stateNote(state: ServiceEntry['state'] | undefined): string | undefined {
  if (state === 'unchecked')
    return 'edges cannot check a private address. With --keep, this machine checks it'
  if (state === 'critical') return 'the service fails its check, so it is not in answers yet'
  return state === 'maintenance' ? 'it is in maintenance until: inxt service maintenance --end' : undefined
}

/** Aborts at Ctrl-C. */
export function untilShutdown(): AbortSignal {
  const ended = new AbortController()
  void shutdownSignal().then(() => ended.abort())
  return ended.signal
}

export interface Opened {
  readonly network: Network
  readonly edges: readonly NetworkEdge[]
  readonly terminal: Terminal
  readonly registrar: Registrar
  readonly domain: string
  readonly nearest: NearestEdge
  /** Returns the parameters with which edges list private services too. */
  readonly query: () => Promise<ServicesQuery>
}

export async function openFor(
  under: string,
  options: PublishingOptions & { readonly allow?: readonly string[] },
): Promise<Opened> {
  const network = await findEdges(options)
  const domain = domainBelow(under, network.suffix)
  const terminal = options.json ? quiet : createTerminal()
  if (options.allow?.length) await warnOfEarlierEdges(network.edges, domain)
  const opened = await openRegistrar({ ...sessionOptions(options, network, terminal), under })
  return { ...opened, network, terminal, query: () => readerQuery(network.suffix, domain) }
}

async function warnOfEarlierEdges(edges: readonly NetworkEdge[], domain: string): Promise<void> {
  const answers = await Promise.all(edges.map(edge => readServices(edge, domain).catch(withoutFault)))
  if (answers.some(answer => answer !== undefined && !answer.keepsPrivate))
    printWarning('some edges are of an earlier version, which lets everybody read the service in the P-Grid')
}

export const checkOf = (text: string): string => (text === 'http' ? 'http:/' : text)

/** A single address is a network too. */
export function networkOf(text: string): string {
  return text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`
}

/** Returns the fields of a registration that do not depend on its address. */
export function describedBy(name: string, { weight, subtype, tag, allow }: RegisterOptions) {
  return {
    name,
    weight,
    subtypes: subtype.map(text => (text.startsWith('_') ? text : `_${text}`)),
    text: encodeText(tag.map(text => Buffer.from(text, 'utf8'))),
    allow: allow.map(networkOf),
  }
}

async function hostsFor(given: readonly string[], edge: NetworkEdge, seen: string): Promise<string[]> {
  const invalid = given.find(host => isIP(host) === 0)
  if (invalid !== undefined) throw new Fault('input/invalid', `--host ${invalid}: must be an IP address`)
  return given.length > 0 ? [...given] : [(await addressTowards(edge.address)) ?? seen]
}

function addressNotes(hosts: readonly string[], seen: string): string[] {
  const [host] = hosts
  if (host === undefined || !hosts.every(isPrivateAddress) || hosts.includes(seen)) return []
  return [
    `${host} can be reached from its own network only. Elsewhere this machine is ${seen}:`,
    'forward the port in your router, and add --host with that address',
  ]
}

/** Without --check, edges check the port if something listens there now. */
async function checkFor(
  { check, port, keep }: RegisterOptions,
  host: string,
  { type }: ServiceKind,
): Promise<{ check: string; note?: string }> {
  if (check !== undefined) return { check: checkOf(check) }
  if (!type.endsWith('._tcp')) return { check: 'none' }
  if ((keep && isPrivateAddress(host)) || (await probe({ host, port, check: 'tcp' }, localCheckMs)))
    return { check: 'tcp' }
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
  reader: Opened['query'],
): Promise<readonly Seen[]> {
  const query = { ...(await reader()), ...(!isAnswered && { state: 'any' }) }
  const ask = async (edge: NetworkEdge): Promise<Seen[]> => {
    const seen = await poll({ withinMs: spreadMs, pauseMs: 50 }, async () => {
      const answer = await readServices(edge, domain, query).catch(withoutFault)
      if (answer === undefined) return []
      const entry = answer.services.find(
        one => one.type === type && one.name === name && one.domain === domain,
      )
      return entry && [{ edge, entry }]
    })
    return seen ?? []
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

interface ListOptions extends NetworkOptions {
  json: boolean
  type?: string
}

export async function serviceList(typed: string, options: ListOptions): Promise<void> {
  const network = await findEdges(options)
  const domain = domainBelow(typed, network.suffix)
  const services = await listServices({ network, under: typed, type: options.type })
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
    unchecked: 'yellow',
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
  let { edge, answer } = await nearestEdge(network.edges, domain, await everyService(network, domain))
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
    const query = { ...(await everyService(network, domain)), index: `${answer.index}` }
    const request = { timeoutMs: 30_000, signal: ended }
    const next = await readServices(edge, domain, query, request).catch(withoutFault)
    if (next !== undefined) answer = next
    else if (!ended.aborted) {
      await delay(500, ended)
      ;({ edge, answer } = await nearestEdge(network.edges, domain, await everyService(network, domain)))
    }
  }
}

interface ChangeOptions extends PublishingOptions {
  under: string
  type?: string
  host?: string
  end?: boolean
}

export async function serviceRemove(name: string, options: ChangeOptions): Promise<void> {
  const request = await changeRequest(name, options)
  const { domain, removed } = await removeService(request)
  if (options.json) return printJson({ name, domain, removed })
  createTerminal().line(`\n  ${name} is removed from ${domain}.${request.network.suffix}.\n`)
}

export async function serviceMaintenance(name: string, options: ChangeOptions): Promise<void> {
  const state = options.end ? 'passing' : 'maintenance'
  const { domain } = await setServiceState({ ...(await changeRequest(name, options)), state })
  if (options.json) return printJson({ name, domain, state })
  const text = options.end ? 'is in answers again' : 'is out of answers. End this with --end'
  createTerminal().line(`\n  ${name} ${text}.\n`)
}

async function changeRequest(name: string, options: ChangeOptions): Promise<ServiceRequest> {
  const { under, type, host } = options
  return { ...(await requestFor(options)), name, under, type, host }
}
