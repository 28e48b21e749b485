// The HTTP interface of services: GET /v1/services/… for applications, POST /inxt/services for registrations.

import {
  type RegistrationsRequest,
  type RegistrationsResponse,
  registrationsPath,
  type ServicesResponse,
  servicesPath,
} from '../../base/api/services.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { networkOf, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import type { RouteRequest, Routes } from '../../edge/dependencies.ts'
import { collectJson } from '../../edge/semantics/body.ts'
import { decodeRecord, encodeRecord, type SignedRecord } from '../../overlay/records/record.ts'
import type { ClientPrefix } from '../../resolver/selection/client-subnet.ts'
import { isAllowed } from './access-lists.ts'
import { type Catalogue, serviceEntry, uniqueInstances } from './choose-instances.ts'
import type { Changes } from './wait-for-changes.ts'

export interface DiscoveryRoutesOptions {
  readonly suffix: string
  /** Peer id of this edge. */
  readonly edge: string
  readonly catalogue: Catalogue
  readonly changes: Changes
  /** Returns whether the record is new. Faults: publish/refused, name/invalid, bytes/malformed, store/full. */
  readonly accept: (record: SignedRecord, isForwarded: boolean) => boolean
  /** Stores the record in the P-Grid, and returns the number of nodes that have it. */
  readonly store: (record: SignedRecord) => Promise<number>
  /** A steady clock. */
  readonly now: () => number
  readonly after: (delayMs: number, action: () => void) => () => void
}

/** Each record costs the check of two signatures, about 2 ms. Edges send theirs in groups. */
const registrations = { perS: 50, burst: 2000, clientsMax: 8192 }
const bodyBytesMax = 256 * 1024
const recordsMax = 50
/** Below the time limit for responses. */
const waitMsMax = 25_000
const waitingMax = 5000

export function discoveryRoutes(options: DiscoveryRoutesOptions): Routes {
  const limiter = new RateLimiter(registrations)
  const list = async (request: RouteRequest) => ({ status: 200, json: await listServices(options, request) })
  return {
    [`POST ${registrationsPath}`]: {
      bytesMax: bodyBytesMax,
      async answer({ body, client }) {
        const { records, isForwarded = false } = requestOf(await collectJson(body, bodyBytesMax))
        let accepted = 0
        let storedBy: number | undefined
        for (const text of records) {
          if (!limiter.take(networkOf(client, 32), options.now()))
            throw new Fault('net/limited', 'this client sent too many registrations')
          const record = decodeRecord(Buffer.from(text, 'base64url'))
          if (isForwarded ? acceptForwarded(options, record) : options.accept(record, false)) accepted++
          if (!isForwarded) storedBy = Math.min(storedBy ?? 100, await options.store(record))
        }
        const answer: RegistrationsResponse = { accepted, ...(storedBy !== undefined && { storedBy }) }
        return { status: 200, json: answer }
      },
    },
    [`GET ${servicesPath}/<domain>`]: { bytesMax: 0, answer: list },
    [`GET ${servicesPath}/<domain>/<type>`]: { bytesMax: 0, answer: list },
  }
}

/** One record that this edge refuses does not concern the others. */
function acceptForwarded({ accept }: DiscoveryRoutesOptions, record: SignedRecord): boolean {
  try {
    return accept(record, true)
  } catch (error) {
    if (isFault(error)) return false
    throw error
  }
}

function requestOf(json: unknown): RegistrationsRequest {
  const { records, isForwarded } = (json ?? {}) as Partial<RegistrationsRequest>
  if (!Array.isArray(records) || records.length > recordsMax || records.some(one => typeof one !== 'string'))
    throw new Fault('bytes/malformed', `"records" must be a list of at most ${recordsMax} texts`)
  return { records, isForwarded: isForwarded === true }
}

async function listServices(
  options: DiscoveryRoutesOptions,
  { params, query, client, signal }: RouteRequest,
): Promise<ServicesResponse> {
  const { catalogue, changes, suffix } = options
  const domain = domainOf(params['domain']!, suffix)
  const site = domain.slice(domain.lastIndexOf('.') + 1)
  const index = query.get('index')
  if (index !== null && index === `${changes.index(site)}`) await waitForChange(options, site, query, signal)
  const [type, subtype, tag] = [params['type'], query.get('subtype'), query.get('tag')]
  const all = catalogue.entries(site).filter(({ instance }) => isWithin(instance.domain, domain))
  const states = new Map(all.map(({ instance, state }) => [instance, state]))
  const wanted = all.filter(
    ({ instance, state }) =>
      isAllowed(instance.allow, client) &&
      (state === 'passing' || query.get('state') === 'any') &&
      (type === undefined || instance.type === type.toLowerCase()) &&
      (subtype === null || instance.subtypes.includes(subtype)),
  )
  const nearest = catalogue.nearest(
    wanted.map(({ instance }) => instance),
    prefixOf(client),
  )
  const services = uniqueInstances(nearest).map(instance =>
    serviceEntry(instance, states.get(instance)!, suffix),
  )
  return {
    index: changes.index(site),
    edge: options.edge,
    client,
    services: services.filter(({ tags }) => tag === null || tags.includes(tag)),
    ...(query.get('records') === 'all' && {
      records: nearest.map(instance => Buffer.from(encodeRecord(instance.record)).toString('base64url')),
    }),
  }
}

/** `lab.mysite`, also with the suffix. */
function domainOf(text: string, suffix: string): string {
  const name = text.toLowerCase().replace(/\.$/, '')
  return name.endsWith(`.${suffix}`) ? name.slice(0, -1 - suffix.length) : name
}

function isWithin(domain: string, parent: string): boolean {
  return domain === parent || domain.endsWith(`.${parent}`)
}

function prefixOf(address: string): ClientPrefix | undefined {
  const octets = parseIpv4(address) ?? parseIpv6(address)
  return octets && { octets, bits: 8 * octets.length }
}

/** Resolves with the next change, after `?wait=` seconds (at most 25), or when the client left. */
function waitForChange(
  { changes, after }: DiscoveryRoutesOptions,
  site: string,
  query: URLSearchParams,
  signal: AbortSignal,
): Promise<void> {
  const seconds = Number(query.get('wait') ?? waitMsMax / 1000)
  if (!(seconds >= 0)) throw new Fault('input/invalid', '"wait" must be a number of seconds')
  if (changes.waiting >= waitingMax) throw new Fault('net/limited', 'too many clients wait for changes')
  return new Promise(resolve => {
    const end = (): void => {
      cancelChange()
      cancelTime()
      signal.removeEventListener('abort', end)
      resolve()
    }
    const cancelChange = changes.next(site, end)
    const cancelTime = after(Math.min(waitMsMax, 1000 * seconds), end)
    signal.addEventListener('abort', end)
  })
}
