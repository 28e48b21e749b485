// Connects the privacy of a team (team-privacy.ts) to the registry, the kept versions and the block store.

import { realClock } from '../../base/io/clock.ts'
import { createClientLimits } from '../../base/limits/client-limits.ts'
import { siteBlocksMax } from '../../content/replication/pinned-sites.ts'
import { siteFiles } from '../../services/site-files.ts'
import type { SiteAccess } from '../chain/site-access.ts'
import type { ContentPart } from '../content/content.ts'
import type { VersionsPart } from '../content/open-kept-versions.ts'
import type { Network } from '../live-network.ts'
import { refuseForeignVersions } from './foreign-versions.ts'
import { TeamPrivacy } from './team-privacy.ts'
import { convertedAt, VersionVisibility } from './version-visibility.ts'

interface Parts {
  readonly isPrivate: boolean
  readonly siteBytesMax: number
  readonly network: Network
  readonly access: SiteAccess
  readonly content: Pick<ContentPart, 'blocks' | 'rootsWith'>
  readonly otherVersions: VersionsPart
  readonly zones: () => Iterable<string>
  readonly isRestricted: (label: string) => boolean
}

export function openPrivacy({
  isPrivate,
  siteBytesMax,
  network,
  access,
  content,
  otherVersions,
  zones,
  isRestricted,
}: Parts): TeamPrivacy {
  const { registry } = network.follower
  const roster = () => (isPrivate ? network.team().rosterOf('') : undefined)
  const versions = new VersionVisibility({
    *sites() {
      for (const name of registry.names()) yield [name.label, network.rootOf(name)]
    },
    notesOf: label => otherVersions.kept.notesOf(label),
    wasLive: (label, root) => otherVersions.kept.mayRun(label, root),
    zones,
    isRestricted,
    convertedAt: () => convertedAt(roster()),
    files: siteFiles((cid, root, signal) => content.blocks.get(cid, { root, signal })),
  })
  network.onChange(() => versions.changed())
  otherVersions.onNote(() => versions.changed())
  otherVersions.checkPreviews(async (preview, by, signal) => {
    if (roster() === undefined) return
    await refuseForeignVersions(preview, {
      versions,
      maySee: label => network.may(by, 'previews', label),
      get: (cid, root) => content.blocks.get(cid, { root, signal }),
      blocksMax: siteBlocksMax(siteBytesMax),
    })
  })
  return new TeamPrivacy({
    isEdge: peer => network.registered().some(edge => edge.peer === peer),
    may: (key, action, label) => network.may(key, action, label),
    *labels() {
      for (const { label } of registry.names()) yield label
    },
    roster,
    access,
    versions,
    findVersion: hostLabel => otherVersions.find(hostLabel),
    rootsWith: content.rootsWith,
    countSignature: createClientLimits(realClock.now).countSignature,
    now: Date.now,
  })
}
