// Interprets a server's reply about a delegation, and ignores everything the server has no authority for.
//
// A server is queried as a server of one zone. It may refer to a zone further down towards the name, and give
// addresses of hosts inside its own zone (the bailiwick rule). Upward or sideways referrals, errors, and negative
// answers without authority are `lame`; another server may answer better. Aliases count as missing names and are never
// followed: no name exists below an alias, and a name server's host name must not be one (RFC 2181 §10.3).

import { addressText } from '../../base/ip-address.ts'
import { classes, rcodes, types } from '../wire/codes.ts'
import { flagBits } from '../wire/header.ts'
import { type Message, rcodeOf } from '../wire/message.ts'
import { foldCase, isWithin, type Name } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'

export interface Host {
  /** The name is in lower case. */
  readonly name: Name
  /** The parent returns these addresses. A host outside its bailiwick has none. */
  readonly addresses: readonly string[]
}

/** A zone cut as the parent returns it: the zone's name in lower case, and its name servers. */
export interface Cut {
  readonly name: Name
  readonly hosts: readonly Host[]
  readonly ttlS: number
}

export type Reply =
  | { readonly kind: 'referral'; readonly cut: Cut }
  /** The reply has the requested set. An NS set is also given as a zone cut. */
  | { readonly kind: 'answer'; readonly rdata: readonly Uint8Array[]; readonly cut: Cut }
  | { readonly kind: 'absent' | 'nodata' }
  | { readonly kind: 'lame'; readonly why: string }

/** NS sets in use have 13 hosts at most. Further hosts, in order of their names, are ignored. */
const hostsMax = 64
const addressesMax = 4

/**
 * Interprets `message` from a server of `zone` as the reply to a question for `name` (lower case, inside `zone`).
 */
export function replyOf(message: Message, zone: Name, name: Name, type: number): Reply {
  const rcode = rcodeOf(message)
  const isAuthoritative = (message.flags & flagBits.AA) !== 0
  if (rcode === rcodes.NXDOMAIN)
    return isAuthoritative ? { kind: 'absent' } : lame('it denies a name without authority')
  if (rcode !== rcodes.NOERROR) return lame(`it returned response code ${rcode}`)
  const own = message.answers.filter(record => record.class === classes.IN && foldCase(record.name) === name)
  const matching = own.filter(record => record.type === type)
  if (matching.length > 0) {
    if (!isAuthoritative) return lame('it answers without authority')
    const rdata = matching.map(({ data }) => dataOctets(data))
    return { kind: 'answer', rdata, cut: cutOf(name, matching, message, zone) }
  }
  const cut = referralIn(message, zone, name)
  if (own.length === 0 && cut !== undefined) return { kind: 'referral', cut }
  return isAuthoritative ? { kind: 'nodata' } : lame('it has neither authority nor a referral')
}

function lame(why: string): Reply {
  return { kind: 'lame', why }
}

/** Returns the NS set of one owner below `zone`, at or above `name`. */
function referralIn(message: Message, zone: Name, name: Name): Cut | undefined {
  const all = message.authorities.filter(record => record.type === types.NS && record.class === classes.IN)
  const owner = all[0] && foldCase(all[0].name)
  if (owner === undefined || owner === zone || !isWithin(owner, zone) || !isWithin(name, owner))
    return undefined
  return all.every(record => foldCase(record.name) === owner) ? cutOf(owner, all, message, zone) : undefined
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
