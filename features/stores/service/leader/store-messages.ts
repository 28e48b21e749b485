// What edges send each other about a store: one-way messages among its members, and requests of any edge of the site.
//
//   message = length of the JSON (4) | JSON | bytes
//
// In the JSON, `{ "$": n }` stands for the next n of the bytes.

import * as v from 'valibot'
import { Fault } from '../../../../base/fault.ts'
import { type Infer, parse, type Schema, wholeNumber } from '../../../../base/schema.ts'
import { sqlRequestSchema, sqlResultSchema } from '../../../../services/key-value/api/database-requests.ts'
import { entryKinds, pointer, storeId } from '../../../../services/key-value/store-log.ts'
import { leaseMessages, position } from '../../../../services/lease.ts'

const bytes = v.custom<Uint8Array>(value => value instanceof Uint8Array)
const text = v.pipe(v.string(), v.maxLength(4096))
const epoch = wholeNumber

const append = v.object({
  kind: v.literal('append'),
  epoch,
  /** Echoed in the reply, so that the leader can ignore replies from before it last backtracked. */
  round: wholeNumber,
  from: v.pipe(wholeNumber, v.minValue(1)),
  /** Epoch of the entry before `from`; absent at the start of the leader's log. */
  before: v.optional(epoch),
  entries: v.array(v.object({ epoch, kind: v.picklist(entryKinds), bytes })),
  commit: wholeNumber,
  /** A copy that reaches this index has everything that any leader has committed. */
  enough: wholeNumber,
})

const appended = v.object({
  kind: v.literal('appended'),
  epoch,
  round: wholeNumber,
  isAccepted: v.boolean(),
  /** Index up to which the copy matches the leader's log. After a rejection, the leader resumes after it. */
  index: wholeNumber,
  isVoter: v.boolean(),
})

/** Edges name a store by the label and its owner, so that they exchange nothing while they disagree about a sale. */
const about = { site: text, owner: text }

export const memberMessage = v.object({
  ...about,
  id: storeId,
  message: v.variant('kind', [...leaseMessages, append, appended]),
})
export type MemberMessage = Infer<typeof memberMessage>['message']
export type Append = Infer<typeof append>
export type Appended = Infer<typeof appended>

const options = { metadata: v.optional(text), expiresAt: v.optional(v.pipe(v.number(), v.finite())) }
const keyAndValue = { key: text, value: v.optional(bytes) }
const keyChanges = v.object({
  kind: v.literal('change'),
  expected: v.array(v.object(keyAndValue)),
  changes: v.array(v.object({ ...keyAndValue, ...options })),
})
export type KeyChanges = Infer<typeof keyChanges>

const keyRequests = [
  sqlRequestSchema,
  keyChanges,
  v.object({ kind: v.literal('get'), key: text, bytesMax: v.optional(wholeNumber) }),
  v.object({ kind: v.literal('put'), key: text, value: bytes, ...options, replaces: v.optional(text) }),
  v.object({ kind: v.literal('delete'), key: text }),
  v.object({
    kind: v.literal('list'),
    prefix: text,
    after: text,
    countMax: v.pipe(wholeNumber, v.minValue(1), v.maxValue(1000)),
    withValues: v.optional(v.boolean()),
  }),
] as const
export type KeyRequest = Infer<(typeof keyRequests)[number]>

/** The `expiresAt` of a found value without an expiry, as in the reply of PEXPIRETIME. */
export const neverExpires = -1

const keyResult = v.object({
  found: v.optional(v.object({ value: bytes, ...options })),
  keys: v.optional(v.array(v.object({ ...keyAndValue, ...options }))),
  /** Size of a value above the `bytesMax` of its read, in place of `found`. */
  largeBytes: v.optional(wholeNumber),
  next: v.optional(text),
  isChanged: v.optional(v.boolean()),
  sql: v.optional(sqlResultSchema),
})
export type KeyResult = Infer<typeof keyResult>

export const storeRequest = v.object({
  ...about,
  request: v.variant('kind', [
    ...keyRequests,
    /** With `wakes`, a member stands for election if there is no leader, and waits a moment for the outcome. */
    v.object({ kind: v.literal('find'), wakes: v.boolean() }),
    v.object({ kind: v.literal('found') }),
    /** The edge stores the pointer if it has none, or one of those that are known to lead nowhere. */
    v.object({ kind: v.literal('claim'), pointer, replaces: v.pipe(v.array(storeId), v.maxLength(200)) }),
    v.object({ kind: v.literal('point'), pointer }),
    v.object({ kind: v.literal('recover'), id: storeId }),
  ]),
})
export type StoreRequest = Infer<typeof storeRequest>['request']

export const storeReply = v.object({
  /** Absent if the edge is not the leader, and so did not run the request. */
  result: v.optional(keyResult),
  /** Epoch in which the edge serves clients as the leader. */
  leads: v.optional(epoch),
  pointer: v.optional(pointer),
  copy: v.optional(
    v.object({
      pointer,
      position,
      isComplete: v.boolean(),
      isVoter: v.boolean(),
      /** Format of the last snapshot. */
      format: v.optional(wholeNumber),
      /** Epoch of the last vote. */
      epoch: v.optional(epoch),
      holdsLease: v.optional(v.boolean()),
      isCurrent: v.optional(v.boolean()),
    }),
  ),
  /** Edges that may know what this one forgot in a restart (prove-copy.ts). */
  waitsFor: v.optional(v.pipe(v.array(text), v.maxLength(20))),
  /** Whether the edge's last write of the store failed. */
  isFull: v.optional(v.boolean()),
  diskError: v.optional(text),
  /** Whether the edge may have lost its copy to file damage. */
  hasLostCopy: v.optional(v.boolean()),
  isFounding: v.optional(v.boolean()),
  /** Edge that should lead the store, in the view of this one. */
  home: v.optional(text),
  /** Format that the edge's engine writes. */
  engine: v.optional(wholeNumber),
  isGranted: v.optional(v.boolean()),
})
export type StoreReply = Infer<typeof storeReply>

/** Copies a value, and replaces the objects for which `replace` returns something. It is faster than a reviver. */
function withReplaced(value: unknown, replace: (object: object) => unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(one => withReplaced(one, replace))
  const replaced = replace(value)
  if (replaced !== undefined) return replaced
  const copy: Record<string, unknown> = { ...value }
  for (const name in copy) if (typeof copy[name] === 'object') copy[name] = withReplaced(copy[name], replace)
  return copy
}

export function encode(message: object): Uint8Array {
  const parts: Uint8Array[] = []
  const withoutBytes = withReplaced(message, value =>
    value instanceof Uint8Array ? { $: parts[parts.push(value) - 1]!.length } : undefined,
  )
  const json = Buffer.from(`....${JSON.stringify(withoutBytes)}`)
  json.writeUInt32BE(json.length - 4)
  return Buffer.concat([json, ...parts])
}

/** Fault bytes/malformed. */
export function decode<S extends Schema>(schema: S, message: Uint8Array): Infer<S> {
  const all = Buffer.from(message.buffer, message.byteOffset, message.length)
  let json: unknown
  try {
    let at = 4 + all.readUInt32BE()
    json = withReplaced(JSON.parse(all.toString('utf8', 4, at)), ({ $: length }: { $?: number }) => {
      if (length === undefined) return undefined
      if (!Number.isInteger(length) || length < 0 || at + length > all.length) throw new RangeError()
      return all.subarray(at, (at += length))
    })
  } catch {
    throw new Fault('bytes/malformed', 'the message about a store is incomplete')
  }
  return parse(schema, json, 'bytes/malformed', 'the message about a store')
}
