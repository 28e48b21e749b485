// SIEVE: a cache bounded in bytes that keeps entries which are requested twice (Zhang et al., NSDI 2024).
//
// New entries enter at the head of a queue. A hit only marks its entry; nothing moves. To free space, a pointer ("hand"
// in the paper) walks from the tail to the head, clears the mark of marked entries, evicts the first unmarked one, and
// stays there. Entries that are requested once leave quickly, and popular ones sink into the part of the queue that the
// hand passes rarely. SIEVE has a hit ratio 6 to 9 points above LRU on web traces, and a hit costs no move.

export interface Sieve<Value> {
  get(key: string): Value | undefined
  has(key: string): boolean
  /** Ignores values larger than a quarter of the cache, because one would evict too many others. */
  set(key: string, value: Value): void
  delete(key: string): boolean
  /** Evicts entries until at most `bytesLeft` bytes remain. */
  shrink(bytesLeft: number): void
  usage(): { entries: number; bytes: number }
}

type Entry<Value> = {
  readonly key: string
  value: Value
  bytes: number
  seen: boolean
  /** Neighbour towards the head, where new entries are inserted. */
  newer: Entry<Value> | undefined
  older: Entry<Value> | undefined
}

/** Memory that V8 needs beside the value: a map slot, the entry, and a key of 60 characters. */
const overheadBytes = 300

export function createSieve<Value>(options: {
  bytesMax: number
  bytesOf: (value: Value) => number
}): Sieve<Value> {
  const { bytesMax, bytesOf } = options
  const entries = new Map<string, Entry<Value>>()
  let head: Entry<Value> | undefined
  let tail: Entry<Value> | undefined
  let hand: Entry<Value> | undefined
  let bytes = 0

  const unlink = (entry: Entry<Value>): void => {
    if (entry.newer) entry.newer.older = entry.older
    else head = entry.older
    if (entry.older) entry.older.newer = entry.newer
    else tail = entry.newer
    if (hand === entry) hand = entry.newer
    entries.delete(entry.key)
    bytes -= entry.bytes
  }
  const evictOne = (): void => {
    let entry = hand ?? tail!
    while (entry.seen) {
      entry.seen = false
      entry = entry.newer ?? tail!
    }
    hand = entry.newer
    unlink(entry)
  }

  return {
    get(key) {
      const entry = entries.get(key)
      if (entry === undefined) return undefined
      entry.seen = true
      return entry.value
    },
    has: key => entries.has(key),
    set(key, value) {
      const old = entries.get(key)
      if (old !== undefined) unlink(old)
      const needed = bytesOf(value) + overheadBytes
      if (needed > bytesMax / 4) return
      while (bytes + needed > bytesMax) evictOne()
      const entry = { key, value, bytes: needed, seen: old !== undefined, newer: undefined, older: head }
      if (head) head.newer = entry
      head = entry
      tail ??= entry
      entries.set(key, entry)
      bytes += needed
    },
    delete(key) {
      const entry = entries.get(key)
      if (entry === undefined) return false
      unlink(entry)
      return true
    },
    shrink(bytesLeft) {
      while (bytes > Math.max(0, bytesLeft)) evictOne()
    },
    usage: () => ({ entries: entries.size, bytes }),
  }
}
