// Connects the partners of a private network to the edge's domains, rules, store and webhooks.

import { randomBytes, randomUUID } from 'node:crypto'
import { withoutFault } from '../../../../base/fault.ts'
import { createHostResolver } from '../../../../base/io/host-addresses.ts'
import { createHttpClient } from '../../../../base/io/http-client.ts'
import { inSlice } from '../../../../base/io/yield.ts'
import { memoize } from '../../../../base/memoize.ts'
import { parseCid } from '../../../../content/dag/cid.ts'
import { noSite } from '../../../../registry-contract/names/domain-claims.ts'
import { claimsTo } from '../../../../resolver/delegation/sorted-claims.ts'
import { sourceOf } from '../../../../resolver/replica/zone-sources.ts'
import { nameText, parseName } from '../../../../resolver/wire/name.ts'
import { outsideFiles, stateSourceOf } from '../../../../services/backups/io/state-source.ts'
import { hostText } from '../../../../services/domains/confirm-claims.ts'
import type { BaseHost } from '../../../../services/host.ts'
import { callReceiver } from '../../../../services/notifications/io/call-receiver.ts'
import { webhookRequest } from '../../../../services/notifications/webhook-request.ts'
import { partnerAddresses } from '../../../../services/partners/io/partner-addresses.ts'
import type { MirrorTable } from '../../../../services/partners/mirror-table.ts'
import type { StandbyParts } from '../../../../services/partners/standby.ts'
import type { BackupParts } from '../backups/backups.ts'
import type { HostSideOptions } from '../host-side.ts'
import type { OwnContent } from '../mirror-plan.ts'
import { Partners } from '../partners.ts'
import { storeForCopies } from './store-for-copies.ts'
import { StoredBackups } from './stored-backups.ts'

/** How long the answer of a parent zone stands in for the claim monitor, which reads it a moment later. */
const lookedUpMs = 60_000

export async function openFeature(
  host: BaseHost,
  parts: StandbyParts,
  table: MirrorTable,
  restoredFrom: BackupParts['restoredFrom'],
): Promise<Partners> {
  const { partnerships, wire, network, content, backUp } = parts
  const partners = await Partners.open({
    host,
    partnerships,
    table,
    own: ownContent(host, parts),
    store: storeForCopies(network, content),
    wire,
    tell: tellOwner(host),
    backups: backUp && {
      backUp: backUp.run,
      state: stateSourceOf(
        host.folder,
        () => parts.siteRules.secretStore,
        () => outsideFiles(backUp.config, host.settings, host.folder),
      ),
      storedFor: id => new StoredBackups(host.folder, id),
      restoredFrom,
      newSeed: () => randomBytes(32).toString('hex'),
    },
  })
  network.addReferences(() => table.roots)
  table.onRoots(() => network.changed())
  content.setMirroredSites(table.sites)
  table.onSites(() => content.setMirroredSites(table.sites))
  return partners
}

function ownContent(
  host: BaseHost,
  { network, content, domains, domainZones, siteRules }: StandbyParts,
): OwnContent {
  const zones = memoize(
    () => domainZones.zones(),
    all => new Map(all.map(zone => [nameText(zone.apex).slice(0, -1), zone])),
  )
  const listId = memoize(
    () => content.denied.list,
    () => randomUUID(),
  )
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
