// Registers a service of this machine below a site.

import { isIP } from 'node:net'
import { Fault } from '../../../base/fault.ts'
import { addressTowards } from '../../../base/io/source-address.ts'
import { isPrivateAddress } from '../../../base/ip-address.ts'
import { awaitFirstResults } from '../../../client/health/first-results.ts'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import { refuseEmpty } from '../../../client/operations/optional-lists.ts'
import { registrationKey } from '../../../overlay/records/dns-sd-registration.ts'
import type { TargetHealth } from '../../../services/health/api/health.ts'
import { probeServer } from '../../../services/health/io/probe-server.ts'
import type { ServiceEntry } from '../api.ts'
import { heartbeatMs } from '../service/instance-targets.ts'
import { readServices } from './edge-requests.ts'
import { keepRegistered, localCheck, scriptPrefix, warnOfHealth } from './keep-registered.ts'
import { typeOf } from './registered-services.ts'
import type { Offer, ServiceKind } from './registrar.ts'
import {
  addressOf,
  awaitEdges,
  checkOf,
  describedBy,
  type OfferRequest,
  openFor,
} from './registration-steps.ts'

export interface RegistrationRequest extends OfferRequest {
  /** The IP addresses of the service. The default is that of this machine. */
  readonly hosts?: readonly string[] | undefined
  /** Whether the caller will call `keepUntil`. Implied by a script check. */
  readonly keep?: boolean
}

export interface RegisteredService {
  readonly kind: ServiceKind
  readonly offer: Offer
  /** Null if no edge lists the service yet, or if its name is not valid in a host name. */
  readonly host: string | null
  /** Address to open in a browser or enter in a program. */
  readonly address: string | undefined
  /** In ms since the epoch. The lease is a day by default, and short if this machine checks the service. */
  readonly expiresAt: number
  /** Number of edges that answered with the service after `tookMs`. */
  readonly confirmedBy: number
  readonly tookMs: number
  /** The first result of the check that was asked for. */
  readonly health?: TargetHealth
  readonly notes: readonly string[]
  /** Renews and checks the service until the signal aborts, then withdraws it. Present only with `keep`. */
  readonly keepUntil?: (signal: AbortSignal) => Promise<void>
}

const leaseMsDefault = 24 * 3_600_000

/** Registers a service with the key of this machine. Faults: input/invalid, service/refused, net/*, wallet/*. */
export async function registerService(request: RegistrationRequest): Promise<RegisteredService> {
  refuseEmpty('hosts', request.hosts, 'the address of this machine')
  const { network, edges, registrar, domain, nearest, query } = await openFor(request)
  const kind = { domain, type: typeOf(request.type) }
  const hosts = await hostsFor(request.hosts ?? [], nearest.edge, nearest.answer.client)
  const { check, note } = await checkFor(request, hosts[0]!, kind)
  const isScript = check.startsWith(scriptPrefix)
  const keeps = request.keep || isScript
  // Edges cannot run a script or check a private address. A short lease shows them that this machine does.
  // If edges run the check, a machine that cannot reach its own public address must not remove the service.
  const ownCheck =
    isScript || hosts.every(isPrivateAddress)
      ? localCheck(check, { address: hosts[0]!, port: request.port })
      : undefined
  const leaseMs = Math.min(
    request.leaseMs ?? leaseMsDefault,
    keeps && ownCheck ? heartbeatMs : Number.POSITIVE_INFINITY,
  )
  const works = (leaseMs <= heartbeatMs ? await ownCheck?.() : undefined) ?? true
  const fresh: Offer = {
    ...describedBy(request),
    hosts,
    port: request.port,
    check: isScript ? 'none' : check,
    state: works ? 'passing' : 'critical',
    edge: nearest.answer.edge,
    isTied: false,
  }
  const before = await registrar.stateOf(registrationKey(domain, kind.type, fresh))
  if (before === 'unanswered' && !request.maintenance)
    throw new Fault('net/unreachable', 'no edge says whether the service is in maintenance', {
      meaning: 'Nothing was registered, because that could have ended a maintenance.',
      hint: 'Run the command again.',
    })
  const offer: Offer =
    request.maintenance || before === 'maintenance' ? { ...fresh, state: 'maintenance' } : fresh
  const startedAt = performance.now()
  const record = await registrar.register(kind, offer, leaseMs)
  const seen = await awaitEdges(edges, kind, request.name, offer.state === 'passing', query)
  const entry = seen[0]?.entry
  const tookMs = performance.now() - startedAt
  const readHealth = async () => {
    const anyState = { ...(await query()), state: 'any' }
    const { services } = await readServices(seen[0]?.edge ?? nearest.edge, domain, anyState)
    const isOwn = (one: ServiceEntry): boolean =>
      one.name === offer.name && one.type === kind.type && one.domain === domain && one.port === offer.port
    return services.flatMap(one => (isOwn(one) && one.addresses.join() === hosts.join() && one.health) || [])
  }
  // The default check has just passed on this machine.
  const isNamed = request.check !== undefined && offer.check !== 'none'
  const [health] = isNamed ? await awaitFirstResults(readHealth) : []
  const notes = [note, stateNote(entry?.state), ...addressNotes(hosts, nearest.answer.client)]
  const keeping = { leaseMs, record, check: ownCheck, onFailing: warnOfHealth(request) }
  return {
    kind,
    offer,
    host: entry?.host ?? null,
    address: entry && addressOf(entry, network),
    expiresAt: record.expiresAt,
    confirmedBy: seen.length,
    tookMs,
    ...(health && { health }),
    notes: notes.filter(text => text !== undefined),
    ...(keeps && { keepUntil: signal => keepRegistered(registrar, kind, offer, keeping, signal) }),
  }
}

function stateNote(state: ServiceEntry['state'] | undefined): string | undefined {
  if (state === 'unchecked')
    return 'edges cannot check a private address. With --keep, this machine checks it'
  if (state === 'critical') return 'the service fails its health check, so it is not in DNS answers yet'
  return state === 'maintenance' ? 'it is in maintenance until: inxt service maintenance --end' : undefined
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
  { check, port, keep }: RegistrationRequest,
  host: string,
  { type }: ServiceKind,
): Promise<{ check: string; note?: string }> {
  if (check !== undefined) return { check: checkOf(check) }
  if (!type.endsWith('._tcp')) return { check: 'none' }
  const listens = async () =>
    (await probeServer({ address: host, port }, { protocol: 'tcp' })).state === 'healthy'
  if ((keep && isPrivateAddress(host)) || (await listens())) return { check: 'tcp' }
  const note = `nothing answers at ${host} port ${port}, so edges do not check it; --check tcp makes them`
  return { check: 'none', note }
}
