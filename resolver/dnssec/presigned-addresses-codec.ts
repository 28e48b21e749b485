// Binary format of presigned addresses, which an owner publishes beside the zone.
//
// Each content has exactly one encoding: names in lower case and in order, members ascending, sets sorted and
// unique, no octets after the end. The decoder rejects anything else, so equal sets have equal hashes. Counts are
// bounded before memory is allocated. Integers are big-endian:
//
//   version 2 · zone · serial 4 · ttl 4 · inception 4 · expiration 4 · algorithm 1 · key tag 2 · owners 1, each a name
//   then for A and for AAAA: addresses 2, each 4 or 16 octets · for each owner: sets 4, each: count 1, members 2
//   each, seconds earlier than expiration 2, signature 64
//
// Version 3 is for signatures of another length, which stands in 2 octets after the key tag.

import { concatBytes, toHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { types } from '../wire/codes.ts'
import { compareNames, foldCase, isWithin, type Name, nameOctets, readName } from '../wire/name.ts'
import { malformed, Reader } from '../wire/reader.ts'
import { octets16 } from '../wire/writer.ts'
import { isSupported } from './algorithms.ts'
import {
  type AddressType,
  addressTypes,
  compareMembers,
  type Family,
  membersMax,
  type PresignedAddresses,
  type SignedMembers,
} from './presigned-addresses.ts'

/** Version 3 states the length of signatures, version 2 implies 64 octets. */
const versions = { short: 2, withLength: 3 }
const shortSignatureBytes = 64
const signatureBytesMax = 512
export const presignedBytesMax = 16 * 1024 * 1024
const ownersMax = 16
const addressesMax = 4096

function addressBytes(type: AddressType): number {
  return type === types.A ? 4 : 16
}

function u32(value: number): Uint8Array {
  return Uint8Array.of(value >>> 24, (value >>> 16) & 0xff, (value >>> 8) & 0xff, value & 0xff)
}

/** Throws Fault `bytes/too-large` if an edge would reject the file for its size. */
export function encodePresignedAddresses(presigned: PresignedAddresses): Uint8Array {
  const { zone, serial, ttlS, inceptionAtS, expirationAtS, algorithm, tag, owners, families } = presigned
  const counts = addressTypes.map(type => families[type].addresses.length)
  if (owners.length > ownersMax || counts.some(count => count > addressesMax)) {
    throw tooLarge(`${owners.length} names and ${Math.max(...counts)} addresses`)
  }
  const signatureBytes = addressTypes.flatMap(type => families[type].sets)[0]?.signature.length
  const isShort = (signatureBytes ?? shortSignatureBytes) === shortSignatureBytes
  const parts = [Uint8Array.of(isShort ? versions.short : versions.withLength), nameOctets(zone)]
  for (const value of [serial, ttlS, inceptionAtS, expirationAtS]) parts.push(u32(value))
  parts.push(Uint8Array.of(algorithm), octets16(tag))
  if (!isShort) parts.push(octets16(signatureBytes!))
  parts.push(Uint8Array.of(owners.length), ...owners.map(nameOctets))
  for (const type of addressTypes) {
    const { addresses, sets } = families[type]
    parts.push(octets16(addresses.length), ...addresses)
    for (const owner of owners.keys()) {
      const own = sets.filter(set => set.owner === owner)
      parts.push(u32(own.length))
      for (const { members, earlierS, signature } of own) {
        parts.push(Uint8Array.of(members.length), ...members.map(octets16), octets16(earlierS), signature)
      }
    }
  }
  const bytes = concatBytes(parts)
  if (bytes.length > presignedBytesMax) throw tooLarge(`${bytes.length} octets`)
  return bytes
}

function tooLarge(what: string): Fault {
  const bounds = `the limits are ${ownersMax} names, ${addressesMax} addresses and ${presignedBytesMax} octets`
  return new Fault('bytes/too-large', `presigned addresses have ${what}; ${bounds}`, {
    hint: 'Admit fewer edges, or list fewer of them as near each other.',
  })
}

/** Checks the format, not the signatures. Throws Fault `bytes/malformed` or `bytes/too-large`. */
export function decodePresignedAddresses(bytes: Uint8Array): PresignedAddresses {
  if (bytes.length > presignedBytesMax) throw tooLarge(`${bytes.length} octets`)
  const reader = new Reader(bytes)
  const { signatureBytes, ...head } = readHead(reader)
  const owners = head.owners.length
  const families = {
    [types.A]: readFamily(reader, types.A, owners, signatureBytes),
    [types.AAAA]: readFamily(reader, types.AAAA, owners, signatureBytes),
  }
  if (reader.left > 0) throw malformed('octets after the end of presigned addresses')
  return { ...head, families }
}

export interface Head extends Omit<PresignedAddresses, 'families'> {
  readonly signatureBytes: number
}

/** Reads everything before the addresses. Throws Fault `bytes/malformed`. */
export function readHead(reader: Reader): Head {
  const version = reader.u8()
  if (!Object.values(versions).includes(version)) throw malformed('presigned addresses of an unknown version')
  const zone = readCanonicalName(reader)
  const [serial, ttlS, inceptionAtS, expirationAtS] = [reader.u32(), reader.u32(), reader.u32(), reader.u32()]
  const algorithm = reader.u8()
  if (!isSupported(algorithm)) throw malformed('presigned addresses of an unknown algorithm')
  const tag = reader.u16()
  const signatureBytes = version === versions.short ? shortSignatureBytes : readSignatureBytes(reader)
  const owners = readOwners(reader, zone)
  return { zone, serial, ttlS, inceptionAtS, expirationAtS, algorithm, tag, signatureBytes, owners }
}

function readSignatureBytes(reader: Reader): number {
  const bytes = reader.u16()
  if (bytes === 0 || bytes === shortSignatureBytes || bytes > signatureBytesMax) {
    throw malformed(`presigned addresses with signatures of ${bytes} octets`)
  }
  return bytes
}

/** Reads a name that must be uncompressed and in lower case. */
function readCanonicalName(reader: Reader): Name {
  const start = reader.at
  const name = readName(reader)
  if (reader.at - start !== name.length + 1) throw malformed('a compressed name in presigned addresses')
  if (foldCase(name) !== name) throw malformed('a name in presigned addresses is not in lower case')
  return name
}

function readOwners(reader: Reader, zone: Name): Name[] {
  const count = reader.u8()
  if (count < 1 || count > ownersMax) throw malformed(`presigned addresses for ${count} names`)
  const owners: Name[] = []
  for (let i = 0; i < count; i++) {
    const owner = readCanonicalName(reader)
    if (!isWithin(owner, zone)) throw malformed('presigned addresses for a name of another zone')
    if (i > 0 && compareNames(owners[i - 1]!, owner) >= 0)
      throw malformed('names of presigned addresses are not in order')
    owners.push(owner)
  }
  return owners
}

function readFamily(reader: Reader, type: AddressType, owners: number, signatureBytes: number): Family {
  const addresses = readAddresses(reader, type)
  const count = addresses.length
  const distinct = new Set(addresses.map(toHex))
  if (distinct.size < count) throw malformed('a duplicate address in presigned addresses')
  const sets: SignedMembers[] = []
  for (let owner = 0; owner < owners; owner++) {
    let before: readonly number[] = []
    // No memory is allocated for the claimed count: each set must be present.
    for (let left = reader.u32(); left > 0; left--) {
      const members = readMembers(reader, count)
      if (compareMembers(before, members) >= 0)
        throw malformed('sets of presigned addresses are not in order')
      before = members
      sets.push({ owner, members, earlierS: reader.u16(), signature: reader.take(signatureBytes) })
    }
  }
  return { addresses, sets }
}

/** Reads all addresses of a type. Throws Fault `bytes/malformed`. */
export function readAddresses(reader: Reader, type: AddressType): Uint8Array[] {
  const count = reader.u16()
  if (count > addressesMax) throw malformed(`presigned addresses with ${count} addresses`)
  return Array.from({ length: count }, () => reader.take(addressBytes(type)))
}

function readMembers(reader: Reader, addresses: number): number[] {
  const count = reader.u8()
  if (count < 1 || count > membersMax) throw malformed(`a presigned set of ${count} addresses`)
  const members = Array.from({ length: count }, () => reader.u16())
  const isAscending = members.every((member, i) => i === 0 || members[i - 1]! < member)
  if (!isAscending || members.at(-1)! >= addresses)
    throw malformed('a presigned set refers to addresses that are not in the list')
  return members
}
