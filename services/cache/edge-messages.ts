// The requests and responses between edges about the values of a site, as JSON.

import { Fault } from '../../base/fault.ts'
import type { KeyRange, ListedKey, StoredValue, ValueStore } from './value-store.ts'

export type Question = {
  /** The asking edge sees this owner of the name. Edges of earlier versions send none. */
  readonly owner?: string | undefined
} & (
  | { readonly kind: 'get'; readonly site: string; readonly key: string }
  | { readonly kind: 'put'; readonly site: string; readonly values: readonly KeyedValue[] }
  /** Replaces a value if it still has the version `expected`; 0 for a key without a value. */
  | { readonly kind: 'swap'; readonly site: string; readonly expected: number; readonly value: KeyedValue }
  | { readonly kind: 'list'; readonly site: string; readonly range: KeyRange }
)

export type KeyedValue = readonly [key: string, value: StoredValue]

export interface Answer {
  /** After a swap that replaced nothing, it is the value that is stored instead. */
  readonly value?: StoredValue | undefined
  readonly isSwapped?: boolean
  readonly keys?: readonly ListedKey[]
}

/** Answers from this edge's own store. Faults store/full, net/unreachable. */
export async function answerFrom(store: ValueStore, question: Question): Promise<Answer> {
  const { site } = question
  switch (question.kind) {
    case 'get':
      return { value: await store.get(site, question.key) }
    case 'list':
      return { keys: await store.list(site, question.range) }
    case 'swap': {
      const [key, value] = question.value
      if (await store.swap(site, key, question.expected, value)) return { isSwapped: true }
      return { value: await store.get(site, key), isSwapped: false }
    }
    default:
      for (const [key, value] of question.values) await store.put(site, key, value)
      return {}
  }
}

export function encodeMessage(message: Question | Answer): Uint8Array {
  return Buffer.from(JSON.stringify(message, withBase64))
}

/** A Buffer reaches a replacer as JSON already, so it is taken from its object. */
function withBase64(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const original = key === 'value' ? this[key] : undefined
  return original instanceof Uint8Array ? { base64: Buffer.from(original).toString('base64') } : value
}

/** Fault bytes/malformed. */
export function decodeQuestion(bytes: Uint8Array): Question {
  const { kind, site, key, values, range, expected, value, owner } = decode(bytes)
  const isText = (value: unknown): value is string => typeof value === 'string' && value.length <= 4096
  if (isText(site)) {
    const about = { site, ...(isText(owner) && { owner }) }
    if (kind === 'get' && isText(key)) return { kind, ...about, key }
    if (kind === 'list' && isRange(range)) return { kind, ...about, range }
    const isKeyed = (one: unknown): one is KeyedValue =>
      Array.isArray(one) && isText(one[0]) && isValue(one[1])
    if (kind === 'put' && Array.isArray(values) && values.every(isKeyed)) return { kind, ...about, values }
    if (kind === 'swap' && Number.isSafeInteger(expected) && isKeyed(value))
      return { kind, ...about, expected: expected as number, value }
  }
  throw malformed()
}

/** Fault bytes/malformed. */
export function decodeAnswer(bytes: Uint8Array): Answer {
  const { value, keys, isSwapped } = decode(bytes)
  const isListed = (one: Record<string, unknown>): boolean =>
    typeof one?.['key'] === 'string' && typeof one['isDeleted'] === 'boolean' && isValue(one)
  if (value !== undefined && !isValue(value)) throw malformed()
  if (keys !== undefined && !(Array.isArray(keys) && keys.every(isListed))) throw malformed()
  return {
    value: value as StoredValue | undefined,
    ...(isSwapped !== undefined && { isSwapped: isSwapped === true }),
    ...(keys !== undefined && { keys: keys as ListedKey[] }),
  }
}

function decode(bytes: Uint8Array): Record<string, unknown> {
  try {
    const message = JSON.parse(Buffer.from(bytes).toString(), (_, value) =>
      typeof value?.base64 === 'string' ? Uint8Array.from(Buffer.from(value.base64, 'base64')) : value,
    )
    if (typeof message === 'object' && message !== null) return message
  } catch {
    // reported below
  }
  throw malformed()
}

function isRange(range: unknown): range is KeyRange {
  const { prefix, after, countMax } = (range ?? {}) as Record<string, unknown>
  const isCount = Number.isInteger(countMax) && (countMax as number) > 0 && (countMax as number) <= 1000
  return typeof prefix === 'string' && typeof after === 'string' && isCount
}

function isValue(value: unknown): boolean {
  const one = (value ?? {}) as Record<string, unknown>
  const isOptional = (part: unknown, type: string): boolean => part === undefined || typeof part === type
  return (
    Number.isSafeInteger(one['version']) &&
    (one['value'] === undefined || one['value'] instanceof Uint8Array) &&
    isOptional(one['metadata'], 'string') &&
    isOptional(one['expiresAt'], 'number')
  )
}

function malformed(): Fault {
  return new Fault('bytes/malformed', 'the message about stored values does not follow its format')
}
