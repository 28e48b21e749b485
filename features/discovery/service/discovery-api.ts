// The HTTP interface of services: GET /v1/services/… for applications, POST /inxt/services for registrations.

import { Fault, unlessFault } from '../../../base/fault.ts'
import { networkOf, parseIpv4, parseIpv6 } from '../../../base/ip-address.ts'
import { RateLimiter } from '../../../base/limits/rate-limiter.ts'
import { isWithinDomain } from '../../../base/text/within-domain.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import type { CheckedRequest } from '../../../edge/serve-route.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import { isAllowed } from '../../../resolver/authoritative/access-lists.ts'
import type { ClientPrefix } from '../../../resolver/selection/client-subnet.ts'
import { discoveryApi, type ServicesResponse } from '../api.ts'
import { type Catalogue, serviceEntry, uniqueInstances } from './choose-instances.ts'
import { domainBelow, siteOf } from './instance.ts'
import { parseRecordText, recordText } from './record-text.ts'
import type { Changes } from './wait-for-changes.ts'

export interface DiscoveryRoutesOptions {
  readonly suffix: string
  /** Peer id of this edge. */
  readonly edge: string
  readonly catalogue: Catalogue
  readonly changes: Changes
  /** Returns whether the record is new. Faults: service/refused, name/invalid, bytes/malformed, store/full. */
  readonly accept: (record: SignedRecord, isForwarded: boolean) => boolean
  /** Stores the record in the P-Grid, and returns the number of nodes that have it. */
  readonly store: (record: SignedRecord) => Promise<number>
  /** Resolves when this edge knows the present rights. Fault net/unreachable. */
  readonly caughtUp?: () => Promise<void>
  /** Resolves when the private ones of these accepted records are on the disk. */
  readonly save?: (records: readonly SignedRecord[]) => Promise<void>
  /** Fault net/unreachable while the private registrations are damaged. */
  readonly requireIntact?: () => void
  /** Whether a record proves that its sender may list all services of a site. */
  readonly isReader?: (site: string, record: SignedRecord) => boolean
  /** Returns the time of a monotonic clock in ms. */
  readonly now: () => number
  readonly after: (delayMs: number, action: () => void) => () => void
}

/** Rate limit for records, which cost two signature checks (about 2 ms) each. Edges send theirs in batches. */
const registrations = { perS: 50, burst: 2000, clientsMax: 8192 }
/** A long poll must end before the timeout of the HTTP server. */
const waitMsMax = 25_000
const waitingMax = 5000

export function discoveryRoutes(options: DiscoveryRoutesOptions): Routes {
  const limiter = new RateLimiter(registrations)
  const list = (request: CheckedRequest<typeof discoveryApi.services>, type: string | undefined) => {
    if (request.query.reader !== undefined && !limiter.take(networkOf(request.client, 32), options.now()))
      throw new Fault('net/limited', 'this client sent too many signed requests')
    options.requireIntact?.()
    return listServices(options, request, type)
  }
  return {
    ...serve(discoveryApi.register, async ({ body: { records, isForwarded }, client }) => {
      if (!isForwarded) await options.caughtUp?.()
      const parsed: SignedRecord[] = []
      let accepted = 0
      let storedBy: number | undefined
      for (const text of records) {
        if (!limiter.take(networkOf(client, 32), options.now()))
          throw new Fault('net/limited', 'this client sent too many registrations')
        const record = parseRecordText(text)
        parsed.push(record)
        if (isForwarded ? acceptForwarded(options, record) : options.accept(record, false)) accepted++
        if (!isForwarded) storedBy = Math.min(storedBy ?? 100, await options.store(record))
      }
      if (!isForwarded) await options.save?.(parsed)
      return { accepted, ...(storedBy !== undefined && { storedBy }) }
    }),
    ...serve(discoveryApi.services, request => list(request, undefined)),
    ...serve(discoveryApi.servicesOfType, request => list(request, request.params.type)),
  }
}

/** One record that this edge refuses does not concern the others. */
function acceptForwarded({ accept }: DiscoveryRoutesOptions, record: SignedRecord): boolean {
  return unlessFault(() => accept(record, true)) ?? false
}

async function listServices(
  options: DiscoveryRoutesOptions,
  { params, query, client, signal }: CheckedRequest<typeof discoveryApi.services>,
  type: string | undefined,
): Promise<ServicesResponse> {
  const { catalogue, changes, suffix } = options
  const domain = domainBelow(params.domain, suffix)
  const site = siteOf(domain)
  const { index, wait, subtype, tag } = query
  if (index === `${changes.index(site)}`) await waitForChange(options, site, wait, signal)
  const reader = query.reader && parseRecordText(query.reader)
  if (reader) await options.caughtUp?.()
  const seesAll = reader && options.isReader?.(site, reader)
  const all = catalogue.entries(site).filter(({ instance }) => isWithinDomain(instance.domain, domain))
  const states = new Map(all.map(({ instance, state }) => [instance, state]))
  const wanted = all.filter(
    ({ instance, state }) =>
      (seesAll || isAllowed(instance.allow, client)) &&
      (state === 'passing' || state === 'unchecked' || query.state === 'any') &&
      (type === undefined || instance.type === type.toLowerCase()) &&
      (subtype === undefined || instance.subtypes.includes(subtype)),
  )
  const nearest = catalogue.nearest(
    wanted.map(({ instance }) => instance),
    prefixOf(client),
  )
  const services = uniqueInstances(nearest).map(instance => {
    const health = catalogue.healthOf(instance)
    return { ...serviceEntry(instance, states.get(instance)!, suffix), ...(health && { health }) }
  })
  return {
    index: changes.index(site),
    edge: options.edge,
    client,
    keepsPrivate: true,
    services: services.filter(({ tags }) => tag === undefined || tags.includes(tag)),
    ...(query.records === 'all' && {
      records: nearest.map(instance => recordText(instance.record)),
    }),
  }
}

function prefixOf(address: string): ClientPrefix | undefined {
  const octets = parseIpv4(address) ?? parseIpv6(address)
  return octets && { octets, bits: 8 * octets.length }
}

/** Resolves with the next change, after `?wait=` seconds (at most 25), or when the client left. */
function waitForChange(
  { changes, after }: DiscoveryRoutesOptions,
  site: string,
  waitS: number | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (changes.waiting >= waitingMax)
    throw new Fault('net/limited', 'too many clients are waiting for changes')
  return new Promise(resolve => {
    const end = (): void => {
      cancelChange()
      cancelTime()
      signal.removeEventListener('abort', end)
      resolve()
    }
    const cancelChange = changes.next(site, end)
    const cancelTime = after(Math.min(waitMsMax, 1000 * (waitS ?? Infinity)), end)
    signal.addEventListener('abort', end)
  })
}
