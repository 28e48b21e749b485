// The text that is signed to add or remove a rule of a site. A rule may be large, so the text has its hash.

import { sha256 } from '@noble/hashes/sha2.js'
import { toHex, utf8 } from '../../base/bytes.ts'
import { textToSign } from '../../base/signed-texts.ts'

interface SignedFields {
  readonly id: string
  readonly at: number
  readonly summary: string
  /** Absent in a removal. */
  readonly rule?: object | undefined
  /** Date and signer of the removed rule. */
  readonly added?: { readonly at: number; readonly by: string } | undefined
}

export function ruleChangeText(
  network: string,
  name: string,
  { id, at, summary, rule, added }: SignedFields,
): string {
  return textToSign('INXT rule', {
    name,
    [rule === undefined ? 'remove' : 'add']: summary,
    id,
    hash: rule && toHex(sha256(utf8(JSON.stringify(rule, withSortedKeys)))),
    added: added && `${new Date(added.at).toISOString()} by ${added.by}`,
    at: new Date(at),
    network,
  })
}

function withSortedKeys(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
}
