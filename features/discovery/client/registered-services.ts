// Lists the services below a site, and changes their registrations with the key of this machine.

import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import type { SignedRequest } from '../../../client/operations/signed-request.ts'
import { decodeRegistration, parseRegistrationKey } from '../../../overlay/records/dns-sd-registration.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import type { ServiceEntry } from '../api.ts'
import { domainBelow } from '../service/instance.ts'
import { nearestEdge, type ServicesQuery } from './edge-requests.ts'
import { openServiceKey } from './owner-permission.ts'
import { Registrar, readerQuery, recordsIn } from './registrar.ts'

export interface ServicesRequest {
  readonly network: Network
  /** A site, or a name below it such as `lab.mysite`. */
  readonly under: string
  /** Service type to filter by, such as `http` or `_http._tcp`. */
  readonly type?: string | undefined
}

export interface ServiceRequest extends SignedRequest, ServicesRequest {
  readonly name: string
  /** IP address that selects one registration. */
  readonly host?: string | undefined
}

/** `http` and `_http._tcp` are the same. */
export function typeOf(text: string): string {
  return /^[a-z0-9-]+$/i.test(text) ? `_${text.toLowerCase()}._tcp` : text.toLowerCase()
}

export async function everyService({ suffix }: Network, domain: string): Promise<ServicesQuery> {
  return { state: 'any', ...(await readerQuery(suffix, domain)) }
}

/** Lists services in every state. Private ones need an admitted key of this machine. Fault net/unreachable. */
export async function listServices({ network, under, type }: ServicesRequest): Promise<ServiceEntry[]> {
  const domain = domainBelow(under, network.suffix)
  const { answer } = await nearestEdge(network.edges, domain, await everyService(network, domain))
  return answer.services.filter(service => type === undefined || service.type === typeOf(type))
}

/**
 * Without `host`, it removes this machine's registrations, or those of the only other machine with that name. Faults:
 * input/invalid, service/refused, net/*, wallet/*.
 */
export async function removeService(
  request: ServiceRequest,
): Promise<{ readonly domain: string; readonly removed: number }> {
  const { name, host } = request
  const { registrar, domain } = await openRegistrar(request)
  let named = await recordsNamed(request, domain)
  // A machine sees private services only once its key is admitted, and admitting registers a free name.
  if (named.length === 0 && host !== undefined) {
    await registrar.admit(domain)
    named = await recordsNamed(request, domain)
  }
  const own = named.filter(record => registrar.isOwn(record))
  const records = own.length > 0 && host === undefined ? own : named
  if (records.length === 0) throw noService(`there is no service ${JSON.stringify(name)}`, domain)
  if (host === undefined && new Set(records.map(({ publisher }) => publisher)).size > 1)
    throw noService(`several machines have the service ${JSON.stringify(name)}: name one with --host`, domain)
  for (const record of records)
    await (own.includes(record) ? registrar.withdraw(record) : registrar.remove(record))
  return { domain, removed: records.length }
}

/** A change reaches the other edges within about this time. Until then, a renewal can read the old state. */
const spreadMs = 1000
const attemptsMax = 10

/** Takes a service of this machine out of answers, or puts it back. Faults as `removeService`. */
export async function setServiceState(
  request: ServiceRequest & { readonly state: 'maintenance' | 'passing' },
): Promise<{ readonly domain: string }> {
  const { name, state } = request
  const { registrar, domain } = await openRegistrar(request)
  const isUnchanged = ({ key, value }: SignedRecord): boolean =>
    (decodeRegistration(value, key).state === 'maintenance') !== (state === 'maintenance')
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const readAt = Date.now()
    const records = (await recordsNamed(request, domain)).filter(record => registrar.isOwn(record))
    if (records.length === 0)
      throw noService(`this machine has registered no service ${JSON.stringify(name)}`, domain)
    const pending = attempt === 0 ? records : records.filter(isUnchanged)
    if (pending.length === 0) {
      // A renewal with the old state may still be on its way. These records have a higher sequence.
      for (const record of records) await registrar.rewrite(record, readAt)
      return { domain }
    }
    for (const record of pending) await registrar.rewrite(record, readAt, { state })
    await delay(spreadMs)
  }
  throw new Fault('net/unreachable', `an edge still reports the old state of ${JSON.stringify(name)}`, {
    meaning: 'The change was sent, but a renewal has undone it, or it has not reached all edges.',
    hint: `Check \`inxt service list ${domain}\`, and run the command again.`,
  })
}

/** Returns the registrar of this machine, which asks the nearest edge first. Fault net/unreachable. */
export async function openRegistrar(request: SignedRequest & Pick<ServicesRequest, 'under'>) {
  const { suffix, edges: all } = request.network
  const domain = domainBelow(request.under, suffix)
  const nearest = await nearestEdge(all, domain)
  const edges = [nearest.edge, ...all.filter(edge => edge !== nearest.edge)]
  return {
    domain,
    nearest,
    edges,
    registrar: new Registrar(await openServiceKey(suffix), suffix, edges, request),
  }
}

/** Returns the registrations with that name, of all machines. */
async function recordsNamed(
  { network, name, type, host }: ServiceRequest,
  domain: string,
): Promise<SignedRecord[]> {
  const query = { ...(await everyService(network, domain)), records: 'all' }
  return recordsIn((await nearestEdge(network.edges, domain, query)).answer).filter(({ key, value }) => {
    const kind = parseRegistrationKey(key)
    if (kind?.domain !== domain || (type !== undefined && kind.type !== typeOf(type))) return false
    const registration = decodeRegistration(value, key)
    return registration.name === name && (host === undefined || registration.hosts.includes(host))
  })
}

function noService(what: string, domain: string): Fault {
  return new Fault('input/invalid', `${what} below ${domain}`, {
    hint: `See all of them: inxt service list ${domain}`,
  })
}
