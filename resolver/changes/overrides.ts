// What an owner or a tool has changed about the records that edges generate at a name.
//
// Overrides are entries of the name's NSEC set, such as `removed. HTTPS`. So they are merged, compacted and undone like
// records. See docs/design/dns.md.

import type { Entry } from './change.ts'
import type { RecordSet } from './record-sets.ts'

export interface Override {
  /**
   * `implied`: the name does not show the site of the claim. `removed`: the generated records of the type are left out.
   * `ttl`: transfers show them with the TTL of the entry.
   */
  readonly kind: 'implied' | 'removed' | 'ttl'
  readonly type: string
}

export const overrideType = 'NSEC'

/** The types that a site or an ALIAS gives a host. TXT stands for its DNSLink, or for the challenge of a wildcard. */
export const hostTypes: readonly string[] = ['A', 'AAAA', 'HTTPS', 'TXT']

interface Entries {
  entriesOf(name: string, type: string): readonly Entry[]
}

interface Editable extends Entries {
  edit(set: RecordSet): void
}

const dataOf = ({ kind, type }: Override): string => `${kind}. ${type}`

export function overrideOf({ data }: Entry): Override | undefined {
  const [, kind, type] = /^(implied|removed|ttl)\. (\w+)$/.exec(data) ?? []
  return type === undefined ? undefined : { kind: kind as Override['kind'], type }
}

/** A zone from a primary server may have real NSEC records. */
export function isOverrideSet({ type, entries }: Pick<RecordSet, 'type' | 'entries'>): boolean {
  return type === overrideType && entries.every(entry => overrideOf(entry) !== undefined)
}

export function findOverride(zone: Entries, name: string, override: Override): Entry | undefined {
  return zone.entriesOf(name, overrideType).find(({ data }) => data === dataOf(override))
}

export function isRemoved(zone: Entries, name: string, type: string): boolean {
  return findOverride(zone, name, { kind: 'removed', type }) !== undefined
}

/** Returns the entries that `name` would have with one more override. */
export function overridesWith(zone: Entries, name: string, override: Override, ttlS = 0): Entry[] {
  const data = dataOf(override)
  return [...zone.entriesOf(name, overrideType).filter(entry => entry.data !== data), { ttlS, data }]
}

export function addOverride(draft: Editable, name: string, override: Override, ttlS = 0): void {
  draft.edit({ name, type: overrideType, entries: overridesWith(draft, name, override, ttlS) })
}

export function dropOverrides(draft: Editable, name: string, isMeant: (override: Override) => boolean): void {
  const before = draft.entriesOf(name, overrideType)
  const entries = before.filter(entry => {
    const override = overrideOf(entry)
    return override === undefined || !isMeant(override)
  })
  if (entries.length < before.length) draft.edit({ name, type: overrideType, entries })
}

const impliedText = 'SITE ; implied'

/** For a zone that implies no records anyway, because it has no site or follows a primary. */
export function withoutImpliedLines(difference: readonly string[]): string[] {
  return difference.filter(line => !line.endsWith(` ${impliedText}`))
}

/** Returns the line of a difference for an override that is added or dropped. */
export function overrideLine(name: string, entry: Entry, isAdded: boolean): string {
  const { kind, type } = overrideOf(entry)!
  if (kind === 'ttl') return `${isAdded ? '+' : '-'} ${name} ${entry.ttlS} ${type} ; TTL of generated records`
  return `${isAdded ? '-' : '+'} ${name} ${kind === 'implied' ? impliedText : `${type} ; generated`}`
}
