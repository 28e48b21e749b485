// Passes a visitor's request to the process of a site's functions, in whichever thread has received it.

import { within } from '../../../../base/concurrency/within.ts'
import { Fault, isFault } from '../../../../base/fault.ts'
import { realClock } from '../../../../base/io/clock.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import type { FunctionVersion } from '../../../../edge/dependencies.ts'
import type { OtherEdges } from '../../../../edge/io/origin/forward-to-edge.ts'
import { createOrigin, type OriginClient } from '../../../../edge/io/origin/origin-client.ts'
import { requestIdOf } from '../../../../edge/io/request-id.ts'
import {
  localHostField,
  type Origin,
  type OriginAnswer,
  type OriginFailure,
  type OriginRequest,
} from '../../../../edge/proxy/origin-messages.ts'
import type { OtherEdges as Neighbours } from '../../../../edge/proxy/other-edges.ts'
import { runAtHome } from '../../../../edge/proxy/placement.ts'
import { discard } from '../../../../edge/semantics/body.ts'
import { memoized } from '../../../../edge/semantics/memoized.ts'
import { type Field, fieldValue, withChanges } from '../../../../edge/semantics/message.ts'
import { depthField } from '../../../../edge/sites/link-options.ts'
import type { RouteTable } from '../../../../services/function-files/route-table.ts'
import type { Host } from '../../../../services/host.ts'
import { isStorageFailure, storageFailure } from '../../../stores/api/storage-failure.ts'
import type { Lease } from '../process-supervisor.ts'
import { requestProperties } from '../request-properties.ts'
import { errorField, idField, routeField, visitField } from '../runtime-fields.ts'
import { callField, type SiteCalls, withCallFields } from '../site-calls.ts'
import { visitToken } from '../visit-token.ts'
import type { FunctionProcess } from './function-process.ts'

export interface FunctionUsage {
  readonly site: string
  /** services/usage/api/usage.ts explains the units. */
  readonly unit:
    | 'requests'
    | 'cpu-ms'
    | 'byte-hours'
    | 'errors'
    | 'function-ms'
    | 'distant-store-ms'
    | 'placed'
    | 'moved'
    | 'store-calls'
  readonly amount: number
}

type ClientLease = Lease<{ readonly client: Origin }>

export interface RequestSources extends Pick<Host, 'settings' | 'meter'> {
  readonly find: (
    site: FunctionVersion,
    request: { readonly signal: AbortSignal },
  ) => RouteTable | undefined | Promise<RouteTable | undefined>
  readonly acquire: (site: FunctionVersion, client: string) => ClientLease | Promise<ClientLease>
  /** Reads `ProcessMemory.storeDelays`. */
  readonly storeDelays: () => number
  readonly use: (usage: FunctionUsage) => void
  readonly countryOf?: ((client: string) => string | undefined) | undefined
  readonly elsewhere?: OtherEdges['request']
  /** Returns the way to the home edge of a site. */
  readonly shieldOf?: Neighbours['shieldOf'] | undefined
  readonly visitKey: Uint8Array
  readonly showsErrors?: boolean
  /** Running calls of service bindings, which only the main thread receives. */
  readonly calls?: SiteCalls
}

/** A process ends within this time after its connection has broken. */
const endedMs = 1000
/** Programs written for Cloudflare read the visitor's address from this field. */
const clientField = 'cf-connecting-ip'
const countryField = 'cf-ipcountry'
const anywhere = { isOnlyHere: false }

/** Only this machine can reach an edge that is registered at a loopback address. */
export const isDevnet = (settings: Settings): boolean => settings['edge.address'].startsWith('127.')

export function functionTimeouts(settings: Settings) {
  return {
    connectMs: 1000,
    headMs: settings['functions.answerMs'],
    idleMs: settings['origin.idleMs'],
    keepsConnections: true,
  }
}

export function openProcessClient(origin: FunctionProcess['origin'], settings: Settings): OriginClient {
  return createOrigin({ ...origin, ...functionTimeouts(settings) })
}

interface VisitorFields {
  readonly client: string
  readonly route: string
  readonly country: string | undefined
  readonly address: string
  readonly added: readonly Field[]
}

export class FunctionRequests {
  readonly #sources: RequestSources
  /** A visitor's requests come in bursts, and the same field objects are validated and encoded only once. */
  #lastVisitor: VisitorFields | undefined

  constructor(sources: RequestSources) {
    this.#sources = sources
  }

  /** Another edge would answer with the version that the host names. `isOnlyHere` prevents that. */
  async answer(
    site: FunctionVersion,
    route: string,
    request: OriginRequest,
    { isOnlyHere } = anywhere,
  ): Promise<OriginAnswer> {
    const { meter, find, calls, storeDelays, use, elsewhere, shieldOf, showsErrors = false } = this.#sources
    const { label } = site
    const found = find(site, request)
    const table = found instanceof Promise ? await found : found
    if (table?.problem !== undefined) throw new Fault('function/failed', table.problem)
    const call = calls?.find(label, request.fields)
    const mustStay = isOnlyHere || request.nearEdge !== undefined
    const callFields = call?.fields ?? request.callFields
    const id = request.trace && requestIdOf(request.trace)
    // A call of the caller's own version may be for one that the host no longer names.
    const home =
      table?.isPlaced && !mustStay && !call?.isOwn && (await shieldOf?.(label, '', true, 'function'))
    if (home) {
      const outcome = await runAtHome(
        home,
        { ...site, route, callFields, id, ...this.#nearEdgeOf(request) },
        request,
      )
      if (!('unsent' in outcome)) return outcome
      request = withChanges(request, { body: outcome.unsent })
    }
    if (table?.isPlaced && !site.isPreview) use({ site: label, unit: 'placed', amount: 1 })
    if (request.nearEdge && !site.isPreview) use({ site: label, unit: 'moved', amount: 1 })
    const own = this.#fieldsOf(request, route)
    if (id !== undefined) own.push([idField, id])
    if (request.visit) own.push([visitField, visitToken(this.#sources.visitKey, site, request.visit)])
    const fields = callFields === undefined ? own : withCallFields(own, callFields)
    const delaysBefore = storeDelays()
    const beganAt = realClock.now()
    let isHandedBack = false
    try {
      const answer = await this.send(site, withChanges(request, { fields }))
      use({ site: label, unit: 'function-ms', amount: realClock.now() - beganAt })
      return withoutError(answer, label, showsErrors, storeDelays() !== delaysBefore)
    } catch (error) {
      isHandedBack = request.nearEdge !== undefined && isFault(error, 'function/unavailable')
      // Another edge would take the call of a preview for a visit of the live version.
      const mayMove = !mustStay && !call?.isOwn && isFault(error, 'function/unavailable')
      const other = mayMove && (await elsewhere?.(label, request))
      if (other) return other
      if (isFault(error) && !isHandedBack) {
        meter.count('functions.failed')
        use({ site: label, unit: 'errors', amount: 1 })
      }
      throw error
    } finally {
      if (!isHandedBack) {
        meter.count('functions.requests')
        use({ site: label, unit: 'requests', amount: 1 })
      }
    }
  }

  #nearEdgeOf({ nearEdge, client }: OriginRequest): OriginRequest['nearEdge'] & {} {
    const { settings, countryOf } = this.#sources
    return nearEdge ?? { address: settings['edge.address'], country: countryOf?.(client) }
  }

  #fieldsOf(request: OriginRequest, route: string): Field[] {
    const { fields: sent, client } = request
    const { address, country } = this.#nearEdgeOf(request)
    const localHost = isDevnet(this.#sources.settings) ? fieldValue(sent, localHostField) : undefined
    // Visitors must not set the edge's own fields.
    const isReplaced = localHost === undefined ? isOwnField : isOwnOrHostField
    const fields = sent.filter(field => !isReplaced(field[0]))
    if (localHost !== undefined) fields.push(['Host', localHost], ['X-Forwarded-Host', localHost])
    let last = this.#lastVisitor
    if (
      last?.client !== client ||
      last.route !== route ||
      last.country !== country ||
      last.address !== address
    ) {
      const added: Field[] = country === undefined ? [] : [[countryField, country]]
      added.push([clientField, client], [routeField, requestProperties(route, country, address)])
      last = this.#lastVisitor = { client, route, country, address, added }
    }
    for (const field of last.added) fields.push(field)
    return fields
  }

  /** Sends a request as it is, and does not count it. Faults: function/*. */
  async send(site: FunctionVersion, request: OriginRequest): Promise<OriginAnswer> {
    const { settings, acquire } = this.#sources
    const acquired = acquire(site, request.client)
    const lease = acquired instanceof Promise ? await acquired : acquired
    let outcome: OriginAnswer | OriginFailure
    try {
      outcome = await lease.running.client.request(request)
    } catch (error) {
      lease.release()
      throw error
    }
    if (!('failure' in outcome)) {
      lease.answered()
      if (outcome.whole === undefined) void outcome.ended.then(lease.release)
      else lease.release()
      return outcome
    }
    lease.release()
    if (outcome.failure === 'silent')
      throw new Fault('function/limited', `no response within ${settings['functions.answerMs']} ms`)
    throw (await within(realClock, endedMs, lease.failure())) ?? new Fault('function/failed', outcome.what)
  }
}

const ownFields = new Set([
  clientField,
  countryField,
  routeField,
  localHostField,
  callField,
  depthField,
  visitField,
  idField,
])
const isOwnField = memoized(name => ownFields.has(name.toLowerCase()))
const isOwnOrHostField = memoized(name => isOwnField(name) || /^(x-forwarded-)?host$/i.test(name))

/** Throws Fault function/failed or function/limited for the response of a function that threw an error. */
function withoutError(
  answer: OriginAnswer,
  label: string,
  showsErrors: boolean,
  lackedMemory: boolean,
): OriginAnswer {
  const text = answer.status === 500 ? fieldValue(answer.fields, errorField) : undefined
  if (text === undefined) return answer
  discard(answer.body)
  const isOfStorage = isStorageFailure(text)
  if (showsErrors && !isOfStorage) {
    throw new Fault('function/failed', `the function threw ${decodeURIComponent(text)}`, {
      hint: 'The log shows the line of the code.',
    })
  }
  if (lackedMemory) {
    throw new Fault('function/limited', `a function of ${label} failed while this server was out of memory`, {
      meaning:
        'A database or store could not start, or a large value did not fit. Stored data is not affected.',
      hint: `Try again later. The site's owner can find the error in the log: inxt logs ${label}`,
    })
  }
  if (isOfStorage) {
    throw new Fault('function/limited', `${storageFailure} of ${label}`, {
      meaning: 'Its store, database or bucket does not answer. The function is not at fault.',
      hint: `Try again later. The site's owner can find the cause: inxt doctor ${label}`,
    })
  }
  throw new Fault('function/failed', `a function of ${label} threw an error`, {
    hint: `Its owner can find the error in the log: inxt logs ${label}`,
  })
}
