// The names of a log that have records, in canonical order. An index is immutable.
//
// It also marks the few names that matter beyond their own answers, so that nobody has to search the zone for them.

import { toHex } from '../../base/bytes.ts'
import { type MapPatch, SortedMap } from '../../base/sorted-map.ts'
import { canonicalKey, foldCase, isWithin, type Name, rootName } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import type { Entry } from './change.ts'
import { isOverrideSet, overrideType } from './overrides.ts'
import { dataOfEntry, isMadeByEdges, type RecordSet, relativeName } from './record-sets.ts'

/** `clash` is a CNAME beside other records, and `to NAME` a CNAME or ALIAS with that target in the zone. */
export type Mark = 'SITE' | 'ALIAS' | 'check' | 'clash' | 'NSEC' | `NSEC3 ${string}` | `to ${string}`

/** Record sets of one name, sorted by type. Never empty. */
export type NamedSets = readonly RecordSet[]

export interface IndexPatch {
  readonly all: MapPatch
  readonly marks: MapPatch
  readonly overrides: MapPatch
  readonly recordCount: number
}

export class NameIndex {
  /** Keyed by `nameKey`. */
  readonly all: SortedMap<NamedSets>
  /** Keyed by `nameKey`. They are kept apart, because an override does not make its name exist. */
  readonly overrides: SortedMap<RecordSet>
  readonly recordCount: number
  readonly #apex: Name
  readonly #marks: SortedMap<string>

  constructor(
    apex: Name,
    all = new SortedMap<NamedSets>(),
    marks = new SortedMap<string>(),
    recordCount = 0,
    overrides = new SortedMap<RecordSet>(),
  ) {
    this.overrides = overrides
    this.all = all
    this.recordCount = recordCount
    this.#apex = apex
    this.#marks = marks
  }

  setsAt(name: string): readonly RecordSet[] {
    const key = nameKey(name)
    const sets = this.all.get(key) ?? []
    const overrides = this.overrides.get(key)
    return overrides === undefined ? sets : [...sets, overrides]
  }

  entriesOf(name: string, type: string): readonly Entry[] {
    return this.setsAt(name).find(set => set.type === type)?.entries ?? []
  }

  marked(mark: Mark): string[] {
    return [...this.#marks.values(`${mark}\n`)]
  }

  /** Returns the last name with a mark whose key is not after `key`. */
  markedBefore(mark: Mark, key: string): string | undefined {
    const found = this.#marks.atOrBefore(`${mark}\n${key}`)
    return found?.[0].startsWith(`${mark}\n`) ? found[1] : undefined
  }

  /** Encodes the difference for another thread, without the history of the sets. */
  patchFrom(earlier: NameIndex | undefined): IndexPatch {
    const plain = (sets: NamedSets) => sets.map(({ name, type, entries }) => ({ name, type, entries }))
    return {
      all: this.all.patchFrom(earlier?.all, plain),
      marks: this.#marks.patchFrom(earlier === undefined ? undefined : earlier.#marks),
      overrides: this.overrides.patchFrom(earlier?.overrides),
      recordCount: this.recordCount,
    }
  }

  patched({ all, marks, overrides, recordCount }: IndexPatch): NameIndex {
    return new NameIndex(
      this.#apex,
      this.all.patched(all),
      this.#marks.patched(marks),
      recordCount,
      this.overrides.patched(overrides),
    )
  }

  /** A set without entries is removed. Throws a Fault for invalid data. */
  with(set: RecordSet): NameIndex {
    const { name, type, entries } = set
    if (type !== overrideType) return this.#with(set, this.overrides)
    const isOverride = entries.length > 0 && isOverrideSet(set)
    const overrides = this.overrides.with(nameKey(name), isOverride ? { name, type, entries } : undefined)
    return this.#with(isOverride ? { name, type, entries: [] } : set, overrides)
  }

  #with(set: RecordSet, overrides: SortedMap<RecordSet>): NameIndex {
    const key = nameKey(set.name)
    const before = this.all.get(key) ?? []
    const others = before.filter(({ type }) => type !== set.type)
    const after =
      set.entries.length === 0 ? others : others.concat(set).sort((a, b) => (a.type < b.type ? -1 : 1))
    let marks = this.#marks
    for (const mark of marksOf(before, this.#apex)) marks = marks.with(`${mark}\n${key}`, undefined)
    for (const mark of marksOf(after, this.#apex)) marks = marks.with(`${mark}\n${key}`, set.name)
    const removed = before.find(({ type }) => type === set.type)?.entries.length ?? 0
    const all = this.all.with(key, after.length === 0 ? undefined : after)
    return new NameIndex(this.#apex, all, marks, this.recordCount + set.entries.length - removed, overrides)
  }
}

/** Returns what `nsecKey` returns, for the name of a record set. The keys of names below begin with it and a zero. */
export function nameKey(name: string): string {
  if (name === '@') return ''
  if (name.includes('\\')) return `\0${canonicalKey(absoluteName(name, rootName))}`
  return [...name.split('.'), ''].reverse().join('\0')
}

/** Returns the name in the zone that an ALIAS or CNAME points to. */
export function targetOf(entry: Entry, apex: Name): string | undefined {
  const data = dataOfEntry('CNAME', entry)
  const target = data.kind === 'host' ? foldCase(data.host) : undefined
  return target !== undefined && isWithin(target, apex) ? relativeName(target, apex) : undefined
}

/** `octets` are the data of NSEC3 or NSEC3PARAM. The flags may differ within a chain (RFC 5155 §3.2). */
export function chainMark(octets: Uint8Array): Mark {
  return `NSEC3 ${octets[0]} ${toHex(octets.subarray(2, 5 + (octets[4] ?? 0)))}`
}

function marksOf(sets: readonly RecordSet[], apex: Name): Mark[] {
  const marks: Mark[] = []
  for (const { type, entries } of sets) {
    if (type === 'SITE' || type === 'ALIAS' || type === 'NSEC') marks.push(type)
    if (type === 'CNAME' && sets.some(set => set.type !== type && !isMadeByEdges(set))) marks.push('clash')
    if (entries.some(({ check }) => check)) marks.push('check')
    if (type === 'NSEC3')
      for (const entry of entries) marks.push(chainMark(dataOctets(dataOfEntry(type, entry))))
    const target = type === 'CNAME' || type === 'ALIAS' ? targetOf(entries[0]!, apex) : undefined
    if (target !== undefined) marks.push(`to ${target}`)
  }
  return marks
}
