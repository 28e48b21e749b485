// The origins of one site, each with the steps that a request takes to it:
//
//   proxyCache ─ throughShield ─ overrideLifetime ─ forwardToOrigin ─ slots ─ failover ─ one server
//
// They are put together once for each origin and its settings, and last over the versions of the site.

import { LRUCache } from 'lru-cache'
import type { Share } from '../../base/limits/fair-share.ts'
import { joinSteps } from '../../base/pipeline.ts'
import { RequestCoalescer } from '../cache/request-coalescing.ts'
import type { Store } from '../cache/response-store.ts'
import { type ForwardOptions, forwardToOrigin } from '../pipeline/forward-to-origin.ts'
import { type CacheOptions, proxyCache } from '../pipeline/proxy-cache.ts'
import type { RequestContext } from '../request-context.ts'
import type { Answer } from '../semantics/message.ts'
import type { OriginSettings } from '../sites/proxy-settings.ts'
import { applicationIn } from '../sites/redirects.ts'
import { overrideLifetime } from './apply-cache-rule.ts'
import { OriginFailover } from './origin-failover.ts'
import type { Origin } from './origin-messages.ts'
import { openServer, type ServerSources } from './origin-server.ts'
import type { OtherEdges } from './other-edges.ts'
import { type AcquireSlot, bothSlots, queueSlots, siteSlots, withSlots } from './request-slots.ts'
import { throughShield } from './shield.ts'

export interface SiteOriginsOptions
  extends Omit<CacheOptions & ForwardOptions, 'origin' | 'store' | 'arriving'>,
    ServerSources {
  /** Further requests to one origin wait. */
  readonly connectionsMax: number
  /** Further requests of one site are refused. Streams are counted apart. */
  readonly requestsPerSiteMax: number
  readonly streamsPerSiteMax: number
  /** Called when a request is refused because its site has too many. */
  readonly onFull: (site: string) => void
  /** A single server has none. */
  readonly otherEdges?: OtherEdges | undefined
}

interface Chain {
  readonly run: (context: RequestContext) => Answer
  readonly coalescer: RequestCoalescer
}

/** More than one version may name, so that two versions can be served at once. */
const originsMax = 16

export class SiteOrigins {
  readonly #label: string
  readonly #cache: Pick<CacheOptions, 'store' | 'arriving'>
  readonly #options: SiteOriginsOptions
  readonly #slots: AcquireSlot
  /** A purge would not reach the responses that a forgotten chain still receives. */
  readonly #chains = new LRUCache<string, Chain>({
    max: originsMax,
    dispose: ({ coalescer }) => coalescer.outdateAll(),
  })

  constructor(label: string, cache: { store: Store; arriving: Share }, options: SiteOriginsOptions) {
    this.#label = label
    this.#cache = cache
    this.#options = options
    const limits = { requestsMax: options.requestsPerSiteMax, streamsMax: options.streamsPerSiteMax }
    this.#slots = siteSlots(limits, () => options.onFull(label))
  }

  /** An origin that `_proxy.json` does not list has no settings. */
  chainFor(url: string, settings: OriginSettings | undefined): Chain['run'] {
    const id = settings?.id ?? url
    let chain = this.#chains.get(id)
    if (chain === undefined) this.#chains.set(id, (chain = this.#join(url, settings)))
    return chain.run
  }

  /** No response in progress is stored. */
  outdateAll(): void {
    for (const { coalescer } of this.#chains.values()) coalescer.outdateAll()
  }

  #join(url: string, settings: OriginSettings | undefined): Chain {
    const { after, name, otherEdges, connectionsMax, requestsPerSiteMax } = this.#options
    const origin = withSlots(this.#open(url, settings), bothSlots(this.#slots, queueSlots(connectionsMax)), {
      after,
      what: 'too many requests of the site are in progress',
      crowdedAt: Math.ceil(requestsPerSiteMax / 2),
    })
    // An application has no host name of its own.
    const passesHost = settings ? settings.host === 'visitor' : applicationIn(url) !== undefined
    const options = { ...this.#options, ...this.#cache, origin, passesHost }
    const coalescer = new RequestCoalescer(options)
    const steps = [proxyCache(options, coalescer)]
    const shield = settings?.shield
    if (shield && otherEdges)
      steps.push(throughShield(() => otherEdges.shieldOf(this.#label, url, shield), name))
    steps.push(overrideLifetime())
    return { run: joinSteps<RequestContext, Answer>(steps, forwardToOrigin(options)), coalescer }
  }

  #open(url: string, settings: OriginSettings | undefined): Origin {
    if (settings === undefined) return this.#options.open(url, this.#label)
    const servers = [url, ...settings.fallbacks].map(one =>
      openServer(one, settings, this.#label, this.#options),
    )
    return servers.length === 1 ? servers[0]! : new OriginFailover(servers, settings, this.#options)
  }
}
