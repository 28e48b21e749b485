// What follows from the changes of a log. A new state shares all that its changes do not touch with the one before.
//
// A log forgets changes that neither the zone nor the recent history needs. All edges must forget the same changes,
// because they compare the digests of their logs.

import { SortedMap } from '../../base/sorted-map.ts'
import type { Work } from '../../base/work-in-steps.ts'
import type { Name } from '../wire/name.ts'
import { type Change, commonSeries, inOrder, seriesOf, settingNames, type ZoneSettings } from './change.ts'
import { isAboutKeys, KeyRights } from './key-rights.ts'
import { type LoggedSet, type LoggedWrite, mergeWrites, neededWrites } from './merge-writes.ts'
import { NameIndex } from './name-index.ts'
import { type RecordSet, setKey } from './record-sets.ts'
import { Referrers } from './referrers.ts'

export interface LogState {
  /** Oldest first. */
  readonly changes: readonly Change[]
  /** Reference count by change id: how often record sets need the change's writes. */
  readonly needs: SortedMap<number>
  readonly sets: SortedMap<LoggedSet>
  readonly names: NameIndex
  readonly referrers: Referrers
  readonly rights: KeyRights
  readonly settings: ZoneSettings
  /** The change that gave each setting its value. */
  readonly setters: { readonly [Setting in keyof ZoneSettings]?: Change }
  /** Last complete change, which supersedes all writes with a lower sequence number. */
  readonly complete: Change | undefined
  /** The furthest-reaching compaction of each series. */
  readonly compactions: SortedMap<Change>
  /** Newest first. */
  readonly recent: readonly Change[]
  readonly bytes: number
  /** The sum of `bytesOfSet` for all sets. */
  readonly zoneBytes: number
}

/** Number and size of the latest changes kept for `inxt domain dns history`. */
const historyMax = 100
const historyBytesMax = 512 * 1024

export function emptyState(apex: Name): LogState {
  return {
    changes: [],
    needs: new SortedMap(),
    sets: new SortedMap(),
    names: new NameIndex(apex),
    referrers: new Referrers(apex),
    rights: new KeyRights([]),
    settings: {},
    setters: {},
    complete: undefined,
    compactions: new SortedMap(),
    recent: [],
    bytes: 0,
    zoneBytes: 0,
  }
}

/** Returns the size of a set in a JSON list. */
export function bytesOfSet({ name, type, entries }: RecordSet): number {
  return entries.length === 0 ? 0 : JSON.stringify({ name, type, entries }).length + 1
}

/** `added` are new to `state`, and in order. Returns `state` itself if it needs none of them. */
export function* stateWith(state: LogState, added: readonly Change[], apex: Name): Work<LogState> {
  const rights = added.some(isAboutKeys) ? new KeyRights(merged(state.rights.changes, added)) : state.rights
  const isPermitted = (change: Change): boolean => rights.refusalOf(change) === undefined
  const fresh = yield* filtered(added, isPermitted)
  const old = rights === state.rights ? state.changes : yield* filtered(state.changes, isPermitted)
  const complete = later(
    state.complete,
    fresh.findLast(({ isComplete }) => isComplete),
  )
  // Both a complete change and a revocation may end writes anywhere in the zone.
  if (complete !== state.complete || old.length < state.changes.length)
    return yield* extended({ ...emptyState(apex), rights, complete }, merged(old, fresh))
  const next = yield* extended({ ...state, rights }, fresh)
  const isSame =
    next.changes.length === old.length && fresh.every(({ id }) => next.needs.get(id) === undefined)
  return isSame ? state : next
}

function* filtered(changes: readonly Change[], isWanted: (change: Change) => boolean): Work<Change[]> {
  const wanted: Change[] = []
  for (const change of changes) {
    if (isWanted(change)) wanted.push(change)
    yield
  }
  return wanted
}

const endOf = (change: Change | undefined): number =>
  Math.min(change?.compaction?.ended ?? 0, change?.sequence ?? 0)

/** Returns the first sequence number at which the writes of a series still apply. */
export function startOf({ complete, compactions }: LogState, series: string): number {
  return Math.max(complete?.sequence ?? 0, endOf(compactions.get(series)))
}

export function isEnded({ compactions }: Pick<LogState, 'compactions'>, change: Change): boolean {
  return change.sequence < endOf(compactions.get(seriesOf(change)))
}

function withCompactions(known: SortedMap<Change>, added: readonly Change[]): SortedMap<Change> {
  let compactions = known
  for (const change of added) {
    if (change.compaction === undefined || seriesOf(change) === commonSeries) continue
    const last = compactions.get(seriesOf(change))
    if (last === undefined || (endOf(change) - endOf(last) || inOrder(change, last)) > 0)
      compactions = compactions.with(seriesOf(change), change)
  }
  return compactions
}

function* extended(state: LogState, offered: readonly Change[]): Work<LogState> {
  const { complete, rights } = state
  let { needs, sets, names, referrers, bytes, zoneBytes, settings, setters } = state
  const compactions = withCompactions(state.compactions, offered)
  const hasEnded = (change: Change): boolean => isEnded({ compactions }, change)
  const fresh = yield* filtered(offered, change => !hasEnded(change))
  const isCompacted = compactions !== state.compactions
  const ended = new Set(isCompacted ? yield* filtered(state.changes, hasEnded) : [])
  const lastCompactions = fresh.flatMap(one => (one.compaction && state.compactions.get(seriesOf(one))) ?? [])
  /** Changes that may have become obsolete, with the delta of their reference count. */
  const touched = new Map(
    [...state.recent, ...Object.values(setters), ...lastCompactions, ...ended, ...fresh].map(change => [
      change!,
      0,
    ]),
  )
  const count = (set: LoggedSet | undefined, step: number): void => {
    for (const { change } of set ? neededWrites(set) : [])
      touched.set(change, (touched.get(change) ?? 0) + step)
  }
  const counts = ({ sequence }: Change): boolean => sequence >= (complete?.sequence ?? 0)
  for (const [key, written] of yield* writesBySet([...ended, ...fresh].filter(counts))) {
    const before = sets.get(key)
    const writes = (before?.writes ?? []).concat(written).filter(({ change }) => !ended.has(change))
    const set =
      writes.length === 0 ? undefined : mergeWrites(writes.sort((a, b) => inOrder(a.change, b.change)))
    count(before, -1)
    count(set, 1)
    sets = sets.with(key, set)
    names = names.with(set ?? { ...before!, entries: [] })
    referrers = referrers.with(before, set)
    zoneBytes += (set ? bytesOfSet(set) : 0) - (before ? bytesOfSet(before) : 0)
    yield
  }
  for (const name of settingNames) {
    const last = later(
      setters[name],
      fresh.findLast(change => change[name] !== undefined),
    )
    if (last === setters[name]) continue
    setters = { ...setters, [name]: last }
    settings = { ...settings, [name]: last![name] }
    if (name === 'edges' && (last!.admitted ?? settings.admitted))
      settings = { ...settings, admitted: last!.admitted }
  }
  const all = merged(ended.size === 0 ? state.changes : state.changes.filter(one => !ended.has(one)), fresh)
  const recent = recentOf(all)
  const kept = new Set([...recent, ...Object.values(setters), complete])
  const forgotten = new Set<Change>()
  for (const [change, step] of touched) {
    const before = needs.get(change.id)
    const after = (before ?? 0) + step
    const isKept =
      after > 0 || kept.has(change) || isAboutKeys(change) || compactions.get(seriesOf(change)) === change
    if (!isKept || after !== before) needs = needs.with(change.id, isKept ? after : undefined)
    bytes += (Number(isKept) - Number(before !== undefined)) * change.signed.body.length
    if (!isKept && !ended.has(change)) forgotten.add(change)
    yield
  }
  for (const key of (yield* writesBySet([...forgotten].filter(counts))).keys()) {
    const set = sets.get(key)!
    const rest = { ...set, writes: set.writes.filter(({ change }) => !forgotten.has(change)) }
    sets = sets.with(key, rest)
    names = names.with(rest)
    yield
  }
  const changes = forgotten.size === 0 ? all : all.filter(change => !forgotten.has(change))
  const zone = { sets, names, referrers, zoneBytes, settings, setters }
  return { ...zone, changes, needs, rights, complete, compactions, recent, bytes }
}

function* writesBySet(changes: readonly Change[]): Work<Map<string, LoggedWrite[]>> {
  const bySet = new Map<string, LoggedWrite[]>()
  for (const change of changes) {
    for (const write of change.writes) {
      const key = setKey(write)
      const others = bySet.get(key)
      if (others === undefined) bySet.set(key, [{ change, write }])
      else others.push({ change, write })
      yield
    }
  }
  return bySet
}

function later(a: Change | undefined, b: Change | undefined): Change | undefined {
  return a === undefined || (b !== undefined && inOrder(a, b) < 0) ? b : a
}

/** Both lists are in order. */
function merged(old: readonly Change[], added: readonly Change[]): Change[] {
  const all = old.concat(added)
  return later(old.at(-1), added[0]) === added[0] ? all : all.sort(inOrder)
}

function recentOf(changes: readonly Change[]): Change[] {
  let bytes = 0
  const latest = changes.slice(-historyMax).reverse()
  return latest.filter(({ signed }) => (bytes += signed.body.length) <= historyBytesMax)
}
