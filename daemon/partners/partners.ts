// Connects the partners of a private network (services/partners/) to the edge's domains, rules, store and webhooks.

import { randomBytes, randomUUID } from 'node:crypto'
import { withoutFault } from '../../base/fault.ts'
import { createHostResolver } from '../../base/io/host-addresses.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { inSlice } from '../../base/io/yield.ts'
import { memoize } from '../../base/memoize.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { noSite } from '../../registry-contract/names/domain-claims.ts'
import { claimsTo } from '../../resolver/delegation/sorted-claims.ts'
import { sourceOf } from '../../resolver/replica/zone-sources.ts'
import { nameText, parseName } from '../../resolver/wire/name.ts'
import type { ChainPart } from '../../services/chain/chain-part.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import { logKey } from '../../services/domains/change-logs.ts'
import { hostText } from '../../services/domains/confirm-claims.ts'
import type { DomainZones } from '../../services/domains/domain-zones.ts'
import type { Domains } from '../../services/domains/domains.ts'
import { type SecretDigests, updateDigests } from '../../services/functions/secret-digests.ts'
import type { BaseHost } from '../../services/host.ts'
import type { StatementPart } from '../../services/io/open-statements.ts'
import type { Network } from '../../services/live-network.ts'
import { callReceiver } from '../../services/notifications/io/call-receiver.ts'
import type { Notice } from '../../services/notifications/notices.ts'
import { webhookRequest } from '../../services/notifications/webhook-request.ts'
import { versionTag } from '../../services/partners/backups/access-list.ts'
import type { BackUp } from '../../services/partners/backups/backup-schedule.ts'
import { type ChainRights, readChainRights } from '../../services/partners/backups/chain-rights.ts'
import type { HostSideOptions } from '../../services/partners/host-side.ts'
import { openWire } from '../../services/partners/io/open-wire.ts'
import { partnerAddresses } from '../../services/partners/io/partner-addresses.ts'
import { StoredBackups } from '../../services/partners/io/stored-backups.ts'
import type { OwnContent } from '../../services/partners/mirror-plan.ts'
import { Partners } from '../../services/partners/partners.ts'
import type { Previews } from '../../services/publish/io/previews.ts'
import type { KeptVersions } from '../../services/publish/kept-versions.ts'
import type { RuleStore } from '../../services/rules/rules.ts'
import { storeForCopies } from './store-for-copies.ts'

interface Parts {
  readonly network: Network
  readonly content: ContentPart
  readonly domains: Domains
  readonly domainZones: DomainZones
  readonly siteRules: RuleStore
  readonly chain: ChainPart
  readonly statements: StatementPart
  readonly previews: Previews | undefined
  readonly kept: KeptVersions
  readonly backUp: BackUp | undefined
}

/** How long the answer of a parent zone stands in for the claim monitor, which reads it a moment later. */
const lookedUpMs = 60_000

/** Call it before the exchange of statements starts. */
export async function openPartners(host: BaseHost, parts: Parts): Promise<Partners> {
  const { network, content, backUp } = parts
  const partners = await Partners.open({
    host,
    own: ownContent(host, parts),
    store: storeForCopies(network, content),
    wire: openWire(host),
    tell: tellOwner(host),
    backups: backUp && {
      backUp,
      storedFor: id => new StoredBackups(host.folder, id),
      newSeed: () => randomBytes(32).toString('hex'),
    },
  })
  const { table } = partners.hosting
  network.addReferences(() => table.roots)
  table.onRoots(() => network.changed())
  content.setMirroredSites(table.sites)
  table.onSites(() => content.setMirroredSites(table.sites))
  return partners
}

/** Begins to read at the first call, so a network without a partner does no work. */
function followRights(host: BaseHost, chain: ChainPart, rules: RuleStore, secrets: SecretDigests) {
  let isWanted = false
  let rights: ChainRights | undefined
  host.every(500, 'reading the rights for partners', async () => {
    if (!isWanted || rules.secretStore === undefined) return
    await updateDigests(secrets, rules.secretStore).catch(withoutFault)
    const height = chain.teamHeight()
    if (rights?.height === height) return
    const { endpoints, addresses } = chain
    const state = { rpc: endpoints[0]!, addresses, registry: host.registry, team: chain.team(), height }
    rights = (await readChainRights(state, rights).catch(withoutFault)) ?? rights
  })
  return () => {
    isWanted = true
    return rights
  }
}

function ownContent(
  host: BaseHost,
  { network, content, domains, domainZones, siteRules, chain, previews, kept, statements }: Parts,
): OwnContent {
  const zones = memoize(
    () => domainZones.zones(),
    all => new Map(all.map(zone => [nameText(zone.apex).slice(0, -1), zone])),
  )
  const listId = memoize(
    () => content.denied.list,
    () => randomUUID(),
  )
  const secrets: SecretDigests = new Map()
  const lookedUp = new Map<string, { readonly hosts: readonly string[]; readonly at: number }>()
  const zoneOf: OwnContent['zoneOf'] = domain => {
    if (claimsTo(host.registry.claims(), domain).length === 0) return 'released'
    const claim = domains.confirmedOf(domain)?.claim
    const zone = zones().get(domain)
    if (claim === undefined || zone?.isUnavailable) return 'waiting'
    const log = domains.logs.find({ domain, owner: claim.owner })
    if (!log?.hasZone) {
      if (zone !== undefined) return 'file'
      return claim.site === noSite || log?.settings.primary ? 'waiting' : 'generated'
    }
    const source = zone && sourceOf(zone)
    return source?.kind === 'log' && source.log === log
      ? { source, log, healthy: domainZones.healthy }
      : 'waiting'
  }
  return {
    isReady: () =>
      domainZones.exchange.hasCaughtUp &&
      siteRules.isKnown &&
      network.standing.isCurrent &&
      host.isClockRight() &&
      !host.mayBeTestRestore(),
    domains: () => [...new Set(host.registry.claims().map(({ name }) => name))],
    zoneOf,
    sites: () =>
      [...host.registry.names()].map(({ label, contenthash }) => {
        if (content.denied.sites().has(label) || content.denied.hasName(label))
          return { label, state: 'denied' }
        return { label, state: contenthash === '0x' ? 'unpublished' : 'live' }
      }),
    rights: followRights(host, chain, siteRules, secrets),
    secretsOf: label => secrets.get(label)?.digest,
    dnsRevocations: () =>
      Object.fromEntries(
        host.registry.claims().flatMap(({ name: domain, owner }) => {
          const changes =
            domains.logs.find({ domain, owner })?.keyChanges.filter(({ revoke }) => revoke) ?? []
          return changes.length === 0
            ? []
            : [[logKey({ domain, owner }), changes.map(({ signed }) => signed)]]
        }),
      ),
    statements: () =>
      [
        ...[...host.registry.names()].flatMap(({ label }) => statements.rowsOf('orders', label)),
        ...statements.rowsOf('notifications', '*').filter(row => (row.statement as Notice).type !== 'told'),
      ].map(({ kind, label, statement }) => ({ kind, label, statement })),
    // Time 0 includes expired previews, because the clock may be ahead.
    versionsOf: label => [
      ...kept
        .notesOf(label, 0)
        .flatMap(note => note.versions.map(({ root }) => versionTag(root, note.isPreview))),
      ...(previews?.of(label, 0) ?? []).map(({ root }) => versionTag(root, true)),
    ],
    denySources: content.denySources,
    rootOf: host.sites.rootOf,
    obstacleOf(label) {
      const { denied } = content
      if (siteRules.of(label) === 'unknown') return 'its rules are unknown'
      if (denied.sites().has(label) || denied.hasPartOf(label) || content.hasDeniedHost(label))
        return 'the deny list of this network names it'
      return undefined
    },
    deniedPathsOf(label, root) {
      const { list, pathRules } = content.denied
      const names = pathRules.get(label)?.names
      if (names === undefined) return undefined
      return {
        revision: `${listId()} ${names}`,
        areHashed: list.hasHashesFor(names),
        has: path =>
          inSlice().then(() => list.deniesName(names, path) || list.deniesCid(parseCid(root), path)),
      }
    },
    hasUnknownRules: label => siteRules.of(label) === 'unknown',
    rulesOf: label => siteRules.inForce(label),
    listServers: servers => domainZones.listPartners(servers),
    addressesOf: async name =>
      (await domains.resolver.addresses(parseName(name)).catch(withoutFault))?.addresses ?? [],
    nameServersOf(domain) {
      const fresh = lookedUp.get(domain)
      if (fresh !== undefined && host.clock.now() - fresh.at < lookedUpMs) return fresh.hosts
      const delegation = domains.confirmedOf(domain)?.delegation
      return delegation?.pending?.hosts ?? delegation?.hosts.map(hostText)
    },
    async lookUp(domain) {
      const found = await domains.lookUp(domain).catch(withoutFault)
      if (found?.kind === 'delegated')
        lookedUp.set(domain, { hosts: found.hosts.map(hostText), at: host.clock.now() })
    },
  }
}

function tellOwner(host: BaseHost): HostSideOptions['tell'] {
  const suffix = host.settings['edge.suffix']
  const permits = partnerAddresses(host)
  // A request from the edge itself would pass the firewall of its server.
  const isOurs = (address: string): boolean =>
    host.peers.registered().some(edge => edge.address === address || edge.ipv6 === address)
  const guard = { resolve: createHostResolver(), permits: (to: string) => permits(to) && !isOurs(to) }
  const client = createHttpClient({ connectionsMax: 2, guard })
  host.stack.defer(() => client.close())
  return async ({ url, format }, { owner, isDown, isOverTraffic }) => {
    const served = isOverTraffic
      ? 'its domains, but serves no sites, because the traffic quota is used up'
      : 'its domains and static sites'
    const fact = {
      kind: 'partner',
      what: `it has an outage: its partner ${suffix} reaches none of its servers, and answers alone for ${served}`,
      hint: 'Repair or restore a server within 14 days.',
      subjects: [],
    }
    const message = { id: `partner-${host.date()}`, began: isDown ? [fact] : [], ended: isDown ? [] : [fact] }
    const failure = await callReceiver(
      client,
      url,
      webhookRequest({ url, format }, message, owner, host.date()),
    )
    if (failure !== undefined)
      host.log.warn({ partner: owner, why: failure.why }, 'the webhook of a partner failed')
    return failure === undefined
  }
}
