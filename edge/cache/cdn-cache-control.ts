// Selects the cache directives for this cache: CDN-Cache-Control if valid and not empty, else Cache-Control (RFC 9213).
//
// With CDN-Cache-Control, neither Cache-Control nor Expires counts (§2.2). The field is forwarded, because the next
// cache may also belong to a CDN (§3.1).

import { parseDictionary } from 'structured-headers'
import { memoized } from '../semantics/memoized.ts'
import { type Field, fieldLines, fieldValue } from '../semantics/message.ts'
import { type Directives, parseDirectives } from './parse-cache-control.ts'

export interface Control {
  readonly directives: Directives
  /** True for CDN-Cache-Control; then Expires is ignored. */
  readonly targeted: boolean
}

export function controlOf(fields: readonly Field[]): Control {
  const text = fieldValue(fields, 'cdn-cache-control')
  const targeted = text !== undefined && parseTargeted(text)
  return targeted || { directives: parseDirectives(fieldLines(fields, 'cache-control')), targeted: false }
}

/** Returns false for an empty or invalid field, which must be ignored (§2.1). */
const parseTargeted = memoized((text): Control | false => {
  try {
    const members = parseDictionary(text)
    const directives = new Map<string, string | undefined>()
    for (const [name, [value]] of members) if (value !== false) directives.set(name, argumentOf(value))
    return members.size > 0 && { directives, targeted: true }
  } catch {
    return false
  }
})

/** Only integers are valid seconds (§2.1); other types must not be mistaken for them. */
function argumentOf(value: unknown): string | undefined {
  if (value === true) return undefined
  return Number.isInteger(value) ? `${value}` : `${typeof value} ${value}`
}
