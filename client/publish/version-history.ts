// The versions that a name has pointed to, from the events on chain.

import { Fault } from '../../base/fault.ts'
import { versionId } from '../../edge/sites/version-hosts.ts'
import { MissingHistory } from '../../registry-contract/io/contract-logs.ts'
import { contentHistory } from '../../registry-contract/io/name-history.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import { withoutCode } from '../../registry-contract/signed/earlier-code.ts'
import { keptVersionsMax, type NotedVersion } from '../../registry-contract/signed/noted-versions.ts'
import { pastListsMax } from '../../services/publish/api/publisher.ts'
import { readRights, requireAnyRight } from '../access/rights.ts'
import { historyHelp } from '../edges/registry-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { cidOf, followsText } from './point-name.ts'
import { bestUrl, siteUrls } from './site-urls.ts'
import { branchHost, readNotesWithPast, type VersionSource, versionHost } from './version-notes.ts'

export interface SiteVersion {
  /** Null if the name was set to no content, or to content that edges do not serve. */
  readonly cid: string | null
  /** Source that the name followed from then on. */
  readonly follows?: string
  /** Block time, in ms since the epoch. */
  readonly at: number
  readonly block: number
  /** Account that published the version. */
  readonly by: string
}

/** Returns the versions since the last registration of the name, with the live one first. Faults: chain/*. */
export async function siteHistory(
  chain: Pick<OpenChain, 'rpc' | 'addresses' | 'edges' | 'onWarning'>,
  label: string,
  countMax: number,
): Promise<SiteVersion[]> {
  const { rpc, addresses } = chain
  const node = childNode(addresses.suffixNode, label)
  const changes = await contentHistory(rpc, addresses, node, countMax, historyHelp(chain, label))
  return changes.map(({ contenthash, blockAt, blockNumber, sender }) => {
    const follows = followsText(contenthash)
    return {
      cid: cidOf(contenthash) ?? null,
      ...(follows && { follows }),
      at: blockAt,
      block: blockNumber,
      by: sender,
    }
  })
}

/** `unpublish` adds an empty version. Several in a row are rare. */
const emptyVersionsMax = 8

/** Returns the newest wanted version, or 'unknown' if missing history could hide it. Faults: chain/*. */
export async function lastVersion(
  chain: Pick<OpenChain, 'rpc' | 'addresses' | 'edges'>,
  label: string,
  isWanted = (version: SiteVersion): unknown => version.cid,
): Promise<SiteVersion | 'unknown' | undefined> {
  const { versions, isComplete } = await knownHistory(chain, label, emptyVersionsMax)
  return versions.find(isWanted) ?? (isComplete ? undefined : 'unknown')
}

/** As `siteHistory`, but missing changes cause neither a warning nor a Fault. */
export async function knownHistory(
  chain: Pick<OpenChain, 'rpc' | 'addresses' | 'edges'>,
  label: string,
  countMax: number,
): Promise<{ versions: SiteVersion[]; isComplete: boolean }> {
  let isComplete = true
  try {
    const versions = await siteHistory({ ...chain, onWarning: () => (isComplete = false) }, label, countMax)
    return { versions, isComplete }
  } catch (error) {
    if (error instanceof MissingHistory) return { versions: [], isComplete: false }
    throw error
  }
}

export interface DescribedVersion extends SiteVersion, VersionSource {
  /** Name of the member or key that published the version, or else its address. */
  readonly byName: string
  /** Whether the name returned to an earlier version. */
  readonly isRollback: boolean
  /** Null if the site does not retain the version. */
  readonly url: string | null
}

export interface SitePreview extends VersionSource {
  readonly cid: string
  readonly at: number
  readonly url: string | null
  /** Set only for the newest preview of a branch. */
  readonly branchUrl: string | null
}

/** Number of versions searched to detect a rollback. */
export const versionsRead = 100

/** Returns the history with what the edges know of each version, and the previews. Faults: chain/*. */
export async function describeVersions(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  label: string,
  countMax: number,
): Promise<{ versions: DescribedVersion[]; previews: SitePreview[]; isComplete: boolean }> {
  let hasAll = true
  const onWarning = (text: string): void => {
    hasAll = false
    chain.onWarning?.(text)
  }
  const [all, rights, { notes, past }] = await Promise.all([
    siteHistory({ ...chain, onWarning }, label, Math.max(countMax, versionsRead)),
    readRights(chain, label),
    readNotesWithPast(chain, edges, label),
  ])
  await requireAnyRight(chain, rights)
  const { suffix } = chain.addresses
  const urlOf = (host: string | undefined): string | null => (host && bestUrl(siteUrls(host, edges))) || null
  const kept = notes.find(note => !note.isPreview)?.versions ?? []
  const lists = [kept, ...past.map(note => note.versions)].map(list => list.map(withoutCode))
  const versions = all.slice(0, countMax).map((version, i) => {
    const isThis = ({ root }: { root: string }): boolean => root === version.cid
    const { root: _, ...source } = ownDescriptionOf(all, i, lists) ?? { root: undefined }
    const root = kept.find(isThis)?.root
    const isRollback = version.cid !== null && all.slice(i + 1).some(({ cid }) => cid === version.cid)
    const url = urlOf(root && versionHost(root, label, suffix))
    return { ...version, byName: rights.nameOf(version.by), ...source, isRollback, url }
  })
  const branches = new Set<string | undefined>()
  const previews = notes
    .filter(({ isPreview }) => isPreview)
    .map(({ at, versions: [first] }) => {
      const { root: cid, ...source } = first!
      const host = branchHost(source.branch, label, suffix)
      const branchUrl = branches.has(host) ? null : urlOf(host)
      branches.add(host)
      return { cid, at, ...source, url: urlOf(versionHost(cid, label, suffix)), branchUrl }
    })
  return { versions, previews, isComplete: hasAll || versions.length === countMax }
}

/**
 * Returns what the publisher of `all[i]` has said. A rollback repeats an earlier description, so a message that may be
 * a colleague's is left out. Both arguments have the newest first.
 */
export function ownDescriptionOf(
  all: readonly Pick<SiteVersion, 'cid' | 'by'>[],
  i: number,
  lists: readonly (readonly NotedVersion[])[],
): NotedVersion | undefined {
  const entry = descriptionOf(all, i, lists)
  if (entry === undefined) return undefined
  const { message, ...withoutMessage } = entry
  const mayHaveSaidIt = (k: number): boolean => (descriptionOf(all, k, lists) ?? entry).message === message
  const isBorrowed = all.some(
    ({ cid, by }, k) => k > i && cid === all[i]!.cid && by !== all[i]!.by && mayHaveSaidIt(k),
  )
  return isBorrowed ? withoutMessage : entry
}

/** Lists describe files, so publications of the same files are paired with their descriptions in order. */
function descriptionOf(
  all: readonly Pick<SiteVersion, 'cid'>[],
  i: number,
  lists: readonly (readonly NotedVersion[])[],
): NotedVersion | undefined {
  const same = all.flatMap(({ cid }, position) => (cid === all[i]!.cid ? position : []))
  const entries = lists.flatMap(list => list.find(({ root }) => root === all[i]!.cid) ?? [])
  if (same.length === 1) return entries.find(({ commit, message }) => commit ?? message)
  const told = entries.filter((entry, k) => JSON.stringify(entry) !== JSON.stringify(entries[k - 1]))
  if (i === same[0]) return told[0]
  // Edges drop the oldest lists, and with them what an early publication said.
  if (lists.length > pastListsMax && told.length !== same.length) return undefined
  if (told.length === 1) return told[0]
  if (i === same.at(-1)) return told.at(-1)
  // A rollback adds no description, so the pairs in between may be unknown.
  return told.length === same.length ? told[same.indexOf(i)] : undefined
}

/** Fault input/invalid if nothing was ever published under the name, which is usually a typo. */
export function requireSite(
  name: string,
  { versions, previews }: { versions: readonly SiteVersion[]; previews: readonly SitePreview[] },
): void {
  if (versions.length > 0 || previews.length > 0) return
  throw new Fault('input/invalid', `there is no site named ${name}`, {
    hint: 'Check the spelling. `inxt sites` lists your sites.',
  })
}

/**
 * Returns the position of the version that preceded the live one when that was first published. So each rollback goes
 * further back. After `unpublish` it is the last version. Fault input/invalid.
 */
export function previousPosition(versions: readonly SiteVersion[]): number {
  const line: number[] = []
  for (let i = versions.length - 1; i >= 0; i--) {
    const { cid } = versions[i]!
    const returnedTo = line.findIndex(position => versions[position]!.cid === cid)
    if (returnedTo >= 0) line.length = returnedTo + 1
    else if (cid !== null) line.push(i)
  }
  const position = line.at(versions[0]?.cid === null ? -1 : -2)
  if (position !== undefined) return position
  throw new Fault('input/invalid', 'there is no earlier version', {
    hint: 'See all versions with `inxt history NAME`, and name one by its number.',
  })
}

/** An ID is the end of a CID, with which the address of the version begins. */
export const isVersionId = (text: string): boolean => /^[a-z0-9]{8}$/i.test(text)

/** Fault input/invalid. */
export function versionWithId(versions: readonly SiteVersion[], id: string): string {
  // The oldest counts, so that a later version with the same ID cannot change what a printed command means.
  const cid = versions.findLast(version => version.cid !== null && versionId(version.cid) === id)?.cid
  if (cid) return cid
  throw new Fault('input/invalid', `none of the last ${versionsRead} versions has the ID ${id}`, {
    hint: 'See all versions with `inxt history NAME`, and name one by its CID.',
  })
}

/** Returns the CIDs of the kept versions, newest first, if the history may lack one of them. Faults: chain/*. */
export async function unlistedVersions(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  label: string,
): Promise<string[] | undefined> {
  if (chain.addresses.builtIn) return undefined
  const { versions, isComplete } = await knownHistory(chain, label, versionsRead)
  if (isComplete || new Set(versions.map(({ cid }) => cid)).size > keptVersionsMax) return undefined
  const { notes } = await readNotesWithPast(chain, edges, label)
  return notes.find(note => !note.isPreview)?.versions.map(({ root }) => root) ?? []
}

/** Returns the version `steps` before the live one. Fault input/invalid. */
export function earlierVersion(versions: readonly SiteVersion[], steps: number): string {
  const cid = versions[steps]?.cid
  if (steps > 0 && cid) return cid
  const why =
    versions[steps] !== undefined
      ? versions[steps].follows
        ? 'the site followed a source then; use `inxt follow`'
        : 'there was no site then'
      : versions.length < 2
        ? 'there is no earlier version'
        : `there are ${versions.length - 1} earlier versions`
  throw new Fault('input/invalid', `version ${steps} cannot be restored: ${why}`, {
    hint: 'See all versions with `inxt history NAME`.',
  })
}
