// The origins of one site, each with the steps that a request takes to it:
//
//   proxyCache ─ throughShield ─ overrideLifetime ─ forwardToOrigin ─ buffering ─ restart wait ─ slots ─ failover
//   ─ one server
//
// They are put together once for each origin and its settings, and last over the versions of the site.

import { LRUCache } from 'lru-cache'
import { joinSteps } from '../../base/pipeline.ts'
import { type ForwardOptions, forwardToOrigin } from '../pipeline/forward-to-origin.ts'
import { type CacheOptions, proxyCache } from '../pipeline/proxy-cache.ts'
import type { RequestContext } from '../request-context.ts'
import type { Answer } from '../semantics/message.ts'
import type { OriginSettings } from '../sites/proxy-settings.ts'
import { applicationIn, tunnelIn } from '../sites/redirects.ts'
import { overrideLifetime } from './apply-cache-rule.ts'
import { bypassCacheIfClosed } from './closed-origin.ts'
import { type BufferingOptions, withBuffering } from './origin-buffering.ts'
import { OriginFailover } from './origin-failover.ts'
import type { Origin } from './origin-messages.ts'
import { openServer, type ServerSources } from './origin-server.ts'
import type { OriginState } from './origin-state.ts'
import type { OtherEdges, ShieldUse } from './other-edges.ts'
import { type SlotOptions, withSlots } from './request-slots.ts'
import { withRestartWait } from './restart-wait.ts'
import { ServerState } from './server-states.ts'
import { borrowCopies, throughShield } from './shield.ts'
import {
  type AcquireSlot,
  bothSlots,
  connectionSlots,
  type SiteLimits,
  siteSlots,
  waitingRequests,
} from './site-slots.ts'

export interface SiteOriginsOptions
  extends Omit<
      CacheOptions & ForwardOptions & BufferingOptions,
      'origin' | keyof ReturnType<OriginState['of']>
    >,
    SiteLimits,
    Pick<SlotOptions, 'headMs' | 'threadIdleMs'>,
    ServerSources {
  readonly state: OriginState
  /** Further requests to one origin wait. */
  readonly connectionsMax: number
  /** Called when a request is refused because its site has too many. */
  readonly onFull: (site: string) => void
  /** Undefined on a single server. */
  readonly otherEdges?: OtherEdges | undefined
}

type Chain = (context: RequestContext) => Answer

/** More than one version may name, so that two versions can be served at once. */
const originsMax = 16

export class SiteOrigins {
  readonly #label: string
  readonly #tenure: string
  readonly #options: SiteOriginsOptions
  readonly #slots: AcquireSlot
  readonly #waiting: SlotOptions['waiting'] & {}
  readonly #chains = new LRUCache<string, Chain>({ max: originsMax })

  constructor(label: string, tenure: string, options: SiteOriginsOptions) {
    this.#label = label
    this.#tenure = tenure
    this.#options = options
    const { counts } = options.state
    const site = { counts, scope: counts.keyOf(tenure), after: options.after }
    this.#slots = siteSlots(site, options)
    this.#waiting =
      options.waitingPerSiteMax === 0 ? 'none' : waitingRequests(site, options.waitingPerSiteMax)
  }

  /** An origin that `_proxy.json` does not list has no settings. */
  chainFor(url: string, settings: OriginSettings | undefined): Chain {
    const id = settings?.id ?? url
    let chain = this.#chains.get(id)
    if (chain === undefined) this.#chains.set(id, (chain = this.#join(url, settings)))
    return chain
  }

  #join(url: string, settings: OriginSettings | undefined): Chain {
    const { now, after, headMs, name, otherEdges, connectionsMax, requestsPerSiteMax } = this.#options
    const shared = this.#options.state.of(this.#tenure, settings?.id ?? url)
    const acquire =
      connectionsMax < requestsPerSiteMax
        ? bothSlots(this.#slots, connectionSlots({ ...shared, after }, connectionsMax))
        : this.#slots
    const opened = this.#open(url, settings)
    const { health } = shared
    const any =
      opened.length === 1 ? opened[0]! : new OriginFailover(opened, settings!, { ...this.#options, health })
    const limited = withSlots(any, acquire, {
      ...shared,
      now,
      after,
      headMs,
      threadIdleMs: this.#options.threadIdleMs,
      concurrency: settings?.concurrency,
      waiting: this.#waiting,
      onFull: () => this.#options.onFull(this.#label),
      crowdedAt: Math.ceil(requestsPerSiteMax / 2),
    })
    const waitMs = 1000 * (settings?.restartWait ?? 0)
    const patient = withRestartWait(limited, { waitMs, waiting: this.#waiting, now, after })
    const origin =
      settings?.buffer !== false
        ? withBuffering(patient, this.#tenure, { ...this.#options, ...shared })
        : patient
    // Applications and tunnels have no host names of their own.
    const passesHost = settings
      ? settings.host === 'visitor'
      : (applicationIn(url) ?? tunnelIn(url)) !== undefined
    const servers = [url, ...(settings?.fallbacks ?? [])].map((_, i) => new ServerState(shared.health, i))
    const isUnhealthy = (): boolean => servers.every(server => server.isFailingAt(now()))
    // A back-off would fail the requests that should wait.
    const backoffMs = waitMs > 0 ? 0 : this.#options.backoffMs
    const options = { ...this.#options, ...shared, origin, passesHost, isUnhealthy, backoffMs }
    const steps = opened.flatMap(({ isClosed }) => (isClosed ? [bypassCacheIfClosed(isClosed)] : []))
    steps.push(proxyCache({ ...options, onNotice: notice => otherEdges?.tell(this.#label, notice) }))
    const shield = settings?.shield
    if (shield && otherEdges) {
      const find = async (use: ShieldUse) =>
        use === 'relay' && shield !== true ? undefined : otherEdges.shieldOf(this.#label, url, shield, use)
      const check = () => otherEdges.checkWays(this.#label, url, shield)
      const wayTo = (edge: string) => otherEdges.shieldOf(this.#label, url, edge, 'cache')
      const spares = async () => Promise.all((await otherEdges.sparesOf(this.#label, url, shield)).map(wayTo))
      const ways = { find, check, name, now, after }
      steps.push(borrowCopies(spares, ways), throughShield(ways))
    }
    steps.push(overrideLifetime())
    return joinSteps<RequestContext, Answer>(steps, forwardToOrigin(options))
  }

  #open(url: string, settings: OriginSettings | undefined): Origin[] {
    if (settings === undefined) return [this.#options.open(url, this.#label)]
    return [url, ...settings.fallbacks].map(one => openServer(one, settings, this.#label, this.#options))
  }
}
