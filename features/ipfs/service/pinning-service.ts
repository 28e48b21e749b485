// The Pinning Service API of IPFS, by which existing tools publish a site: its one pin is its live version.
// (https://ipfs.github.io/pinning-services-api-spec/)

import * as v from 'valibot'
import type { QueryOf, ResponseOf } from '../../../base/api/route.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { parseJson, recordOf } from '../../../base/schema.ts'
import { formatCid, parseCid } from '../../../content/dag/cid.ts'
import { requireShortRoot } from '../../../content/ipfs/site-root.ts'
import type { Route, Routes } from '../../../edge/dependencies.ts'
import { statusOfFault } from '../../../edge/json-response.ts'
import { requireValid, serve } from '../../../edge/serve-route.ts'
import type { Pin, PinNote } from '../../../registry-contract/signed/pin-note.ts'
import type { Host } from '../../../services/host.ts'
import { ipfsApi } from '../api.ts'
import { checkPinners, type Pinner } from './check-pinner.ts'
import type { FollowedSite } from './followed-site.ts'
import type { Following } from './following.ts'
import type { PinNotes } from './pin-notes.ts'

export interface PinningParts {
  readonly following: Pick<Following, 'find'>
  readonly notes: PinNotes
  /** Sends a new note to the other edges. */
  readonly spread: (name: string, note: PinNote) => Promise<void>
  /** Returns the multiaddresses of this edge. */
  readonly delegates: () => readonly string[]
}

type PinStatus = ResponseOf<typeof ipfsApi.getPin>

/** Gateways need some minutes to find content that a node has just added. */
const patienceIntervals = 5
const originsMax = 6

export function pinningRoutes(host: Host, parts: PinningParts): Routes {
  const { notes } = parts
  const pinners = checkPinners(host, parts.following)

  const statusOf = (site: FollowedSite): PinStatus | undefined => {
    const { at, pin } = notes.get(site.label, site.source) ?? {}
    if (at === undefined || pin === undefined) return undefined
    const root = formatCid(parseCid(pin.cid))
    const failure = site.failureOf(root)
    const isLate = host.date() > at + patienceIntervals * host.settings['ipfs.intervalMs']
    const hasFailed = failure !== undefined && (failure.isLasting || isLate)
    const isLive = site.root === root
    return {
      requestid: `${at}`,
      status: isLive ? 'pinned' : hasFailed ? 'failed' : 'pinning',
      created: new Date(at).toISOString(),
      pin,
      delegates: parts.delegates(),
      info: {
        status_details: isLive ? 'The site is live.' : (failure?.what ?? 'Edges are fetching the site.'),
      },
    }
  }

  const requirePin = (site: FollowedSite, id: string): PinStatus => {
    const status = statusOf(site)
    if (status?.requestid === id) return status
    throw new Fault('content/missing', `${site.label} has no pin with this ID`, {
      hint: 'A site has one pin, which each new one replaces.',
    })
  }

  const publish = async (pinner: Pinner, pin: Pin | undefined): Promise<PinStatus | undefined> => {
    const { site, sign } = pinner
    const name = site.label
    await host.access.confirmRights()
    requireValid(pinner)
    const note = sign({ at: Math.max(host.date(), (notes.get(name, site.source)?.at ?? 0) + 1), pin })
    if (!host.isClockRight() || !notes.add(name, note))
      throw new Fault('net/unreachable', 'The clock of this edge is wrong', { hint: 'Use another edge.' })
    site.refresh(true)
    const status = statusOf(site)
    await Promise.all([notes.saved(), parts.spread(name, note)])
    return status
  }

  const add = async (pinner: Pinner, pin: Pin): Promise<PinStatus> => {
    requireShortRoot(parseCid(pin.cid))
    // Notes are public, so the addresses of the user's node are left out unless edges can fetch from them.
    const origins = pin.origins?.filter(origin => /\/https?(\/|$)/.test(origin)).slice(0, originsMax)
    return (await publish(pinner, { ...pin, origins }))!
  }

  return withStatusesOfApi({
    ...serve(ipfsApi.listPins, pinners, ({ caller, query }) => {
      const matches = filterOf(query)
      const status = statusOf(caller.site)
      const results = status !== undefined && matches(status) ? [status] : []
      return { count: results.length, results }
    }),
    ...serve(ipfsApi.getPin, pinners, ({ caller, params }) => requirePin(caller.site, params.id)),
    ...serve(ipfsApi.addPin, pinners, ({ caller, body }) => add(caller, body)),
    ...serve(ipfsApi.replacePin, pinners, ({ caller, params, body }) => {
      requirePin(caller.site, params.id)
      return add(caller, body)
    }),
    ...serve(ipfsApi.removePin, pinners, async ({ caller, params }) => {
      const { root } = caller.site
      const isLive = requirePin(caller.site, params.id).status === 'pinned'
      await publish(caller, isLive || root === undefined ? undefined : { cid: root })
      return {}
    }),
  })
}

/** Fault input/invalid. */
export function filterOf(query: QueryOf<typeof ipfsApi.listPins>): (status: PinStatus) => boolean {
  const { cid, name, match, meta = '{}' } = query
  const [before, after] = [timeOf('before', query.before), timeOf('after', query.after)]
  const fold = (text: string): string => (match.startsWith('i') ? text.toLowerCase() : text)
  const asked = fold(name ?? '')
  const isNamed = (own: string): boolean => (match.endsWith('partial') ? own.includes(asked) : own === asked)
  const pairs = parseJson(recordOf(v.string(), v.string()), meta, 'input/invalid', 'the parameter meta')
  return ({ pin, status, created }) =>
    query.status.split(',').includes(status) &&
    (cid?.split(',').some(one => parseCid(one).equals(parseCid(pin.cid))) ?? true) &&
    (name === undefined || isNamed(fold(pin.name ?? ''))) &&
    (before === undefined || Date.parse(created) < before) &&
    (after === undefined || Date.parse(created) > after) &&
    Object.entries(pairs).every(([key, value]) => pin.meta?.[key] === value)
}

function timeOf(parameter: string, text: string | undefined): number | undefined {
  const time = text === undefined ? undefined : Date.parse(text)
  if (!Number.isNaN(time)) return time
  throw new Fault('input/invalid', `The parameter ${parameter} is not a time`, {
    hint: 'Use the form 2026-01-31T12:00:00Z.',
  })
}

/** Clients expect 202 for a change, 401 for a wrong token, and errors with `reason` and `details`. */
function withStatusesOfApi(routes: Routes): Routes {
  const adapt = ({ definition, answer }: Route): Route => ({
    definition,
    async answer(request) {
      try {
        return { ...(await answer(request)), status: definition.method === 'GET' ? 200 : 202 }
      } catch (fault) {
        if (!isFault(fault)) throw fault
        const [what, , hint] = fault.responseLines()
        const error = { reason: fault.code.toUpperCase().replace(/\W/g, '_'), details: `${what}. ${hint}` }
        return { status: fault.code === 'access/denied' ? 401 : statusOfFault[fault.code], json: { error } }
      }
    },
  })
  return Object.fromEntries(Object.entries(routes).map(([key, route]) => [key, adapt(route)]))
}
