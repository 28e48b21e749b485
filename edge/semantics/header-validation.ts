// Validates header fields of responses before they are sent.
//
// A line break in a value would inject a field or a response (CWE-113).

import { memoized } from './memoized.ts'
import type { Field } from './message.ts'

export type FieldNameKind = 'plain' | 'of the connection' | 'malformed'

const token = /^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what must not be there
const badValue = /[\0-\x08\x0a-\x1f\x7f]|[^\0-\xff]/
const ofConnections = new Set(['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding'])

export const kindOfName = memoized((name): FieldNameKind => {
  if (!token.test(name)) return 'malformed'
  return ofConnections.has(name.toLowerCase()) ? 'of the connection' : 'plain'
})

export function areValid(fields: readonly Field[]): boolean {
  for (const [name, value] of fields)
    if (kindOfName(name) === 'malformed' || badValue.test(value)) return false
  return true
}
