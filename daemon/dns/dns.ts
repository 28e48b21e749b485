// The DNS side of an edge: a thread that answers from a replica, and the main thread's responder for rare queries.

import { shareMeter } from '../../base/io/threads/thread-meter.ts'
import type { Respond } from '../../resolver/authoritative/responder.ts'
import type { ZoneQueryCounter } from '../../resolver/authoritative/zone-query-counter.ts'
import { withQueryLog } from '../../resolver/io/query-log.ts'
import { withClaimedDomains } from '../../services/domains/claimed-domains.ts'
import type { DomainZones } from '../../services/domains/domain-zones.ts'
import type { Domains } from '../../services/domains/domains.ts'
import type { DnsHandlers } from '../../services/domains/zone-protocols.ts'
import type { ServiceContext } from '../../services/edge-context.ts'
import { QueryUsage } from '../../services/usage/query-usage.ts'
import { createEdgeResponder, ttlsOf } from './edge-responder.ts'
import { collectQueries } from './query-statistics.ts'
import { createProtection, type SharedProtection, zoneCounterFrom } from './responder-options.ts'
import { DnsThread } from './thread/dns-thread.ts'
import { toMain, toThread } from './thread/messages.ts'
import { answerPassedQueries } from './thread/passed-queries.ts'
import { type DnsParts, publishedState } from './thread/published-state.ts'
import { type IsolationSources, watchIsolation } from './watch-isolation.ts'

interface Parts extends DnsParts, IsolationSources {
  readonly domains: Domains
  readonly domainZones: DomainZones
}

export interface Dns {
  /** Answers on the main thread, to explain an answer. */
  readonly respond: Respond
  /** Resolves when the store has all queries so far. Undefined if the statistics are off. */
  readonly collectQueries: (() => Promise<void>) | undefined
  /** Opens the ports. Throws the Faults of `openTransports`. */
  listen(): Promise<void>
}

export async function openDns(context: ServiceContext, parts: Parts): Promise<Dns> {
  const { settings, log, meter, stack } = context
  const { network, clients, admission, names, discovery, domainZones } = parts
  const protection = createProtection(settings)
  const zoneCounter = zoneCounterFrom(settings)
  const respond = await createMainResponder(context, { ...parts, zoneCounter }, protection)
  const handlers = handlersOf(
    domainZones,
    withQueryLog(respond, () => settings['dns.logPer1000'], log),
  )
  const isolation = watchIsolation(context, parts, () => thread.changed())
  const state = publishedState(settings, parts, isolation)
  const hasStartPage = names.hasStartPage === true
  const isOnlyEdge = (): boolean => network.registered().length === 1
  const thread: DnsThread = stack.use(
    new DnsThread({ settings, log, protection, state, hasStartPage, isOnlyEdge }),
  )
  const { group } = thread
  context.addThreadMeters(shareMeter(group, meter))
  group.each(link => answerPassedQueries(link, handlers))
  group.handle(toMain.readPolicy, admission.readPolicy)
  group.handle(toMain.handshake, sample => clients.rttMeasured(...sample))
  clients.connect(async () => {
    for (const counts of await group.broadcast(toThread.takeAnswers, undefined))
      clients.plan.addCounts(counts)
  })
  for (const part of [network, domainZones, discovery]) part.onChange(() => thread.changed())
  network.onChain(({ labels }) => thread.changed(labels))
  admission.policies.onRead(label => thread.changed([label]))
  admission.trusted?.onChange(labels => thread.changed(labels))
  context.onReload(() => thread.reload())
  return {
    listen: () => thread.listen(),
    collectQueries:
      zoneCounter &&
      collectQueries({
        ...parts,
        group,
        ofMainThread: zoneCounter,
        suffix: settings['edge.suffix'],
        usage: new QueryUsage(context.queries, Date.now),
        log,
        stack,
      }),
    respond(...query) {
      // Updates the DNS thread first, so that its answers match this explanation.
      thread.changed()
      return respond(...query)
    },
  }
}

/** Updates and transfers are offered over UDP and TCP only. */
function handlersOf({ protocols }: DomainZones, respond: Respond): DnsHandlers {
  const plain = protocols.wrap(respond)
  return {
    transfer: plain.transfer,
    respond: (packet, client, transport) =>
      (transport === 'udp' || transport === 'tcp' ? plain.respond : respond)(packet, client, transport),
  }
}

async function createMainResponder(
  context: ServiceContext,
  parts: Parts & { readonly zoneCounter: ZoneQueryCounter | undefined },
  protection: SharedProtection,
): Promise<Respond> {
  const { network, admission, discovery, domains, domainZones } = parts
  const { respond, respondWith } = await createEdgeResponder(
    context,
    { ...parts, named: admission.named },
    protection,
  )
  const withClaims = withClaimedDomains(domains.withRefusalHook(respond), {
    registry: network.follower.registry,
    ttls: ttlsOf(context.settings),
    nowS: () => Math.floor(Date.now() / 1000),
    logOf: ({ name, owner }) => domains.logs.find({ domain: name, owner }),
    keysOf: log => domainZones.secrets.zoneKeys(log),
    isElsewhere: domains.isElsewhere,
    serversOf: domains.serversOf,
    respondWith,
  })
  return discovery.wrap(withClaims)
}
