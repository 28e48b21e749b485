// What a server that stores every record would make of an update (RFC 2136 §3.4.2), starting from the zone that
// transfers show. The other files of this folder turn the result into a change of the log.

import { Fault } from '../../base/fault.ts'
import type { Entry } from '../changes/change.ts'
import type { Draft } from '../changes/draft.ts'
import { keyRecords } from '../changes/key-records.ts'
import {
  entriesBeyond,
  isMadeByEdges,
  isSameData,
  setsOfRecords,
  singleTypes,
} from '../changes/record-sets.ts'
import type { ZoneRecords } from '../changes/zone-records.ts'

export type Operation =
  | { readonly kind: 'add'; readonly entry: Entry }
  | { readonly kind: 'delete'; readonly data: string }
  | { readonly kind: 'clear' }

export interface WantedSet {
  readonly name: string
  readonly type: string
  readonly shown: readonly Entry[]
  wanted: readonly Entry[]
  readonly operations: Operation[]
}

export class WantedZone {
  readonly before: ZoneRecords
  readonly #names = new Map<string, Map<string, WantedSet>>()

  constructor(before: ZoneRecords) {
    this.before = before
  }

  /** Returns the types that transfers show at a name, and those that the update has touched. */
  setsAt(name: string): WantedSet[] {
    return [...this.#at(name).values()]
  }

  set(name: string, type: string): WantedSet {
    const sets = this.#at(name)
    return sets.getOrInsert(type, { name, type, shown: [], wanted: [], operations: [] })
  }

  /** Without a type, it applies to all sets of the name but those that a zone cannot lose. */
  apply(name: string, type: string | undefined, operation: Operation): void {
    const sets =
      type === undefined
        ? this.setsAt(name).filter(set => set.type !== 'SOA' && !isMadeByEdges(set))
        : [this.set(name, type)]
    for (const set of sets) {
      set.wanted = withOperation(set.type, set.wanted, operation)
      set.operations.push(operation)
    }
  }

  touched(): WantedSet[] {
    return [...this.#names.keys()].flatMap(name => this.setsAt(name).filter(set => set.operations.length > 0))
  }

  #at(name: string): Map<string, WantedSet> {
    let sets = this.#names.get(name)
    if (sets !== undefined) return sets
    const { log, around, isSigned } = this.before
    const keys = name === '@' && isSigned ? keyRecords(log, around.lacksDs) : []
    const records = [...this.before.at(name, 'transfers').records, ...keys]
    sets = new Map()
    for (const { type, entries } of setsOfRecords(records, log.apex)) {
      const shown = withTtl(entries, Math.min(...entries.map(({ ttlS }) => ttlS)))
      sets.set(type, { name, type, shown, wanted: shown, operations: [] })
    }
    this.#names.set(name, sets)
    return sets
  }
}

const withTtl = (entries: readonly Entry[], ttlS: number): Entry[] =>
  entries.map(entry => ({ ...entry, ttlS }))

function withOperation(type: string, entries: readonly Entry[], operation: Operation): readonly Entry[] {
  if (operation.kind === 'clear') return []
  if (operation.kind === 'delete')
    return entries.filter(({ data }) => !isSameData(type, data, operation.data))
  const { entry } = operation
  if (singleTypes.includes(type)) return [entry]
  // All records of a set have one TTL (RFC 2181 §5.2).
  return [...withTtl(without(type, entries, [entry]), entry.ttlS), entry]
}

/** Returns the entries whose data is not among `others`. */
export function without<T extends Pick<Entry, 'data'>>(
  type: string,
  entries: readonly T[],
  others: readonly Pick<Entry, 'data'>[],
): T[] {
  const keyOf = ({ data }: Pick<Entry, 'data'>): string => (type === 'TXT' ? data : data.toLowerCase())
  const known = new Set(others.map(keyOf))
  return entries.filter(entry => !known.has(keyOf(entry)))
}

export function hasSameData(
  type: string,
  a: readonly Pick<Entry, 'data'>[],
  b: readonly Pick<Entry, 'data'>[],
): boolean {
  return without(type, a, b).length + without(type, b, a).length === 0
}

/** Names in NS records are equal in any case. In other records, the case of the data may matter. */
export function isChanged({ type, shown, wanted }: WantedSet): boolean {
  if (shown[0]?.ttlS !== wanted[0]?.ttlS || !hasSameData(type, shown, wanted)) return true
  return type !== 'NS' && entriesBeyond(wanted, shown).length > 0
}

/**
 * Applies the operations to the stored records alone. Those that stay keep their weights and checks, which an update
 * cannot express. `generated` are not stored.
 */
export function storeOperations(draft: Draft, set: WantedSet, generated: readonly Entry[] = []): void {
  const { name, type, operations } = set
  const stored = draft.entriesOf(name, type)
  const hidden = without(type, stored, set.shown)
  const deletesHidden = operations.some(
    one => one.kind === 'delete' && without(type, hidden, [one]).length < hidden.length,
  )
  if (!isChanged(set) && !deletesHidden) return
  const result = operations.reduce((entries, operation) => withOperation(type, entries, operation), stored)
  const entries = without(type, set.wanted.length === 0 ? [] : result, generated).map(entry => ({
    ...stored.find(({ data }) => data === entry.data),
    ...entry,
  }))
  if (operations.some(({ kind }) => kind === 'clear')) draft.replace({ name, type, entries })
  else draft.edit({ name, type, entries })
}

export function storeWanted(draft: Draft, { name, type, wanted }: WantedSet): void {
  draft.replace({ name, type, entries: wanted })
}

export const refusal = (why: string): Fault => new Fault('input/invalid', why)
