// Maps record keys to positions in the P-Grid: an order-preserving hash that spreads keys evenly.
//
// The bits of raw ASCII would form chains: every provider key begins with the same 14 bytes, and each level of
// a chain would need a partition of peers without records. A key is therefore encoded as a fraction, as in
// arithmetic coding: each character narrows an interval in proportion to its frequency, and the order of
// characters is the order of the intervals. Three bits for the key's realm come first. Realms of identifiers
// are hashed, which loses their order; range queries over content hashes are not needed. Rejected: hashing
// everything, which would exclude prefix and range queries.
//
//   000 client/4/   001 client/6/   010 holder/   011 name/inxt/   100 offer/   101 peer/   110 service/   111 trust/
//
// Keys between two realms get 1/256 of the space, in front of the second realm.

import { createHash } from 'node:crypto'
import { type GridKey, keyBitsMax, pathBitsMax } from './path.ts'

/** A half-open part of [0, 2^128). */
type Interval = { readonly low: bigint; readonly width: bigint }
type Coding = 'bits' | 'text' | 'hash'
type Realm = { readonly prefix: string; readonly coding: Coding; readonly interval: Interval }

const whole = 1n << BigInt(keyBitsMax)
const slot = whole / 8n
const gap = whole / 256n

/** All peers must divide the keys alike, so the slots of `client/` stay, although no record has such a key. */
const prefixes: readonly (readonly [prefix: string, coding: Coding])[] = [
  ['client/4/', 'bits'],
  ['client/6/', 'bits'],
  ['holder/', 'hash'],
  ['name/inxt/', 'text'],
  ['offer/', 'text'],
  ['peer/', 'hash'],
  ['service/', 'text'],
  ['trust/', 'hash'],
]

/** The last realm leaves room for the keys after it. */
const realms: readonly Realm[] = prefixes.map(([prefix, coding], i) => ({
  prefix,
  coding,
  interval: { low: slot * BigInt(i) + gap, width: slot - (i === 7 ? 2n : 1n) * gap },
}))

/**
 * Cumulative weights of the characters in their order: the end of the text, then '!' to '~'. The last entry is
 * the sum.
 */
function cumulativeBounds(weights: { readonly [character: string]: number }): bigint[] {
  const bounds = [0n, 12n] // the end of the text, about one in eighty characters
  for (let code = 0x21; code <= 0x7e; code++)
    bounds.push(bounds.at(-1)! + BigInt(weights[String.fromCharCode(code)] ?? 1))
  return bounds
}

// Letters per mille of English text, rounded. Digits and hyphens are estimates for host names.
const textBounds = cumulativeBounds({
  a: 80,
  b: 16,
  c: 32,
  d: 40,
  e: 110,
  f: 22,
  g: 22,
  h: 44,
  i: 66,
  j: 4,
  k: 11,
  l: 44,
  m: 28,
  n: 64,
  o: 70,
  p: 24,
  q: 2,
  r: 58,
  s: 60,
  t: 80,
  u: 27,
  v: 12,
  w: 20,
  x: 4,
  y: 18,
  z: 3,
  '-': 20,
  '.': 16,
  '/': 30,
  _: 4,
  0: 12,
  1: 12,
  2: 12,
  3: 8,
  4: 8,
  5: 8,
  6: 8,
  7: 8,
  8: 8,
  9: 8,
})
// 2^14 each against 104 for all other characters: 1.005 bits per bit.
const bitBounds = cumulativeBounds({ 0: 16384, 1: 16384 })

/**
 * Returns 64 to 128 bits, so the key belongs to exactly one path. `key` is printable ASCII without spaces. The
 * order is preserved outside the hashed realms. Keys that agree in about their first 25 characters can have the
 * same grid key.
 */
export function gridKeyOf(key: string): GridKey {
  const realm = realmOf(key)
  if (realm?.coding === 'hash') return bitsWithin(hashed(realm.interval, key.slice(realm.prefix.length)))
  const { low, width } = intervalOf(key)
  const bounds = boundsOf(realm)
  return bitsWithin({ low, width: (width * bounds[1]!) / bounds.at(-1)! || 1n })
}

/**
 * The range of grid keys of all keys that begin with `prefix`, from `from` up to but not including `to`
 * (undefined: to the end). It contains no other keys, except that a hashed realm is always included as a whole
 * and that long keys can share a grid key.
 */
export function gridRangeOf(prefix: string): { from: GridKey; to: GridKey | undefined } {
  const isOfMany = realms.some(realm => realm.prefix.startsWith(prefix) && realm.prefix !== prefix)
  const { low, width } = intervalOf(prefix)
  const next = successorOf(prefix)
  const end = !isOfMany ? low + width : next === undefined ? whole : intervalOf(next).low
  return { from: boundText(low), to: end >= whole ? undefined : boundText(end) }
}

/** The interval of all keys that begin with `text`, or the whole realm if it is hashed. */
function intervalOf(text: string): Interval {
  const realm = realmOf(text)
  if (realm?.coding === 'hash') return realm.interval
  if (realm) return narrowed(realm.interval, text.slice(realm.prefix.length), boundsOf(realm))
  const behind = realms.findIndex(({ prefix }) => text < prefix)
  const low = behind < 0 ? whole - gap : slot * BigInt(behind)
  return narrowed({ low, width: gap }, text, textBounds)
}

function narrowed(interval: Interval, text: string, bounds: readonly bigint[]): Interval {
  let { low, width } = interval
  const total = bounds.at(-1)!
  for (let i = 0; i < text.length && width >= total; i++) {
    const character = text.charCodeAt(i) - 0x20
    const end = (width * bounds[character + 1]!) / total
    const start = (width * bounds[character]!) / total
    low += start
    width = end - start
  }
  return { low, width }
}

function hashed({ low, width }: Interval, text: string): Interval {
  const hash = createHash('sha256').update(text).digest().readBigUInt64BE()
  return { low: low + ((width * hash) >> 64n), width: width >> 64n }
}

function realmOf(text: string): Realm | undefined {
  return realms.find(({ prefix }) => text.startsWith(prefix))
}

function boundsOf(realm: Realm | undefined): readonly bigint[] {
  return realm?.coding === 'bits' ? bitBounds : textBounds
}

/** The smallest text after all texts that begin with `prefix`. */
function successorOf(prefix: string): string | undefined {
  const kept = prefix.replace(/~+$/, '')
  if (kept === '') return undefined
  return kept.slice(0, -1) + String.fromCharCode(kept.charCodeAt(kept.length - 1) + 1)
}

/** The shortest fraction in the interval, but at least as long as the longest path. */
function bitsWithin({ low, width }: Interval): GridKey {
  for (let bits = pathBitsMax; bits < keyBitsMax; bits += 8) {
    const unit = BigInt(keyBitsMax - bits)
    const up = (low + (1n << unit) - 1n) >> unit
    if (up << unit < low + width) return up.toString(2).padStart(bits, '0')
  }
  return low.toString(2).padStart(keyBitsMax, '0')
}

/** Without trailing zeros: compared as text, the bound is then not greater than keys with the same value. */
function boundText(bound: bigint): GridKey {
  return bound.toString(2).padStart(keyBitsMax, '0').replace(/0+$/, '')
}
