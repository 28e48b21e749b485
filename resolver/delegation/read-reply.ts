// Interprets a server's reply about a delegation, and ignores everything the server has no authority for.
//
// A server is queried as a server of one zone. It may refer to a zone further down towards the name, and give
// addresses of hosts inside its own zone (the bailiwick rule). Errors and upward or sideways referrals are `lame`;
// another server may answer better. Many servers omit the flag AA, so an answer does not need it.

import { addressText } from '../../base/ip-address.ts'
import { classes, rcodes, types } from '../wire/codes.ts'
import { flagBits } from '../wire/header.ts'
import { type Message, rcodeOf } from '../wire/message.ts'
import { foldCase, isWithin, type Name } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'

export interface Host {
  /** In lower case. */
  readonly name: Name
  /** Glue from the parent; empty for a host outside its bailiwick. */
  readonly addresses: readonly string[]
}

/** A zone cut as the parent returns it: the zone's name in lower case, and its name servers. */
export interface Cut {
  readonly name: Name
  readonly hosts: readonly Host[]
  readonly ttlS: number
}

/** A weak reply may come from the cache of a resolver. It counts if no other server of the zone answers. */
export type Reply = { readonly isWeak?: boolean } & (
  | { readonly kind: 'referral'; readonly cut: Cut }
  /** The reply has the requested set. An NS set is also given as a zone cut. */
  | { readonly kind: 'answer'; readonly rdata: readonly Uint8Array[]; readonly cut: Cut }
  | { readonly kind: 'alias'; readonly target: Name; readonly ttlS: number }
  | { readonly kind: 'absent' | 'nodata' }
  | { readonly kind: 'lame'; readonly why: string }
)

/** NS sets in use have 13 hosts at most. Further hosts, in order of their names, are ignored. */
const hostsMax = 64
/** Per host. */
export const addressesMax = 6

/**
 * Interprets `message` from a server of `zone` as the reply to a question for `name` (lower case, inside `zone`).
 */
export function replyOf(message: Message, zone: Name, name: Name, type: number): Reply {
  const rcode = rcodeOf(message)
  if (rcode !== rcodes.NOERROR && rcode !== rcodes.NXDOMAIN) return lame(`it returned response code ${rcode}`)
  const { answers, authorities, flags } = message
  const isAuthoritative = (flags & flagBits.AA) !== 0
  const isWeak = !isAuthoritative && (flags & flagBits.RA) !== 0
  const own = answers.filter(record => record.class === classes.IN && foldCase(record.name) === name)
  const matching = own.filter(record => record.type === type)
  if (matching.length > 0) {
    const rdata = matching.map(({ data }) => dataOctets(data))
    return { kind: 'answer', rdata, cut: cutOf(name, matching, message, zone), isWeak }
  }
  const alias = own.find(record => record.type === types.CNAME)
  if (alias?.data.kind === 'host')
    return { kind: 'alias', target: foldCase(alias.data.host), ttlS: alias.ttlS, isWeak }
  const hasSoa = authorities.some(
    record => record.type === types.SOA && isWithin(name, foldCase(record.name)),
  )
  if (rcode === rcodes.NXDOMAIN) return { kind: 'absent', isWeak: isWeak || !(isAuthoritative || hasSoa) }
  // Old servers put a referral into the answer section.
  const cut = referralIn(isAuthoritative ? authorities : [...answers, ...authorities], message, zone, name)
  if (cut !== undefined && !hasSoa && own.every(record => record.type === types.NS))
    return { kind: 'referral', cut }
  if (isAuthoritative || hasSoa || answers.length > 0) return { kind: 'nodata', isWeak }
  const isEmpty = !authorities.some(record => record.type === types.NS) && !isWeak
  return isEmpty ? { kind: 'nodata', isWeak: true } : lame('it has neither authority nor a referral')
}

function lame(why: string): Reply {
  return { kind: 'lame', why }
}

/** Returns the first NS set whose owner is below `zone`, and at or above `name`. */
function referralIn(
  records: readonly ResourceRecord[],
  message: Message,
  zone: Name,
  name: Name,
): Cut | undefined {
  const all = records.filter(record => record.type === types.NS && record.class === classes.IN)
  const owner = all
    .map(record => foldCase(record.name))
    .find(owner => owner !== zone && isWithin(owner, zone) && isWithin(name, owner))
  const set = all.filter(record => foldCase(record.name) === owner)
  return owner === undefined ? undefined : cutOf(owner, set, message, zone)
}

function cutOf(owner: Name, records: readonly ResourceRecord[], message: Message, zone: Name): Cut {
  const names = new Set<Name>()
  for (const { data } of records) if (data.kind === 'host') names.add(foldCase(data.host))
  const addresses = new Map<Name, Set<string>>()
  for (const { name, type, class: classCode, data } of message.additionals) {
    const host = foldCase(name)
    const isGlue = (type === types.A || type === types.AAAA) && classCode === classes.IN
    if (!isGlue || data.kind !== 'address' || !names.has(host) || !isWithin(host, zone)) continue
    const known = addresses.get(host) ?? new Set<string>()
    if (known.size < addressesMax) addresses.set(host, known.add(addressText(data.bytes)))
  }
  const hosts = [...names].sort().slice(0, hostsMax)
  return {
    name: owner,
    hosts: hosts.map(name => ({ name, addresses: [...(addresses.get(name) ?? [])].sort() })),
    ttlS: Math.min(...records.map(({ ttlS }) => ttlS)),
  }
}
