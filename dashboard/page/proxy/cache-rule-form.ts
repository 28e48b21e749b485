// The form of a cache rule, and its place in the text of `_proxy.json`. The edges' parser validates the values.

import { rulesIn, textOfRules } from './origin-rules.ts'

/** A rule as the file spells it: a list may be a single value, and a time a number. */
export type WrittenRule = Readonly<Record<string, unknown>>
/** An unchecked box has no value. */
type Values = Readonly<Record<string, string | undefined>>

const switches = ['bypass', 'ignoreReloads'] as const
const times = ['lifetime', 'defaultLifetime', 'staleOnError'] as const
const nameLists = ['bypassCookies', 'ignoreCookies', 'keyCookies', 'ignoreQuery', 'keyQuery'] as const
const fields = ['path', ...switches, ...times, ...nameLists] as const
export type RuleField = (typeof fields)[number]

const isIn = (list: readonly string[], field: string): boolean => list.includes(field)
export const listOf = (value: unknown): string[] => [value ?? []].flat().map(String)

export const cacheRulesIn = (text: string): readonly WrittenRule[] => rulesIn(text).cache ?? []

export function fieldText(rule: WrittenRule, field: RuleField): string {
  if (isIn(switches, field)) return rule[field] === true ? 'on' : ''
  return listOf(rule[field]).join(field === 'path' ? '\n' : ' ')
}

function fieldValue(field: RuleField, text: string): unknown {
  if (text === '') return undefined
  if (isIn(switches, field)) return true
  if (isIn(times, field)) return text
  const items = text.split(field === 'path' ? '\n' : /[\s,]+/).flatMap(item => item.trim() || [])
  return field === 'path' && items.length === 1 ? items[0] : items
}

/** Replaces the rule at `index`, or adds one. Only the fields that differ are written. */
export function withCacheRule(text: string, index: number | undefined, values: Values): string {
  const cache = [...cacheRulesIn(text)]
  const before = index === undefined ? {} : (cache.splice(index, 1)[0] ?? {})
  const rule: Record<string, unknown> = { ...before }
  for (const field of fields) {
    const typed = values[field]?.trim() ?? ''
    if (typed !== fieldText(before, field)) rule[field] = fieldValue(field, typed)
  }
  cache.splice(Number(values['position'] ?? index ?? cache.length), 0, rule)
  const isSame = JSON.stringify(cache) === JSON.stringify(cacheRulesIn(text))
  return isSame ? text : textOfRules({ ...rulesIn(text), cache })
}

export function withoutCacheRule(text: string, index: number): string {
  return textOfRules({ ...rulesIn(text), cache: cacheRulesIn(text).filter((_, i) => i !== index) })
}

/** Describes a rule, one sentence for each field. */
export function effectsOf(rule: WrittenRule): string[] {
  if (rule['bypass'] === true) return ['Never cached.']
  const time = (field: RuleField): string => fieldText(rule, field).replace(/\d$/, '$& s')
  const names = (field: RuleField): string => listOf(rule[field]).join(', ')
  return [
    time('lifetime') ? `Cached for ${time('lifetime')}.` : 'Cached as the origin says.',
    !time('lifetime') &&
      time('defaultLifetime') &&
      `If it says nothing, cached for ${time('defaultLifetime')}.`,
    time('staleOnError') && `Replaces errors for ${time('staleOnError')} after it expires.`,
    rule['ignoreReloads'] === true && 'Reloads do not reach the origin.',
    names('bypassCookies') && `Not cached with the cookies ${names('bypassCookies')}.`,
    names('ignoreCookies') && `Removes the cookies ${names('ignoreCookies')}.`,
    names('keyCookies') && `Cached separately by the cookies ${names('keyCookies')}.`,
    names('ignoreQuery') && `Removes the parameters ${names('ignoreQuery')}.`,
    rule['keyQuery'] !== undefined &&
      (names('keyQuery') ? `Keeps only the parameters ${names('keyQuery')}.` : 'Removes all parameters.'),
  ].flatMap(sentence => sentence || [])
}
