// `inxt service`: registers services of this machine below a site, and shows and removes them.

import { Fault, withoutFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { shutdownSignal } from '../../../base/io/shutdown-signal.ts'
import { counted } from '../../../base/text/counted.ts'
import {
  type PublishingOptions,
  sessionOptions,
  timeText,
} from '../../../cli/commands/publish/publication-options.ts'
import { isEventful, printHealth } from '../../../cli/print-health.ts'
import { requestFor } from '../../../cli/request-for.ts'
import {
  createTerminal,
  printJson,
  printNote,
  printWarning,
  resultTerminal,
  type Terminal,
} from '../../../cli/terminal.ts'
import { findEdges, type NetworkOptions } from '../../../client/io/find-network.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import { omitEmpty } from '../../../client/operations/optional-lists.ts'
import { openableAddress } from '../../../client/publish/site-urls.ts'
import type { ServiceEntry } from '../api.ts'
import { nearestEdge, readServices } from '../client/edge-requests.ts'
import { registerService } from '../client/register-service.ts'
import {
  everyService,
  listServices,
  removeService,
  type ServiceRequest,
  setServiceState,
} from '../client/registered-services.ts'
import { addressOf, type OfferRequest } from '../client/registration-steps.ts'
import { domainBelow, isTunnelCheck } from '../service/instance.ts'

interface RegisterOptions extends PublishingOptions {
  type: string
  port?: number
  socket?: string
  restartWait?: number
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

export async function serviceRegister(name: string, options: RegisterOptions): Promise<void> {
  const network = await findEdges(options)
  const terminal = resultTerminal(options)
  const { under, type, port, weight, check, maintenance, keep } = options
  const request: Omit<OfferRequest, 'port'> = {
    ...sessionOptions(options, network, terminal),
    ...{ name, under, type, weight, check, maintenance },
    tags: options.tag,
    subtypes: options.subtype,
    allow: omitEmpty(options.allow),
    leaseMs: options.lease,
    onWarning: printWarning,
  }
  if (options.throughEdge) return forward(request, options, terminal)
  if ((options.socket ?? options.restartWait) !== undefined)
    throw new Fault('input/invalid', '--socket and --restart-wait need --through-edge')
  if (port === undefined) throw new Fault('input/invalid', 'the option --port is missing')
  const service = await registerService({ ...request, port, hosts: omitEmpty(options.host), keep })
  const { kind, offer, host, confirmedBy, health } = service
  if (options.json) printJson({ ...kind, ...offer, host, edges: confirmedBy, health })
  const took = durationText(service.tookMs)
  terminal.line(`\n  ${name} is registered until ${timeText(service.expiresAt)}`)
  terminal.line(`  ${confirmedBy} of ${counted(network.edges.length, 'edge')} answered with it after ${took}`)
  if (health) printHealth(terminal, [health])
  for (const text of service.notes) printNote(terminal, text)
  if (service.address) terminal.line(`  ${terminal.paint('cyan', service.address)}`)
  terminal.line()
  await service.keepUntil?.(untilShutdown())
}

async function forward(
  request: Omit<OfferRequest, 'port'>,
  options: RegisterOptions,
  { line, paint }: Terminal,
): Promise<void> {
  const { forwardService } = await import('../client/forward-service.ts')
  await forwardService({
    ...request,
    host: options.host[0],
    port: options.port,
    socket: options.socket,
    restartWaitMs: options.restartWait,
    edgePort: options.edgePort,
    signal: untilShutdown(),
    onEdge: address => line(`  The edge ${address} forwards the requests for ${request.name} until Ctrl-C`),
    onOpen(service) {
      if (options.json) printJson(service)
      const urls = [service.secureUrl, service.url].flatMap(url =>
        url ? openableAddress(url, request.network) : [],
      )
      for (const url of new Set(urls)) line(`  ${paint('cyan', url)}`)
    },
  })
}

/** Aborts at Ctrl-C. */
function untilShutdown(): AbortSignal {
  const ended = new AbortController()
  void shutdownSignal().then(() => ended.abort())
  return ended.signal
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

/** A tunnel has the address of its edge, so only the key identifies its machine. */
export function machineText(service: Pick<ServiceEntry, 'addresses' | 'check' | 'publisher'>): string {
  const { addresses, check, publisher } = service
  return isTunnelCheck(check) ? `${publisher.slice(-8)} via ${addresses[0]}` : addresses.join(', ')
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
      isTunnelCheck(service.check)
        ? openableAddress(addressOf(service, network), network)
        : addressOf(service, network),
      machineText(service),
      terminal.paint(colours[service.state] ?? 'dim', service.state),
      timeText(service.expiresAt),
    ]),
  )
  const eventful = services.flatMap(({ health }) => (health && isEventful(health) ? health : []))
  if (eventful.length > 0) terminal.line()
  printHealth(terminal, eventful)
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
    const text = JSON.stringify(services.map(({ expiresAt: _, health: _health, ...service }) => service))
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
  const text = options.end
    ? 'is in DNS answers again while it is healthy'
    : 'is excluded from DNS answers. Undo this with --end'
  createTerminal().line(`\n  ${name} ${text}.\n`)
}

async function changeRequest(name: string, options: ChangeOptions): Promise<ServiceRequest> {
  const { under, type, host } = options
  return { ...(await requestFor(options)), name, under, type, host }
}
