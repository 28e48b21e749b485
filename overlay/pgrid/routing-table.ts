// The routing table: the known peers with their last known paths. The references of a level are a view of it.
//
// Peers are kept in groups: a level, the replicas, and the peers above or below on the same path. Each group is
// bounded, and sorted when it is read. An update touches only the group of its peer, because an exchange brings
// dozens of them and every answer to a query is one. Eviction keeps a level diverse: it removes a peer from that
// quarter of the complementary subtree of which most are known. Ten references therefore always include one that
// agrees with any key in two further bits. Candidates are random, because exchanges are. Within a quarter, peers
// that do not answer are evicted first, then those known only from others, then distant ones. Only live members
// are added.

import { type Random, sample } from '../../base/random.ts'
import type { PeerId } from '../peer-id.ts'
import { commonBits, type GridKey, type Path } from './path.ts'
import { PositionCache } from './position-cache.ts'
import type { Reference } from './view.ts'

const quarters = 9

type Entry = {
  reference: Reference
  group: Group
  /** See `quarterIn`. */
  quarter: number
  /** The peer itself reported its path. */
  isFirsthand: boolean
  /** Any peer's report counts. */
  reportedAt: number
  /** Consecutive unanswered requests. */
  misses: number
  /** Smoothed response time; undefined before the first answer. */
  tookMs: number | undefined
  /** Predicted round trip, or `tookMs` without a prediction. */
  distanceMs: number
}

type Group = {
  /** 0 stands for replicas, -1 for peers above or below on the same path, and other numbers for a level. */
  readonly number: number
  readonly entries: Entry[]
  /** Entries per quarter. */
  readonly counts: number[]
  /** The best reference comes first. A change resets the list to undefined. */
  sorted: readonly Reference[] | undefined
  /** Per quarter, the distance of the nearest peer refused since the last change. */
  readonly refusedMs: number[]
}

export type TableBounds = {
  /** Per level. */
  refsMax: number
  replicasMax: number
  /** A relative is a peer whose path is a prefix of this peer's path, or the other way round. */
  relativesMax: number
  /** Unanswered requests after which a peer is dropped. */
  missesMax: number
  /** Partitions whose peers are cached in addition to the references. */
  partitionsMax: number
}

/** 0: same path; -1: one path is a prefix of the other; otherwise the level at which they differ, from 1. */
function groupOf(path: Path, other: Path): number {
  if (path === other) return 0
  const common = commonBits(path, other)
  return common === path.length || common === other.length ? -1 : common + 1
}

/**
 * The references that share most bits with `key`, if that is more than `common`; all of them share the same
 * number.
 */
export function nearest(all: readonly Reference[], key: GridKey, common: number): readonly Reference[] {
  const most = Math.max(common, ...all.map(({ path }) => commonBits(path, key)))
  return all.filter(({ path }) => most > common && commonBits(path, key) === most)
}

export class RoutingTable {
  path: Path = ''
  readonly #self: PeerId
  readonly #bounds: TableBounds
  readonly #rttMs: (peer: PeerId) => number | undefined
  readonly #entries = new Map<PeerId, Entry>()
  readonly #groups = new Map<number, Group>()
  readonly #positions: PositionCache

  constructor(self: PeerId, bounds: TableBounds, rttMs: (peer: PeerId) => number | undefined) {
    this.#self = self
    this.#bounds = bounds
    this.#rttMs = rttMs
    this.#positions = new PositionCache(bounds.partitionsMax)
  }

  get(peer: PeerId): Reference | undefined {
    return this.#entries.get(peer)?.reference
  }

  /** Returns up to `countMax` random references. */
  some(countMax: number, random: Random): Reference[] {
    const all = Array.from(this.#entries.values(), ({ reference }) => reference)
    return all.length <= countMax ? all : sample(random, all, countMax)
  }

  /** Counts the peers under a path that is longer than this peer's own. */
  countUnder(prefix: Path): number {
    let count = 0
    for (const { reference } of this.#groups.get(-1)?.entries ?? [])
      if (reference.path.startsWith(prefix)) count++
    return count
  }

  moveTo(path: Path): void {
    this.path = path
    this.#groups.clear()
    for (const entry of this.#entries.values()) this.#join(entry)
    for (const group of this.#groups.values()) this.#trim(group)
  }

  /** What a peer reports about itself always counts. Of other reports the highest revision counts. */
  update(reference: Reference, informant: PeerId, now: number): void {
    if (reference.peer === this.#self) return
    const isFirsthand = informant === reference.peer
    const entry = this.#entries.get(reference.peer)
    const distanceMs = entry?.distanceMs ?? this.#rttMs(reference.peer) ?? 0
    this.#positions.add(reference, informant, distanceMs)
    if (entry === undefined) this.#add(reference, isFirsthand, distanceMs, now)
    else if (isFirsthand || reference.revision >= entry.reference.revision)
      this.#replace(entry, reference, isFirsthand, now)
  }

  /** `isOutdated` means that the peer is no longer responsible for the key that it was asked for. */
  answered(peer: PeerId, tookMs: number, isOutdated: boolean): void {
    if (isOutdated) this.#positions.drop(peer)
    const entry = this.#entries.get(peer)
    if (!entry) return
    entry.tookMs = entry.tookMs === undefined ? tookMs : 0.8 * entry.tookMs + 0.2 * tookMs
    if (entry.misses > 0) changed(entry.group)
    entry.misses = 0
  }

  silent(peer: PeerId): void {
    this.#positions.drop(peer)
    const entry = this.#entries.get(peer)
    if (!entry) return
    changed(entry.group)
    if (++entry.misses >= this.#bounds.missesMax) this.#drop(entry)
  }

  /**
   * Removes peers that are not wanted any more or were last reported before `beforeAt`. Returns whether there
   * were any. Also sorts the others by their present distance when they are read next.
   */
  forget(isWanted: (peer: PeerId) => boolean, beforeAt: number): boolean {
    const before = this.#entries.size
    for (const entry of this.#entries.values()) {
      const { distanceMs, group, reference, reportedAt, tookMs } = entry
      if (!isWanted(reference.peer) || reportedAt < beforeAt) {
        this.#drop(entry)
        continue
      }
      entry.distanceMs = this.#rttMs(reference.peer) ?? tookMs ?? 0
      if (entry.distanceMs !== distanceMs) changed(group)
    }
    return this.#entries.size < before
  }

  /**
   * Returns the peers of the complementary subtree at `level`, best first. If there are none, it returns the peers
   * responsible for a larger subtree that includes it.
   */
  references(level: number): readonly Reference[] {
    if (this.isInhabited(level)) return this.#at(level)
    return this.#at(-1).filter(({ path }) => path.length < level && this.path.startsWith(path))
  }

  /** Returns whether there are references at `level`. */
  isCovered(level: number): boolean {
    return this.isInhabited(level) || this.references(level).length > 0
  }

  /** Returns the known peers that are responsible for a key of another partition and are `isWanted`. */
  responsibleFor(key: GridKey, isWanted: (peer: PeerId) => boolean): readonly Reference[] {
    return this.#positions.responsibleFor(key, isWanted)
  }

  /** Returns whether a peer is in the complementary subtree itself, and not only responsible for a larger one. */
  isInhabited(level: number): boolean {
    return (this.#groups.get(level)?.entries.length ?? 0) > 0
  }

  replicas(): readonly Reference[] {
    return this.#at(0)
  }

  /** Returns the peers above or below on the same path. */
  relatives(): readonly Reference[] {
    return this.#at(-1)
  }

  /** Returns the share of a level that did not answer the last request. */
  staleShare(level: number): number {
    const entries = this.#groups.get(level)?.entries ?? []
    return entries.length === 0 ? 1 : entries.filter(({ misses }) => misses > 0).length / entries.length
  }

  #at(number: number): readonly Reference[] {
    const group = this.#groups.get(number)
    if (group === undefined) return []
    return (group.sorted ??= group.entries.toSorted(compare).map(({ reference }) => reference))
  }

  #add(reference: Reference, isFirsthand: boolean, distanceMs: number, now: number): void {
    const group = this.#groupAt(reference.path)
    const quarter = quarterIn(group, reference.path)
    if (!isFirsthand && distanceMs >= group.refusedMs[quarter]!) return
    const entry: Entry = {
      reference,
      group,
      quarter,
      isFirsthand,
      distanceMs,
      reportedAt: now,
      misses: 0,
      tookMs: undefined,
    }
    group.counts[quarter]!++
    const last = group.entries.length < this.#boundOf(group) ? undefined : evicted(group, entry)
    if (last === entry) {
      group.counts[quarter]!--
      group.refusedMs[quarter] = distanceMs
      return
    }
    this.#entries.set(reference.peer, entry)
    group.entries.push(entry)
    changed(group)
    if (last !== undefined) this.#drop(last)
  }

  #replace(entry: Entry, reference: Reference, isFirsthand: boolean, now: number): void {
    const { isFirsthand: wasFirsthand, misses, reference: before } = entry
    const isMoved = reference.path !== before.path
    entry.reportedAt = now
    entry.isFirsthand = isFirsthand || (wasFirsthand && !isMoved)
    if (isFirsthand) entry.misses = 0
    const isSame = !isMoved && isEqual(reference, before)
    if (isSame && entry.misses === misses && entry.isFirsthand === wasFirsthand) return
    entry.reference = reference
    changed(entry.group)
    if (!isMoved) return
    this.#leave(entry)
    this.#join(entry)
    this.#trim(entry.group)
  }

  #groupAt(path: Path): Group {
    const number = groupOf(this.path, path)
    const known = this.#groups.get(number)
    if (known !== undefined) return known
    const group: Group = {
      number,
      entries: [],
      sorted: undefined,
      counts: Array(quarters).fill(0),
      refusedMs: Array(quarters).fill(Number.POSITIVE_INFINITY),
    }
    this.#groups.set(number, group)
    return group
  }

  #join(entry: Entry): void {
    const { path } = entry.reference
    const group = this.#groupAt(path)
    entry.group = group
    entry.quarter = quarterIn(group, path)
    group.counts[entry.quarter]!++
    group.entries.push(entry)
    changed(group)
  }

  #leave(entry: Entry): void {
    const { group } = entry
    group.counts[entry.quarter]!--
    group.entries.splice(group.entries.lastIndexOf(entry), 1)
    changed(group)
  }

  #drop(entry: Entry): void {
    this.#entries.delete(entry.reference.peer)
    this.#leave(entry)
  }

  #trim(group: Group): void {
    while (group.entries.length > this.#boundOf(group)) this.#drop(evicted(group))
  }

  #boundOf({ number }: Group): number {
    const { refsMax, replicasMax, relativesMax } = this.#bounds
    return number > 0 ? refsMax : number === 0 ? replicasMax : relativesMax
  }
}

/** Order: peers that answer, then those that reported themselves, then near ones. */
function compare(a: Entry, b: Entry): number {
  return a.misses - b.misses || Number(b.isFirsthand) - Number(a.isFirsthand) || a.distanceMs - b.distanceMs
}

function isEqual(a: Reference, b: Reference): boolean {
  return a.revision === b.revision && a.host === b.host && a.port === b.port
}

function changed(group: Group): void {
  group.sorted = undefined
  group.refusedMs.fill(Number.POSITIVE_INFINITY)
}

/** The last peer of the largest quarter. `latest` is counted already and not among the entries yet. */
function evicted({ entries, counts }: Group, latest?: Entry): Entry {
  const most = Math.max(...counts)
  let last: Entry | undefined
  const consider = (entry: Entry): void => {
    if (counts[entry.quarter] === most && (last === undefined || compare(entry, last) >= 0)) last = entry
  }
  for (const entry of entries) consider(entry)
  if (latest !== undefined) consider(latest)
  return last!
}

/** The next two bits below a level as a number; each is 0 at the end of the path, otherwise 1 or 2. */
function quarterIn({ number: level }: Group, path: Path): number {
  return level > 0 ? 3 * bitAt(path, level) + bitAt(path, level + 1) : 0
}

function bitAt(path: Path, index: number): number {
  return index < path.length ? path.charCodeAt(index) - 47 : 0
}
