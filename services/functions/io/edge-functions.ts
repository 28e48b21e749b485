// Functions at an edge of a network: their code from published sites, their values at several edges of each site.

import { LRUCache } from 'lru-cache'
import { fromUtf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import type { ContentPart } from '../../../daemon/content/content.ts'
import type { ServiceContext } from '../../../daemon/edge-context.ts'
import { createOriginRules, type OriginPolicy } from '../../../daemon/http/origins.ts'
import type { LiveEdge } from '../../../daemon/live-edges.ts'
import type { Network } from '../../../daemon/live-network.ts'
import type { Reputation } from '../../../daemon/reputation/reputation.ts'
import type { Routes, SiteFunctions } from '../../../edge/dependencies.ts'
import type { Certificates } from '../../../edge/tls/certificate-source.ts'
import { type Admission, answerMs, type EdgeValues, openEdgeValues } from '../../cache/io/edge-values.ts'
import { openRedis } from '../../cache/io/open-redis-server.ts'
import { siteFiles } from '../../site-files.ts'
import { SiteLogs } from '../../site-logs.ts'
import { followPublications } from '../published-schedules.ts'
import { scheduleStore } from '../schedule-store.ts'
import type { SecretRouteOptions } from '../secret-route.ts'
import { keysOf } from '../site-key-values.ts'
import { secretsPurpose } from '../site-secret.ts'
import { secretSite } from '../site-secrets.ts'
import { createOtherEdges } from './forward-to-edge.ts'
import { withResultCheck } from './repeat-at-other-edge.ts'
import { openFunctions } from './run-functions.ts'

export interface EdgeFunctions {
  readonly functions: SiteFunctions
  readonly routes: Routes
  /** What the functions of a site printed since the line `after`. */
  readonly log: SiteLogs['read']
  readonly secrets: SecretRouteOptions['secrets']
}

export interface FunctionPartSources extends Admission {
  readonly origins: OriginPolicy
  readonly certificates: Certificates | undefined
  /** Calls `action` with the names whose entry on chain has changed. */
  readonly onPublished: (action: (labels: Iterable<string>) => void) => void
  readonly reputation: Pick<Reputation, 'observe'>
}

const edgesMax = 8
const sitesMax = 10_000

export async function openEdgeFunctions(
  context: ServiceContext,
  network: Network,
  { blocks }: Pick<ContentPart, 'blocks'>,
  sources: FunctionPartSources,
): Promise<EdgeFunctions> {
  const { settings, stack } = context
  const opened = await openEdgeValues(context, network, sources)
  const { store, values, secrets, edgesOf, routes } = opened
  await openRedis(context, network, values, sources.certificates)
  const logs = new SiteLogs()
  const othersOf = (site: string): readonly LiveEdge[] =>
    edgesOf(site).filter(({ peer }) => peer !== network.overlay.peer)
  const others = createOtherEdges({
    edgesOf: site => network.nearest(othersOf(site), edgesMax),
    now: Date.now,
    connectMs: answerMs,
    headMs: settings['functions.answerMs'],
    idleMs: settings['origin.idleMs'],
  })
  stack.defer(async () => others.close())
  const rootOf = (label: string): string | undefined => {
    const name = network.name(label)
    return name && network.rootOf(name)
  }
  const files = siteFiles((cid, root, signal) => blocks.get(cid, { root, signal }))
  const schedules = scheduleStore(values, store, Date.now)
  const onBug = (error: unknown): void =>
    context.log.error({ err: error }, 'finding schedules failed because of a bug')
  sources.onPublished(followPublications({ clock: realClock, files, rootOf, schedules, onBug }))
  const sent = new LRUCache<string, number>({ max: sitesMax })
  const functions = openFunctions({
    ...context,
    files,
    rootOf,
    schedules,
    ownerOf: label => network.name(label)?.owner ?? label,
    secretsOf: secrets.of,
    keysOf: label => keysOf(values, label),
    elsewhere: others.request,
    onSent: label => sent.set(label, (sent.get(label) ?? 0) + 1),
    rules: createOriginRules(context, sources.origins),
    use: usage => context.usage.add({ service: 'functions', ...usage }),
    onLog: (site, line) => logs.add(site, { at: Date.now(), ...line }),
  })
  const checked = withResultCheck(context, functions, {
    edgesOf: othersOf,
    sentBy: label => sent.get(label) ?? 0,
    onWrong: ({ peer }) => sources.reputation.observe(peer, 'wrong-data'),
  })
  return {
    functions: checked,
    routes,
    log: (site, after) => logs.read(site, after),
    secrets: secretsFor(network, opened),
  }
}

/** An owner sends secrets to one edge, which gives them to the others. */
function secretsFor({ overlay }: Network, { secrets, edgesOf }: EdgeValues): SecretRouteOptions['secrets'] {
  return {
    list: secrets.list,
    async set(label, box) {
      if (!edgesOf(secretSite(label)).some(({ peer }) => peer === overlay.peer))
        throw new Fault('publish/refused', `the owner of ${label} does not admit this edge`)
      const text = fromUtf8(overlay.openSealed(box, secretsPurpose)) ?? ''
      await secrets.set(label, parseJson(text))
    },
  }
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
