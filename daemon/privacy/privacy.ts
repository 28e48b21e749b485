// Connects the privacy of a team (team-privacy.ts) to the registry, the kept versions and the block store.

import { realClock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import { createClientLimits } from '../../base/limits/client-limits.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { resolvePath } from '../../content/dag/resolve-path.ts'
import type { OwnerZones } from '../../resolver/owner-zones/owner-zones.ts'
import { KeyCheck } from '../../services/access/key-check.ts'
import type { SiteAccess } from '../../services/access/site-access.ts'
import type { BuiltIn } from '../../services/chain/io/built-in-chain.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import type { ChangeLogs } from '../../services/domains/change-logs.ts'
import { decodeRoot, type Network } from '../../services/live-network.ts'
import { TeamPrivacy } from '../../services/privacy/team-privacy.ts'
import { convertedAt, VersionVisibility } from '../../services/privacy/version-visibility.ts'
import { siteFiles } from '../../services/site-files.ts'
import type { VersionsPart } from '../content/open-kept-versions.ts'
import { hasRightTo, openContentRights } from './open-content-rights.ts'

interface Parts {
  /** Absent on an open network. */
  readonly builtIn: BuiltIn | undefined
  readonly log: Log
  readonly logs: ChangeLogs
  readonly siteBytesMax: number
  readonly network: Network
  readonly access: SiteAccess
  readonly content: ContentPart
  readonly otherVersions: VersionsPart
  readonly zones: Pick<OwnerZones, 'roots' | 'sitesOf' | 'onChange'>
  readonly isRestricted: (label: string) => boolean
}

export function openPrivacy({
  builtIn,
  log,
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
    team: () => network.team(),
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
      await builtIn!.untilFollowed()
    },
    countSignature: createClientLimits(realClock.now).countSignature,
    now: Date.now,
  })
  const versions = new VersionVisibility({
    *sites() {
      for (const name of registry.names()) yield [name.label, network.rootOf(name)]
    },
    notesOf: label => otherVersions.kept.signedNotesOf(label).map(({ note, by }) => ({ ...note, by })),
    zones: () => zones.roots(),
    isRestricted,
    convertedAt: () => convertedAt(roster()),
    files: siteFiles((cid, root, signal) => content.blocks.get(cid, { root, signal })),
    async hasFile(text, path, signal) {
      const root = parseCid(text)
      const found = await resolvePath(cid => content.blocks.get(cid, { root, signal }), root, path)
      return found.kind === 'file'
    },
  })
  network.onChange(() => versions.changed())
  otherVersions.onNote(() => versions.changed())
  // The log of a domain names a zone file without any change of the chain.
  for (const source of [logs, zones]) source.onChange(() => versions.changed())
  const rights = openContentRights({
    log,
    siteBytesMax,
    network,
    content,
    otherVersions,
    versions,
    zones,
    roster,
  })
  builtIn?.checkContent(async ({ sender, hashes }) => {
    // The sender may have become a member, or have registered the name, a moment ago.
    if (!rights.isUnlimited(sender)) await builtIn.untilFollowed()
    for (const root of hashes.flatMap(hash => decodeRoot(hash) ?? []))
      await rights.requireVersion(sender, root)
  })
  const privacy = new TeamPrivacy({
    keys,
    isEdge,
    may: (key, action, label) => network.may(key, action, label),
    content: rights,
    hasRightTo: (key, root) => hasRightTo({ network, otherVersions, versions, zones }, key, root),
    roster,
    access,
    versions,
    findVersion: hostLabel => otherVersions.find(hostLabel),
    requireVersionList: () => otherVersions.kept.requireIntact(),
    rootsWith: content.rootsWith,
    countSignature: createClientLimits(realClock.now).countSignature,
    now: Date.now,
  })
  otherVersions.guardPreviews({
    requireVersion: (signer, root) => rights.requireVersion(signer, root),
    onlySignerFor: (caller, label) => privacy.onlySignerFor(caller, label),
  })
  return privacy
}
