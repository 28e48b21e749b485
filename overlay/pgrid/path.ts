// A path: the bits of the partition that a peer is responsible for. All paths together form a trie (P-Grid,
// Aberer 2001 §2).
//
// Keys and paths are strings of '0' and '1', most significant bit first. Comparing strings compares keys, a
// prefix test is `startsWith`, and dumps are readable. A path rarely has more than 20 bits and a key at most
// 128, so packed integers would save little. Levels count from 1 as in the paper: the references of level l
// share l - 1 bits with this path and differ in bit l.

/** Up to `pathBitsMax` characters '0' and '1'. The empty path is responsible for everything. */
export type Path = string
/** Up to `keyBitsMax` characters '0' and '1'. */
export type GridKey = string

export const pathBitsMax = 64
export const keyBitsMax = 128

export function isBits(text: string, lengthMax: number): boolean {
  return text.length <= lengthMax && /^[01]*$/.test(text)
}

/** Number of leading bits that both share. */
export function commonBits(a: string, b: string): number {
  const end = Math.min(a.length, b.length)
  let i = 0
  while (i < end && a.charCodeAt(i) === b.charCodeAt(i)) i++
  return i
}

/**
 * Whether a peer at `path` is responsible for `key`, or for a part of the range that a shorter key stands for.
 */
export function covers(path: Path, key: GridKey): boolean {
  return path.startsWith(key) || key.startsWith(path)
}

/** The first key after all keys that begin with `prefix`; undefined if there is none. */
export function boundAfter(prefix: Path): GridKey | undefined {
  const last = prefix.lastIndexOf('0')
  return last < 0 ? undefined : `${prefix.slice(0, last)}1`
}

/** The sibling of the subtree of `path` at `level` (from 1): its first level - 1 bits and the other bit. */
export function sibling(path: Path, level: number): Path {
  return path.slice(0, level - 1) + otherBit(path[level - 1]!)
}

export function otherBit(bit: string): '0' | '1' {
  return bit === '0' ? '1' : '0'
}
