// Forwards requests to the HTTP origins that sites name in their rules, through a cache for each site.
//
// Publishers choose origins, so two sites that name the same origin share nothing: no connections, no cached responses,
// no back-off. Cached responses belong to the URL at the origin, not to the version of the site, so publishing again
// keeps them. The least recently used sites are dropped first.

import { LRUCache } from 'lru-cache'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import { joinSteps } from '../../base/pipeline.ts'
import type { Store } from '../cache/response-store.ts'
import { type ForwardOptions, forwardToOrigin, originFailed } from '../pipeline/forward-to-origin.ts'
import { type CacheOptions, proxyCache } from '../pipeline/proxy-cache.ts'
import { type RequestContext, required } from '../request-context.ts'
import { memoized } from '../semantics/memoized.ts'
import { type Answer, type Field, type IngressResponse, isNamed } from '../semantics/message.ts'
import type { OriginTarget } from '../sites/redirects.ts'
import type { Origin } from './origin-messages.ts'
import { forwardPublicly } from './public-urls.ts'
import { siteSlots, withSlots } from './request-slots.ts'

export interface OriginPullOptions
  extends Omit<CacheOptions & ForwardOptions, 'origin' | 'store' | 'arriving'> {
  readonly storeOf: (site: string) => Store
  /** Returns a key that changes with the owner of a name, so that the next owner gets no cached response. */
  readonly tenureOf?: ((label: string) => string) | undefined
  /** Memory for arriving bodies of all sites together. */
  readonly arrivingBytesMax: number
  /** Concurrent requests of one site; long responses are counted apart. */
  readonly requestsPerSiteMax: number
  /** Called when a request is refused because its site has too many. */
  readonly onFull: (site: string) => void
  /** Why this edge does not contact an origin, as the end of "the site is to come from …:"; undefined if it does. */
  readonly refuses: (origin: string) => string | undefined
  readonly open: (origin: string) => Origin
}

/** The response of a site's origin. Rejects only with the reason of the request's signal. */
export type OriginPull = (context: RequestContext, target: OriginTarget) => Answer

/**
 * Only sites with a name have origins: content under a CID never changes, and anybody can create any number of CIDs.
 * Without `pull` no site has one.
 */
export function pullByName(pull: OriginPull | undefined, isByHash: (host: string) => boolean): OriginPull {
  return (context, target) => {
    if (pull === undefined) return notForwarded('this edge contacts no origin servers')
    if (isByHash(required(context, 'authority').host))
      return notForwarded('the site was requested by its CID')
    return pull(context, target)
  }
}

function notForwarded(what: string): IngressResponse {
  return originFailed({ failure: 'refused', what })
}

type OriginChain = (context: RequestContext) => Answer

const sitesMax = 1000
/** More than one version may name, so that two versions can be served at once. */
const originsPerSiteMax = 16
/** Streams cost a connection and little else. */
const streamsPerRequest = 4

export function createOriginPull(options: OriginPullOptions): OriginPull {
  const sites = new LRUCache<string, (origin: string) => OriginChain>({ max: sitesMax })
  const arriving = new FairShare(options.arrivingBytesMax)
  return (context, target) => {
    const { origin } = target
    const { label } = required(context, 'site')
    const why = options.refuses(origin)
    if (why !== undefined) return notForwarded(why)
    const tenure = options.tenureOf?.(label) ?? label
    let site = sites.get(tenure)
    if (site === undefined)
      sites.set(tenure, (site = originsOf(label, options.storeOf(tenure), options, arriving)))
    return andThen(forwardPublicly(context, target, site(origin)), withoutEdgeFields)
  }
}

function originsOf(
  label: string,
  store: Store,
  options: OriginPullOptions,
  share: FairShare,
): (origin: string) => OriginChain {
  const { requestsPerSiteMax: requestsMax, after, onFull } = options
  const limits = { requestsMax, streamsMax: streamsPerRequest * requestsMax }
  const acquire = siteSlots(limits, () => onFull(label))
  const full = {
    after,
    what: `at most ${requestsMax} requests of a site can be in progress, shared among its clients`,
  }
  const chains = new LRUCache<string, OriginChain>({ max: originsPerSiteMax })
  return name => {
    const before = chains.get(name)
    if (before !== undefined) return before
    const all = {
      ...options,
      store,
      arriving: share.shareOf(label),
      origin: withSlots(options.open(name), acquire, full),
    }
    const handler = joinSteps([proxyCache(all)], forwardToOrigin(all))
    chains.set(name, handler)
    return handler
  }
}

/** Fields that only the edge may set, or that describe the origin's host and ports. */
const isOfEdge = memoized(name => /^(alt-svc|x-inxt-.*|x-ipfs-.*)$/i.test(name))

/** A cookie with Domain would reach other sites of the suffix; without it, it belongs to this host. */
export function withoutEdgeFields(response: IngressResponse): IngressResponse {
  const fields: Field[] = []
  for (const field of response.fields) {
    if (isNamed(field[0], 'set-cookie'))
      fields.push([field[0], field[1].replace(/;\s*domain\s*=[^;]*/gi, '')])
    else if (!isOfEdge(field[0])) fields.push(field)
  }
  return { ...response, fields, isRelayed: true }
}
