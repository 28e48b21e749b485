// What all commands of Redis have in common: keys, types, and changes of one key as one step.

import { fromUtf8 } from '../../../../base/bytes.ts'
import type { ReplicatedValues, ValueOptions } from '../../../../services/key-value/replicated-values.ts'
import type { StoredValue } from '../../../../services/key-value/value-store.ts'
import type { Reply } from '../redis-protocol.ts'
import { RedisError } from './redis-options.ts'

export interface CommandContext {
  readonly values: Pick<ReplicatedValues, 'get' | 'change' | 'delete' | 'list'>
  readonly site: string
  readonly now: () => number
  /** Returns a number in [0, 1). */
  readonly random: () => number
  /** Remembers where a SCAN continues, and returns its cursor. */
  readonly cursorOf: (after: string) => number
  /** Returns the key of a cursor, or undefined if it was forgotten. */
  readonly afterOf: (cursor: string) => string | undefined
}

export interface Command {
  /** Number of arguments, the name included. A negative number is a minimum. */
  readonly arity: number
  run(context: CommandContext, args: readonly Buffer[]): Promise<Reply>
}

type NextValue = ValueOptions & { readonly value: Uint8Array | undefined }
export type Run = Command['run']
export type CommandRow = readonly [name: string, arity: number, run: Run]

export const valueBytesMax = 1024 * 1024
/** Metadata that marks a hash, which is stored as a JSON object so that functions can read it. */
export const hashMetadata = '{"type":"hash"}'
export const plain = { metadata: undefined, expiresAt: undefined }

export function keyOf(arg: Buffer | undefined): string {
  const key = fromUtf8(arg!)
  if (key === undefined || arg!.length > 512)
    throw new RedisError('ERR a key must be UTF-8 text of at most 512 bytes')
  return key
}

export const tooLong = (): RedisError =>
  new RedisError('ERR string exceeds maximum allowed size (1048576 bytes)')
export const wrongType = (): RedisError =>
  new RedisError('WRONGTYPE Operation against a key holding the wrong kind of value')

export function typeOf(value: Pick<StoredValue, 'metadata'> | undefined): 'none' | 'string' | 'hash' {
  if (value === undefined) return 'none'
  return value.metadata === hashMetadata ? 'hash' : 'string'
}

/** Returns the bytes of a string, or undefined for a missing key. */
export function textOf(value: StoredValue | undefined): Uint8Array | undefined {
  if (typeOf(value) === 'hash') throw wrongType()
  return value?.value
}

/** Changes a key and returns what `next` gives with the value. */
export async function change<Result>(
  { values, site }: CommandContext,
  key: Buffer | undefined,
  next: (current: StoredValue | undefined) => readonly [value: NextValue | undefined, result: Result],
): Promise<Result> {
  let result: Result | undefined
  await values.change(site, keyOf(key), current => {
    const [value, given] = next(current)
    // A function may have stored a larger value, whose expiry can still change.
    if (value?.value !== current?.value && (value?.value?.length ?? 0) > valueBytesMax) throw tooLong()
    result = given
    return value
  })
  return result as Result
}
