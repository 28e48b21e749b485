// Says for every key of a host's configuration, at every depth, whether it is applied, harmless, or named to the user.

import { isEmpty } from './config-files.ts'
import type { SiteDraft } from './site-draft.ts'

/**
 * A rule covers everything below its key. A note says what differs here, and a refusal what to do instead. A
 * `guard` is a refusal of a key that may protect something.
 */
export type KeyRule = 'applied' | 'harmless' | readonly [kind: 'note' | 'refuse' | 'guard', text: string]

/** `*` stands for any other name. The items of a list have the keys of the list. */
export interface KeyTable {
  readonly [key: string]: KeyRule | KeyTable
}

export function keysWith(rule: KeyRule, names: string): KeyTable {
  return Object.fromEntries(names.split(/\s+/).map(name => [name, rule]))
}

const isRule = (entry: KeyRule | KeyTable): entry is KeyRule =>
  typeof entry === 'string' || Array.isArray(entry)

/** Yields the path and the rule of each key that has a value. The rule is undefined for an unknown key. */
export function* keysOf(
  table: KeyTable,
  value: unknown,
  above = '',
): Generator<[path: string, rule: KeyRule | undefined]> {
  if (Array.isArray(value)) for (const item of value) yield* keysOf(table, item, above)
  else if (typeof value === 'object' && value !== null)
    for (const [key, inner] of Object.entries(value)) {
      if (isEmpty(inner)) continue
      const entry = Object.hasOwn(table, key)
        ? table[key]
        : typeof inner === 'object'
          ? table['*']
          : undefined
      if (entry === undefined || isRule(entry)) yield [above + key, entry]
      else yield* keysOf(entry, inner, `${above}${key}.`)
    }
}

export function hasRefusedKey(table: KeyTable, value: unknown): boolean {
  return [...keysOf(table, value)].some(([, rule]) => rule?.[0] === 'refuse' || rule?.[0] === 'guard')
}

/** `source` names the file. `unknownRule` applies to unknown keys at the top; deeper ones get a note. */
export function nameKeys(
  draft: Pick<SiteDraft, 'notes' | 'refuse'>,
  source: string,
  table: KeyTable,
  config: unknown,
  unknownRule?: KeyRule,
): void {
  for (const [path, known] of new Map(keysOf(table, config))) {
    const rule = known ?? (path.includes('.') ? undefined : unknownRule) ?? ['note', 'the key is unknown']
    if (typeof rule === 'string') continue
    if (rule[0] === 'note') draft.notes.push(`${source}: "${path}" has no effect: ${rule[1]}`)
    else draft.refuse(`${source}: "${path}"`, rule[1], rule[0] === 'guard' ? path : undefined)
  }
}
