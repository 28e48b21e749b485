// Connects the privacy of a team (team-privacy.ts) to the registry, the kept versions and the block store.

import { realClock } from '../../base/io/clock.ts'
import { poll } from '../../base/io/poll.ts'
import { createClientLimits } from '../../base/limits/client-limits.ts'
import { siteBlocksMax } from '../../content/replication/pinned-sites.ts'
import type { ChangeLogs } from '../../services/domains/change-logs.ts'
import { siteFiles } from '../../services/site-files.ts'
import type { BuiltIn } from '../chain/built-in-chain.ts'
import type { SiteAccess } from '../chain/site-access.ts'
import type { ContentPart } from '../content/content.ts'
import type { VersionsPart } from '../content/open-kept-versions.ts'
import type { Network } from '../live-network.ts'
import { refuseForeignVersions } from './foreign-versions.ts'
import { KeyCheck } from './key-check.ts'
import { TeamPrivacy } from './team-privacy.ts'
import { convertedAt, VersionVisibility } from './version-visibility.ts'

interface Parts {
  /** Absent on an open network. */
  readonly builtIn: BuiltIn | undefined
  readonly logs: ChangeLogs
  readonly siteBytesMax: number
  readonly network: Network
  readonly access: SiteAccess
  readonly content: Pick<ContentPart, 'blocks' | 'rootsWith'>
  readonly otherVersions: VersionsPart
  readonly zones: () => Iterable<string>
  readonly isRestricted: (label: string) => boolean
}

export function openPrivacy({
  builtIn,
  logs,
  siteBytesMax,
  network,
  access,
  content,
  otherVersions,
  zones,
  isRestricted,
}: Parts): TeamPrivacy {
  const { registry } = network.follower
  const roster = () => (builtIn ? network.team().rosterOf('') : undefined)
  const isEdge = (peer: string): boolean => network.registered().some(edge => edge.peer === peer)
  const keys = new KeyCheck({
    roster,
    isEdge,
    delegatesOf(label) {
      const name = network.name(label)
      return name === undefined ? [] : [name.delegate, name.zoneDelegate]
    },
    isOpenInvitation: key => builtIn!.isOpenInvitation(key),
    refusalOfDomainKey({ id, ...claimant }) {
      const log = logs.isClaimed(claimant) ? logs.find(claimant) : undefined
      const isKnown = log?.keys.some(key => key.id === id)
      return isKnown
        ? logs.rights.refusalOfKey(log!, id)
        : `the key is unknown to ${claimant.domain}, or was revoked`
    },
    async catchUp() {
      await access.caughtUp()
      const { height } = builtIn!
      await poll({ withinMs: 3000, pauseMs: 10 }, () => network.follower.status().height >= height)
    },
    countSignature: createClientLimits(realClock.now).countSignature,
    now: Date.now,
  })
  const versions = new VersionVisibility({
    *sites() {
      for (const name of registry.names()) yield [name.label, network.rootOf(name)]
    },
    notesOf: label => otherVersions.kept.notesOf(label),
    wasLive: (label, root) => otherVersions.kept.mayRun(label, root),
    zones,
    isRestricted,
    requiresKeys: () => keys.isOn(),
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
    keys,
    isEdge,
    may: (key, action, label) => network.may(key, action, label),
    *labels() {
      for (const { label } of registry.names()) yield label
    },
    roster,
    access,
    versions,
    findVersion: hostLabel => otherVersions.find(hostLabel),
    requireVersionList: () => otherVersions.kept.requireIntact(),
    rootsWith: content.rootsWith,
    countSignature: createClientLimits(realClock.now).countSignature,
    now: Date.now,
  })
}
