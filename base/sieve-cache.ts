// SIEVE: a cache bounded in bytes that keeps entries which are requested twice (Zhang et al., NSDI 2024).
//
// New entries enter at the head of a queue. A hit only marks its entry; nothing moves. To free space, a pointer ("hand"
// in the paper) walks from the tail to the head, clears the mark of marked entries, evicts the first unmarked one, and
// stays there. Entries that are requested once leave quickly, and popular ones sink into the part of the queue that the
// hand passes rarely. SIEVE has a hit ratio 6 to 9 points above LRU on web traces, and a hit costs no move.

/** Each `group` has its own keys. Joining it to a key for each look-up would take longer than the look-up. */
export interface Sieve<Value> {
  get(key: string, group?: string): Value | undefined
  has(key: string, group?: string): boolean
  /** Ignores values larger than a quarter of the cache, because one would evict too many others. */
  set(key: string, value: Value, group?: string): void
  delete(key: string, group?: string): boolean
  /** Evicts entries until at most `bytesLeft` bytes remain. */
  shrink(bytesLeft: number): void
  usage(): { entries: number; bytes: number }
}

type Entry<Value> = {
  readonly key: string
  readonly group: string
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
  const groups = new Map<string, Map<string, Entry<Value>>>()
  const find = (key: string, group = '') => groups.get(group)?.get(key)
  let count = 0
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
    const entries = groups.get(entry.group)!
    entries.delete(entry.key)
    if (entries.size === 0) groups.delete(entry.group)
    count--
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
    get(key, group) {
      const entry = find(key, group)
      if (entry === undefined) return undefined
      entry.seen = true
      return entry.value
    },
    has: (key, group) => find(key, group) !== undefined,
    set(key, value, group = '') {
      const old = find(key, group)
      if (old !== undefined) unlink(old)
      const needed = bytesOf(value) + overheadBytes
      if (needed > bytesMax / 4) return
      while (bytes + needed > bytesMax) evictOne()
      const entry = {
        key,
        group,
        value,
        bytes: needed,
        seen: old !== undefined,
        newer: undefined,
        older: head,
      }
      if (head) head.newer = entry
      head = entry
      tail ??= entry
      groups.set(group, (groups.get(group) ?? new Map()).set(key, entry))
      count++
      bytes += needed
    },
    delete(key, group) {
      const entry = find(key, group)
      if (entry === undefined) return false
      unlink(entry)
      return true
    },
    shrink(bytesLeft) {
      while (bytes > Math.max(0, bytesLeft)) evictOne()
    },
    usage: () => ({ entries: count, bytes }),
  }
}
