// Connects the rights to content (content-rights.ts) to the team, the block store and the other edges.

import type { Log } from '../../base/io/log.ts'
import { siteBlocksMax } from '../../content/replication/pinned-sites.ts'
import { actions, may } from '../../registry-contract/names/rights.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import type { OwnerZones } from '../../resolver/owner-zones/owner-zones.ts'
import type { DomainKey } from '../../services/access/caller-view.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import type { Network } from '../../services/live-network.ts'
import { openConfirmations } from '../../services/privacy/confirm-uploads.ts'
import { ContentRights } from '../../services/privacy/content-rights.ts'
import type { VersionVisibility } from '../../services/privacy/version-visibility.ts'
import type { VersionsPart } from '../content/open-kept-versions.ts'

interface Parts {
  readonly log: Log
  readonly siteBytesMax: number
  readonly network: Network
  readonly content: ContentPart
  readonly otherVersions: VersionsPart
  readonly versions: VersionVisibility
  readonly zones: Pick<OwnerZones, 'sitesOf'>
  /** Returns undefined unless the network is a private team. */
  readonly roster: () => Roster | undefined
}

export function openContentRights(parts: Parts): ContentRights {
  const { network, content, versions, roster } = parts
  const blocksMax = siteBlocksMax(parts.siteBytesMax)
  const rights: ContentRights = new ContentRights({
    // Only a right to all sites covers a target without a label.
    isUnlimited: user =>
      roster() === undefined || may(network.team(), user, 'publish', { owner: '' }, Date.now()),
    may: network.may,
    *namedSitesOf(account) {
      const team = roster()!
      for (const key of team.deployKeys()) if (key.account === account) yield key.label
      const { sites = [] } = team.member(account) ?? team.key(account) ?? {}
      if (sites !== 'all') yield* sites
    },
    versions,
    zoneSitesOf: root => parts.zones.sitesOf(root),
    wasEverLive: parts.otherVersions.wasEverLive,
    store: {
      rootsWith: content.rootsWith,
      contains: (root, block) => content.store.isPinnedBy(root, block),
      local: cid => content.blocks.local(cid),
      linksOf: content.pinnedSites.linksOf,
    },
    askOtherEdges: openConfirmations(network, parts.log, (user, root) => rights.mayUse(user, root)),
    blocksMax,
  })
  return rights
}

/** Whether a key has any right to the site of an application or a zone. A right to a domain counts for zones. */
export async function hasRightTo(
  {
    network,
    otherVersions,
    versions,
    zones,
  }: Pick<Parts, 'network' | 'otherVersions' | 'versions' | 'zones'>,
  key: string | DomainKey,
  root: string,
): Promise<boolean> {
  const team = network.team()
  const hasDomain = (label: string, domain: string): boolean =>
    typeof key === 'string'
      ? may(team, key, 'dns', { owner: '', label, domain }, Date.now())
      : key.domain === domain
  const hasSite = (label: string): boolean =>
    typeof key === 'string' && actions.some(action => network.may(key, action, label))
  for (const label of zones.sitesOf(root)) {
    const claims = team.claims().filter(({ site }) => site === team.nodeOf(label))
    if (hasSite(label) || claims.some(({ name }) => hasDomain(label, name))) return true
  }
  for (const { label, kind } of versions.usesOf(root)) {
    if (kind === 'preview' || !hasSite(label)) continue
    if (kind !== 'kept' || (await otherVersions.wasEverLive(label, root))) return true
  }
  return false
}
