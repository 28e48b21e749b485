// The requests and responses between edges about the values of a site, as JSON.

import * as v from 'valibot'
import { parseJson, wholeNumber } from '../../base/schema.ts'
import type { KeyRange, ListedKey, StoredValue, ValueStore } from './value-store.ts'

export type Question = {
  /** Owner of the name as the requesting edge sees it. */
  readonly owner?: string | undefined
} & (
  | { readonly kind: 'get'; readonly site: string; readonly key: string }
  | { readonly kind: 'put'; readonly site: string; readonly values: readonly KeyedValue[] }
  /** Replaces a value if it still has the version `expected`; 0 for a key without a value. */
  | { readonly kind: 'swap'; readonly site: string; readonly expected: number; readonly value: KeyedValue }
  | { readonly kind: 'list'; readonly site: string; readonly range: KeyRange }
  /** Requests the counters of secret-watch.ts, which cover all sites. */
  | { readonly kind: 'changes'; readonly site: string }
)

export type KeyedValue = readonly [key: string, value: StoredValue]

export interface Answer {
  /** After a failed swap, the value that is stored instead. */
  readonly value?: StoredValue | undefined
  readonly isSwapped?: boolean
  /** After a put, the highest version that was kept instead. */
  readonly kept?: number | undefined
  readonly keys?: readonly ListedKey[]
  readonly counters?: readonly number[] | undefined
}

export const changeCounters = 64

/** Answers from this edge's own store. Faults store/full, net/unreachable. */
export async function answerFrom(store: ValueStore, question: Question): Promise<Answer> {
  const { site } = question
  switch (question.kind) {
    case 'get':
      return { value: await store.get(site, question.key) }
    case 'list':
      return { keys: await store.list(site, question.range) }
    case 'changes':
      return {}
    case 'swap': {
      const [key, value] = question.value
      if (await store.swap(site, key, question.expected, value)) return { isSwapped: true }
      return { value: await store.get(site, key), isSwapped: false }
    }
    default: {
      let kept: number | undefined
      for (const [key, value] of question.values) {
        await store.put(site, key, value)
        const stored = (await store.get(site, key))?.version ?? 0
        if (stored > value.version) kept = Math.max(kept ?? 0, stored)
      }
      return { kept }
    }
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

const text = v.pipe(v.string(), v.maxLength(4096))
const version = v.pipe(v.number(), v.safeInteger())
const bytes = v.pipe(
  v.object({ base64: v.string() }),
  v.transform(({ base64 }) => Uint8Array.from(Buffer.from(base64, 'base64'))),
)
const facts = { version, metadata: v.optional(v.string()), expiresAt: v.optional(v.number()) }
const value = v.object({ ...facts, value: v.optional(bytes) })
const keyed = v.tuple([text, value])
const countMax = v.pipe(wholeNumber, v.minValue(1), v.maxValue(1000))
const about = { site: text, owner: v.optional(text) }
const question = v.variant('kind', [
  v.object({ kind: v.literal('changes'), ...about }),
  v.object({ kind: v.literal('get'), ...about, key: text }),
  v.object({ kind: v.literal('put'), ...about, values: v.array(keyed) }),
  v.object({ kind: v.literal('swap'), ...about, expected: version, value: keyed }),
  v.object({
    kind: v.literal('list'),
    ...about,
    range: v.object({ prefix: v.string(), after: v.string(), countMax }),
  }),
])
const answer = v.object({
  value: v.optional(value),
  isSwapped: v.optional(v.boolean()),
  kept: v.optional(version),
  counters: v.optional(v.pipe(v.array(version), v.length(changeCounters))),
  keys: v.optional(v.array(v.object({ ...facts, key: v.string(), isDeleted: v.boolean() }))),
})
const malformed = ['bytes/malformed', 'the message about stored values'] as const

/** Fault bytes/malformed. */
export const decodeQuestion = (message: Uint8Array): Question =>
  parseJson(question, Buffer.from(message).toString(), ...malformed) as Question

/** Fault bytes/malformed. */
export const decodeAnswer = (message: Uint8Array): Answer =>
  parseJson(answer, Buffer.from(message).toString(), ...malformed) as Answer
