// Finds a signed set of addresses directly in the encoded octets.
//
// The sets of an owner are sorted by number of members, and sets with the same number have the same length. So a
// set is found by binary search, and loading the file only skips over the sets. Rejected: a table of all sets,
// which blocked the server while it was built.

import { toHex } from '../../base/bytes.ts'
import { addressText } from '../../base/ip-address.ts'
import { types } from '../wire/codes.ts'
import type { Name } from '../wire/name.ts'
import { Reader } from '../wire/reader.ts'
import type { Rrset } from '../zone/rrset.ts'
import { type AddressType, compareMembers, membersMax, signedRrset } from './presigned-addresses.ts'
import { type Head, readAddresses, readHead } from './presigned-addresses-codec.ts'

export interface AddressChooser {
  /** In canonical order. */
  readonly owners: readonly Name[]
  /** IPv4 addresses of the edges that the owner signed; undefined if there are none. */
  readonly admitted: ReadonlySet<string> | undefined
  /**
   * Returns the signed set of `owner` (lower case) with as many of `ranked` (best first) as were signed together,
   * always including the best. If none of them is admitted, returns any admitted set; undefined if the owner
   * admitted no address of that type.
   */
  choose(owner: Name, type: AddressType, ranked: readonly Uint8Array[]): Rrset | undefined
}

/** Consecutive sets of one owner with the same number of members. */
interface Run {
  readonly at: number
  readonly count: number
  readonly setBytes: number
}

interface FamilyView {
  readonly addresses: readonly Uint8Array[]
  readonly positions: ReadonlyMap<string, number>
  /** Indexed by owner, then by the number of members minus one. */
  readonly runs: readonly (readonly Run[])[]
}

/** Maximum number of cached sets. */
const cacheMax = 1024

/** `octets` must have passed `decodePresignedAddresses` and must not change. */
export function viewPresignedAddresses(octets: Uint8Array): AddressChooser {
  const reader = new Reader(octets)
  const head = readHead(reader)
  const families = {
    [types.A]: viewFamily(reader, types.A, head),
    [types.AAAA]: viewFamily(reader, types.AAAA, head),
  }
  const cache = new Map<number, Rrset>()
  const admitted = new Set(families[types.A].addresses.map(bytes => addressText(bytes)))
  return {
    owners: head.owners,
    admitted: admitted.size > 0 ? admitted : undefined,
    choose(name, type, ranked) {
      const owner = head.owners.indexOf(name)
      if (owner < 0) return undefined
      const { addresses, positions, runs } = families[type]
      const best = ranked
        .map(address => positions.get(toHex(address)))
        .filter(position => position !== undefined)
      for (const chosen of [...combinations(best.slice(0, membersMax)), [0]]) {
        const members = chosen.sort((a, b) => a - b)
        const at = findSet(reader, runs[owner]![members.length - 1]!, members)
        if (at === undefined) continue
        const known = cache.get(at)
        if (known !== undefined) return known
        reader.at = at + membersBytes(members.length)
        const [earlierS, signature] = [reader.u16(), reader.take(head.signatureBytes)]
        const set = signedRrset(head, type, addresses, { owner, members, earlierS, signature })
        if (cache.size >= cacheMax) cache.clear()
        cache.set(at, set)
        return set
      }
      return undefined
    },
  }
}

function viewFamily(reader: Reader, type: AddressType, { owners, signatureBytes }: Head): FamilyView {
  const addresses = readAddresses(reader, type)
  const positions = new Map(addresses.map((address, position) => [toHex(address), position]))
  const runs = owners.map(() => readRuns(reader, signatureBytes))
  return { addresses, positions, runs }
}

function readRuns(reader: Reader, signatureBytes: number): Run[] {
  let left = reader.u32()
  const runs: Run[] = []
  for (let size = 1; size <= membersMax; size++) {
    const { at } = reader
    const setBytes = membersBytes(size) + 2 + signatureBytes
    let count = 0
    for (; left > 0 && reader.bytes[reader.at] === size; left--, count++) reader.at += setBytes
    runs.push({ at, count, setBytes })
  }
  return runs
}

function membersBytes(size: number): number {
  return 1 + 2 * size
}

/** Returns the offset of the set with these members, which must be ascending. */
function findSet(
  { bytes }: Reader,
  { at, count, setBytes }: Run,
  members: readonly number[],
): number | undefined {
  let low = 0
  let high = count - 1
  while (low <= high) {
    const middle = (low + high) >>> 1
    const setAt = at + middle * setBytes
    const there = members.map((_, i) => bytes.readUInt16BE(setAt + 1 + 2 * i))
    const order = compareMembers(there, members)
    if (order === 0) return setAt
    if (order < 0) low = middle + 1
    else high = middle - 1
  }
  return undefined
}

/** Returns all three, then the best with one other, then the best alone, then the others alone. */
function combinations(best: readonly number[]): number[][] {
  const [a, b, c] = best
  const sets: number[][] = []
  if (a !== undefined && b !== undefined && c !== undefined) sets.push([a, b, c])
  if (a !== undefined && b !== undefined) sets.push([a, b])
  if (a !== undefined && c !== undefined) sets.push([a, c])
  return [...sets, ...best.map(one => [one])]
}
