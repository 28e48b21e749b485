// Forwards requests to the HTTP origins that sites name in their rules, through a cache for each site.
//
//   cache rule ─ [site-origins.ts: cache, shield, origin] ─ public URLs ─ `_headers` ─ compression
//
// Publishers choose origins, so two sites that name the same origin share nothing: no connections, no cached responses,
// no back-off. Cached responses belong to the URL at the origin, not to the version of the site, so publishing again
// keeps them. The least recently used sites are dropped first.

import { LRUCache } from 'lru-cache'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { noticeReader } from '../cache/page-notices.ts'
import { purgeMatcher } from '../cache/purge.ts'
import { originFailed } from '../pipeline/forward-to-origin.ts'
import { type RequestContext, requestedAddress, required } from '../request-context.ts'
import { detachedString } from '../semantics/detached-string.ts'
import { type Answer, type IngressResponse, isNamed, withChanges } from '../semantics/message.ts'
import { withClientTag, withOriginTags } from '../sites/coded-tags.ts'
import { isHarmlessToCompress } from '../sites/harmless-compression.ts'
import type { OriginTarget } from '../sites/redirects.ts'
import { applyCacheRule, type OriginChanges } from './apply-cache-rule.ts'
import { withoutEdgeFields } from './edge-fields.ts'
import { OriginCompression } from './origin-compression.ts'
import type { PurgeKnowledge } from './other-edges.ts'
import { forwardPublicly } from './public-urls.ts'
import { answerAsShield } from './shield.ts'
import { packed } from './shield-coding.ts'
import { SiteOrigins, type SiteOriginsOptions } from './site-origins.ts'

export interface OriginPullOptions extends SiteOriginsOptions {
  /** Returns a key that changes with the owner of a name, so that the next owner gets no cached response. */
  readonly tenureOf?: ((label: string) => string) | undefined
}

/** The response of a site's origin. Rejects only with the reason of the request's signal. */
export type OriginPull = (context: RequestContext, target: OriginTarget) => Answer

interface PullHosts {
  readonly isByHash: (host: string) => boolean
  readonly suffixes: readonly string[]
  /** Answers in place of `pull` for sites that have a `_proxy.json`. */
  readonly atEdge?: ((context: RequestContext) => Answer) | undefined
}

/**
 * Only sites with a name have origins: content under a CID never changes, and anybody can create any number of CIDs.
 * Without `pull` no site has one.
 */
export function pullByName(
  pull: OriginPull | undefined,
  { isByHash, suffixes, atEdge }: PullHosts,
): OriginPull {
  return (context, target) => {
    if (pull === undefined) return notForwarded('this edge does not contact origin servers')
    const { host } = required(context, 'authority')
    if (isByHash(host)) return notForwarded('the site was requested by its CID')
    if (atEdge !== undefined && context.rules?.proxy !== undefined) return atEdge(context)
    if (context.request.fromEdge) return answerAsShield(context, () => pull(context, target))
    return andThen(pull(context, target), response => withoutEdgeFields(response, host, suffixes))
  }
}

function notForwarded(what: string): IngressResponse {
  return originFailed({ failure: 'refused', what })
}

const sitesMax = 1000
/** Maximum age of responses on a partitioned edge. It may be the last edge left, so it still shields the origin. */
const cutOffAgeS = 10

export function createOriginPull(options: OriginPullOptions): OriginPull {
  const { state, otherEdges, meter, tenureOf = label => label } = options
  const sites = new LRUCache<string, SiteOrigins>({ max: sitesMax })
  const compression = new OriginCompression(state, meter)
  const packing = new OriginCompression(state, meter, 'packings')
  otherEdges?.onPurge?.((label, purge) => {
    state.storeOf(tenureOf(label)).purge(purgeMatcher(purge))
    meter.count('cache.purges')
  })
  const readNotice = noticeReader(options.now)
  otherEdges?.onNotice?.((label, notice) => readNotice(state.of(tenureOf(label), ''), notice))
  const originsOf = (name: string): SiteOrigins => {
    const known = sites.get(tenureOf(name))
    if (known !== undefined) return known
    const label = detachedString(name)
    const tenure = tenureOf(label)
    const site = new SiteOrigins(label, tenure, options)
    sites.set(tenure, site)
    return site
  }
  const forward = (context: RequestContext, target: OriginTarget, knowsPurges: PurgeKnowledge): Answer => {
    const { request } = context
    const { origin, paths } = target
    const settings = required(context, 'rules').proxy?.origins.get(origin)
    const chain = originsOf(required(context, 'site').label).chainFor(origin, settings)
    const changes = changesFor(context, target, knowsPurges)
    if (request.fromEdge) {
      // For a relayed request, the other edge has decided that no stored response may answer.
      const proxied = request.fromEdge.isForRelay
        ? { ...changes.proxied, bypassesCache: true }
        : changes.proxied
      const answer = chain({ ...context, request: withChanges(request, { ...changes, proxied }) })
      return settings?.compress === false ? answer : andThen(answer, got => packed(request, got, packing))
    }
    if (target.keepsUrls) return chain({ ...context, request: withChanges(request, changes) })
    if (settings === undefined) return forwardPublicly(context, target, chain, changes)
    const { otherNames, applyHeaders, compress } = settings
    // Compression reads bytes, and ranges are never compressed.
    const needsBytes = compress !== false && !request.fields.some(([name]) => isNamed(name, 'range'))
    const sent = needsBytes ? { ...changes, acceptsFiles: false } : changes
    return andThen(forwardPublicly(context, { origin, paths, otherNames }, chain, sent), received => {
      if (received.source === undefined) return received
      const response = applyHeaders ? withSiteHeaders(context, received) : received
      const compresses = needsBytes && (compress ?? isHarmlessToCompress(request, response))
      return compresses ? compression.apply(request, response) : response
    })
  }
  const pull: OriginPull = (context, target) => {
    const why = options.refuses(target.origin)
    if (why !== undefined) return notForwarded(why)
    const knows = otherEdges?.knowsPurges() ?? true
    return knows instanceof Promise
      ? knows.then(known => forward(context, target, known))
      : forward(context, target, knows)
  }
  return (context, target) => {
    const request = withOriginTags(context.request)
    if (request === context.request) return pull(context, target)
    return andThen(pull({ ...context, request }, target), response =>
      withClientTag(context.request, response),
    )
  }
}

/** While a purge may have been missed, the origin has to confirm every stored response. */
function changesFor(
  context: RequestContext,
  { path, alias }: OriginTarget,
  knowsPurges: PurgeKnowledge,
): OriginChanges {
  const { method, fields, addedFields, check, fromEdge, trace } = context.request
  const { text: publicTarget, segments } = required(context, 'target')
  const plain = { target: path, fields, proxied: { publicTarget, alias } }
  if (method !== 'GET' && method !== 'HEAD')
    return { ...plain, proxied: { publicTarget, alias, bypassesCache: !!addedFields?.length } }
  if (addedFields?.length || check !== undefined)
    return { ...plain, proxied: { publicTarget, alias, bypassesCache: true } }
  const rule = context.rules?.proxy?.cacheRuleFor(segments)
  const changes: OriginChanges =
    rule === undefined ? plain : applyCacheRule(rule, plain, fromEdge !== undefined)
  if (trace && changes.proxied.forStrangers?.lifetimeS) trace.missedRuleLifetime = true
  if (knowsPurges === true) return changes
  // The first of two equal directives counts.
  const control = knowsPurges === false ? 'no-cache' : `max-age=${cutOffAgeS}`
  return { ...changes, fields: [['Cache-Control', control], ...changes.fields] }
}

/** Content-Encoding in `_headers` describes published files. */
function withSiteHeaders(context: RequestContext, response: IngressResponse): IngressResponse {
  const changes = required(context, 'rules').headers.find(requestedAddress(context))
  if (changes === undefined) return response
  const isCoding = (name: string): boolean => isNamed(name, 'content-encoding')
  const kept = response.fields.filter(([name]) => isCoding(name) || !changes.without.has(name.toLowerCase()))
  return { ...response, fields: [...kept, ...changes.set.filter(([name]) => !isCoding(name))] }
}
