// Finds the keys that new entries of a store's log may have changed.
//
// The changes of both engines are lists in the Redis protocol. Every short argument counts as a key, which needs no
// knowledge of commands, and at worst costs a needless read.

import { entryBytesMax, type StoreLog } from '../../../services/key-value/store-log.ts'
import type { Position } from '../../../services/lease.ts'
import { storedKeyBytesMax } from '../api/values.ts'
import { CommandReader } from './redis-command-reader.ts'

/** Bounds the time for which a request or a message waits for the search. */
const entriesMax = 64
const limits = {
  argumentsMax: entryBytesMax,
  argumentBytesMax: entryBytesMax,
  commandBytesMax: Number.POSITIVE_INFINITY,
  isTransient: true,
  reserve: () => true,
}
const changesEveryKey = /^(flushall|flushdb|swapdb)$/i

/** Returns undefined if any key may have changed after the entry `since`. Throws a Fault if the log is damaged. */
export function changedKeys(
  log: Pick<StoreLog, 'last' | 'epochAt' | 'kindAt' | 'read'>,
  since: Position,
): Set<string> | undefined {
  if (log.epochAt(since.index) !== since.epoch || log.last.index - since.index > entriesMax) return undefined
  const keys = new Set<string>()
  let bytesLeft = entryBytesMax
  for (let index = since.index + 1; index <= log.last.index; index++) {
    if (log.kindAt(index) !== 'change') continue
    if (log.kindAt(index - 1) === 'more') return undefined
    const { bytes } = log.read(index, index)[0]!
    if ((bytesLeft -= bytes.length) < 0) return undefined
    const reader = new CommandReader()
    reader.push(Buffer.from(bytes))
    for (let command = reader.next(limits); command !== undefined; command = reader.next(limits)) {
      if ('error' in command || changesEveryKey.test(`${command.args[0]}`)) return undefined
      for (const argument of command.args) if (argument.length <= storedKeyBytesMax) keys.add(`${argument}`)
    }
  }
  return keys
}
