// A hash index from keys to row numbers; the keys themselves are in the rows.
//
// Open addressing with linear probing (Knuth, TAOCP volume 3, section 6.4, algorithms L and R). A slot has two words,
// the row and the whole hash, so that a row is only read if all 32 bits agree. At most 70 % of the slots are used.
// Removal closes the gap, so a table that is undone a million times has no tombstones. A Map with text keys takes 60
// to 100 bytes an entry in addition to the text. Callers must seed the hashes, because anybody can choose keys.

export interface Slots {
  /** Returns the row with this hash that `same` accepts, or -1. */
  find(hash: number, same: (row: number) => boolean): number
  /** The row must not be in the index yet. */
  add(hash: number, row: number): void
  /** Does nothing if the row is not in the index. */
  remove(hash: number, row: number): void
}

const firstSize = 1024
/** Load at which the table doubles: a hit reads 2.2 slots, a miss 6.1 (Knuth, theorem K). */
const loadMax = 0.7

/** Hashes are 32-bit numbers, signed or not. */
export function createSlots(): Slots {
  // Row plus one, so that 0 is an empty slot, and the hash beside it.
  let slots = new Uint32Array(2 * firstSize)
  let mask = firstSize - 1
  let used = 0

  const put = (hash: number, kept: number): void => {
    let at = hash & mask
    while (slots[2 * at] !== 0) at = (at + 1) & mask
    slots[2 * at] = kept
    slots[2 * at + 1] = hash
  }
  const grow = (): void => {
    const old = slots
    slots = new Uint32Array(old.length * 2)
    mask = old.length - 1
    for (let i = 0; i < old.length; i += 2) if (old[i] !== 0) put(old[i + 1]!, old[i]!)
  }
  /** Returns whether the entry at `at` with the preferred slot `home` must not move to the empty slot `hole`. */
  const stays = (home: number, hole: number, at: number): boolean =>
    hole < at ? home > hole && home <= at : home > hole || home <= at

  return {
    find(hash, same) {
      const wanted = hash >>> 0
      for (let at = hash & mask; slots[2 * at] !== 0; at = (at + 1) & mask) {
        if (slots[2 * at + 1] === wanted && same(slots[2 * at]! - 1)) return slots[2 * at]! - 1
      }
      return -1
    },
    add(hash, row) {
      if (used > mask * loadMax) grow()
      put(hash, row + 1)
      used++
    },
    remove(hash, row) {
      let hole = hash & mask
      while (slots[2 * hole] !== 0 && slots[2 * hole] !== row + 1) hole = (hole + 1) & mask
      if (slots[2 * hole] === 0) return
      used--
      for (let at = (hole + 1) & mask; slots[2 * at] !== 0; at = (at + 1) & mask) {
        if (stays(slots[2 * at + 1]! & mask, hole, at)) continue
        slots[2 * hole] = slots[2 * at]!
        slots[2 * hole + 1] = slots[2 * at + 1]!
        hole = at
      }
      slots[2 * hole] = 0
    },
  }
}
