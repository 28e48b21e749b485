// Stores a value of the embedded store, or of a function, in a Valkey or Redis.
//
// Redis has no metadata, so it is kept under another key, behind the SHA-1 of the value. It then no longer counts once
// a Redis client has changed the value.

import { hash } from 'node:crypto'
import { fieldsOf } from './redis-hashes.ts'
import { RedisError } from './redis-options.ts'
import { typeOf } from './redis-values.ts'
import { inParts, readRecords, type Value } from './value-records.ts'

export type Args = readonly (string | Uint8Array)[]

/** Redis has sixteen databases by default. */
export const metadataDatabase = 15
export const metadataPrefix = 'inxt:metadata:'

export function commandsOf(key: string, stored: Value): Args[] {
  const { value, metadata, expiresAt } = stored
  const at = expiresAt === undefined ? undefined : `${Math.min(Math.max(1, Math.ceil(expiresAt)), 2 ** 53)}`
  const expiry = at === undefined ? [] : ['PXAT', at]
  const fields = hashFields(stored)
  const own: Args[] =
    fields.length === 0
      ? [['SET', key, value, ...expiry]]
      : [['DEL', key], ['HSET', key, ...fields], ...(at === undefined ? [] : [['PEXPIREAT', key, at]])]
  const beside =
    metadata === undefined || fields.length > 0
      ? ['DEL', metadataPrefix + key]
      : ['SET', metadataPrefix + key, hash('sha1', value) + metadata, ...expiry]
  return [...own, ['SELECT', `${metadataDatabase}`], beside, ['SELECT', '0']]
}

/** Converts the content of an embedded store to a snapshot for an engine. Fault bytes/malformed. */
export async function commandsOfAll(content: Iterable<Uint8Array>): Promise<Uint8Array[]> {
  const values = await readRecords(content)
  return inParts(
    [...values].flatMap(([key, stored]) => {
      const commands = commandsOf(key, stored)
      return stored.metadata === undefined ? commands.slice(0, 1) : commands
    }),
  )
}

function hashFields(stored: Value): Uint8Array[] {
  if (typeOf(stored) !== 'hash') return []
  try {
    return [...fieldsOf({ ...stored, version: 0 })].flatMap(([field, value]) => [
      Buffer.from(field, 'latin1'),
      value,
    ])
  } catch (error) {
    // A function may write anything under the metadata of a hash.
    if (error instanceof RedisError) return []
    throw error
  }
}
