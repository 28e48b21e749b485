// The snapshots and changes of the embedded store. Both are lists of strings in the Redis protocol, one for each key:
//
//   key                                  the key is deleted
//   key, value, metadata, expiry in ms   the last two are empty if the key has none

import { Fault } from '../../../../base/fault.ts'
import { createYield } from '../../../../base/io/yield.ts'
import type { NextValue } from '../../../../services/key-value/value-store.ts'
import { CommandReader } from '../redis-command-reader.ts'
import { type Reply, writeReply } from '../redis-protocol.ts'

export type Value = NextValue & { readonly value: Uint8Array }

const recordBytesMax = 32 * 1024 * 1024
const limits = {
  argumentsMax: 4,
  argumentBytesMax: recordBytesMax,
  commandBytesMax: recordBytesMax,
  reserve: () => true,
}
const partBytes = 200 * 1024

export function recordOf(key: string, stored: NextValue | undefined): Reply {
  if (stored?.value === undefined) return [key]
  return [key, stored.value, stored.metadata ?? '', `${stored.expiresAt ?? ''}`]
}

/** Encodes lists in parts of a moderate size, and lets the event loop run in between. */
export async function inParts(lists: Iterable<Reply> | AsyncIterable<Reply>): Promise<Uint8Array[]> {
  const pause = createYield()
  const parts: Uint8Array[] = []
  let [pending, bytes]: [Uint8Array[], number] = [[], 0]
  for await (const list of lists) {
    const { length } = pending
    writeReply(list, 2, pending)
    for (let i = length; i < pending.length; i++) bytes += pending[i]!.length
    if (bytes < partBytes) continue
    parts.push(Buffer.concat(pending))
    ;[pending, bytes] = [[], 0]
    await pause()
  }
  return bytes === 0 ? parts : [...parts, Buffer.concat(pending)]
}

/** Fault bytes/malformed. */
export async function readRecords(content: Iterable<Uint8Array>): Promise<Map<string, Value>> {
  const pause = createYield()
  const values = new Map<string, Value>()
  const reader = new CommandReader()
  for (const part of content) {
    reader.push(Buffer.from(part))
    for (let record = reader.next(limits); record !== undefined; record = reader.next(limits)) {
      if ('error' in record)
        throw new Fault('bytes/malformed', `the log of a store is damaged: ${record.error}`)
      const [key, value, metadata, expiry] = record.args
      const expiresAt = expiry?.length ? Number(`${expiry}`) : undefined
      if (value === undefined) values.delete(`${key}`)
      else values.set(`${key}`, { value, metadata: metadata?.toString() || undefined, expiresAt })
    }
    await pause()
  }
  return values
}
