// Validates header fields of responses before they are sent.
//
// A line break in a value would inject a field or a response (CWE-113).

import { memoized } from './memoized.ts'
import type { Field } from './message.ts'
import { RecentFields } from './recent-fields.ts'

export type FieldNameKind = 'plain' | 'of the connection' | 'malformed'

const token = /^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/
const badValue = /[^\t\x20-\x7e\x80-\xff]/
const ofConnections = new Set(['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding'])

export const kindOfName = memoized((name): FieldNameKind => {
  if (!token.test(name)) return 'malformed'
  return ofConnections.has(name.toLowerCase()) ? 'of the connection' : 'plain'
})

export const isValidValue = (value: string): boolean => !badValue.test(value)

const valid = new RecentFields<true>()

/** The first `skipped` fields are known to be valid. */
export function areValid(fields: readonly Field[], skipped = 0): boolean {
  for (let i = skipped; i < fields.length; i++) {
    if (valid.get(fields, i)) continue
    if (kindOfName(fields[i]![0]) === 'malformed' || badValue.test(fields[i]![1])) return false
    valid.set(fields, i, true)
  }
  return true
}
