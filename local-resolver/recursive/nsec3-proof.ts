// Checks proofs of non-existence by NSEC3 (RFC 5155 §8). The records must be validated already.
//
// Hashing is the expensive part: a hostile zone could demand many iterations for a name of many labels. Iterations
// above the limit make an answer insecure (RFC 9276 §3.2), and the number of hashed names has a limit too.

import { nsec3Hash, optOutFlag } from '../../resolver/dnssec/nsec.ts'
import { base32Text } from '../../resolver/wire/base32.ts'
import { foldCase, labelsOf, type Name, parentOf } from '../../resolver/wire/name.ts'
import { bitmapTypes } from '../../resolver/wire/nsec-bitmap.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import { Reader } from '../../resolver/wire/reader.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import { hidesNamesBelow, lacksType } from './nsec-proof.ts'
import { wildcardAt } from './read-zone-answer.ts'

export interface Nsec3Link {
  /** The hashes of the owner and of the next name are in base32. */
  readonly hash: string
  readonly next: string
  readonly types: ReadonlySet<number>
  readonly isOptOut: boolean
  readonly iterations: number
  readonly salt: Uint8Array
}

/** `insecure`: unsigned delegations may be anywhere in the covered range (opt-out). */
export type Proof = 'proved' | 'insecure' | 'missing'

/** unbound 1.17 and BIND 9.18 allow 150, Knot Resolver 5.7 and PowerDNS Recursor 5 allow 50. */
export const iterationsMax = 50
/** Names hashed per proof. Proofs in in-addr.arpa and ip6.arpa need up to 36. */
const hashesMax = 40
const sha1 = 1

/** Returns undefined for an unknown hash algorithm (RFC 5155 §8.1). */
export function nsec3Link({ name, data }: Pick<Rrset, 'name' | 'data'>): Nsec3Link | undefined {
  const reader = new Reader(dataOctets(data[0]!))
  const algorithm = reader.u8()
  const flags = reader.u8()
  const iterations = reader.u16()
  if (algorithm !== sha1 || flags > optOutFlag) return undefined
  return {
    hash: labelsOf(foldCase(name))[0] ?? '',
    isOptOut: flags === optOutFlag,
    iterations,
    salt: reader.take(reader.u8()),
    next: base32Text(reader.take(reader.u8())),
    types: new Set(bitmapTypes(reader.take(reader.left))),
  }
}

interface Chain {
  match(name: Name): Nsec3Link | undefined
  cover(name: Name): Nsec3Link | undefined
}

/** All links must have the same parameters (RFC 5155 §8.2). */
function chainOf(links: readonly Nsec3Link[]): Chain | undefined {
  const [first] = links
  if (first === undefined) return undefined
  const own = links.filter(
    ({ iterations, salt }) => iterations === first.iterations && Buffer.compare(salt, first.salt) === 0,
  )
  let left = hashesMax
  const hashes = new Map<Name, string>()
  const hashOf = (name: Name): string | undefined => {
    const known = hashes.get(name)
    if (known !== undefined || left-- <= 0) return known
    const hash = base32Text(nsec3Hash(name, first))
    hashes.set(name, hash)
    return hash
  }
  return {
    match(name) {
      const hash = hashOf(name)
      return hash === undefined ? undefined : own.find(link => link.hash === hash)
    },
    cover(name) {
      const hash = hashOf(name)
      if (hash === undefined) return undefined
      return own.find(({ hash: from, next: to }) =>
        // The last link leads back to the first.
        from < to ? from < hash && hash < to : from < hash || hash < to,
      )
    },
  }
}

interface Enclosure {
  readonly encloser: Name
  /** Record that covers the next closer name, one label longer than the encloser. */
  readonly cover: Nsec3Link
}

/**
 * The closest encloser proof (RFC 5155 §8.3): an existing name, and one label more that does not exist. It begins at
 * the zone, near which most enclosers are, so that names with many labels cost few hashes.
 */
function enclosureOf(chain: Chain, name: Name, zone: Name): Enclosure | undefined {
  const path = [name]
  while (path.at(-1) !== zone && path.at(-1) !== '') path.push(parentOf(path.at(-1)!))
  for (let i = path.length - 1; i > 0; i--) {
    const matched = chain.match(path[i]!)
    if (matched === undefined || hidesNamesBelow(matched.types)) continue
    const cover = chain.cover(path[i - 1]!)
    if (cover !== undefined) return { encloser: path[i]!, cover }
  }
  return undefined
}

function provedBy({ isOptOut }: Nsec3Link): Proof {
  return isOptOut ? 'insecure' : 'proved'
}

export function nsec3ProvesMissing(links: readonly Nsec3Link[], name: Name, zone: Name): Proof {
  const chain = chainOf(links)
  const found = chain && enclosureOf(chain, name, zone)
  if (found === undefined) return 'missing'
  const wildcard = wildcardAt(found.encloser)
  const isDenied = wildcard === undefined || chain!.cover(wildcard) !== undefined
  return isDenied ? provedBy(found.cover) : 'missing'
}

export function nsec3ProvesNodata(links: readonly Nsec3Link[], name: Name, type: number, zone: Name): Proof {
  const chain = chainOf(links)
  const own = chain?.match(name)
  if (own !== undefined) return lacksType(own.types, type, name) ? 'proved' : 'missing'
  const found = chain && enclosureOf(chain, name, zone)
  if (found === undefined) return 'missing'
  // An unsigned delegation in an opt-out range has no record (§8.6), nor does a name that only leads to such.
  if (found.cover.isOptOut) return 'insecure'
  const wildcard = wildcardAt(found.encloser)
  const matched = wildcard && chain!.match(wildcard)
  return matched !== undefined && lacksType(matched.types, type, name) ? 'proved' : 'missing'
}

/** Returns whether `name` does not exist, so that the wildcard at `encloser` was right to answer for it (§8.8). */
export function nsec3ProvesWildcard(links: readonly Nsec3Link[], name: Name, encloser: Name): Proof {
  let next = name
  while (parentOf(next) !== encloser && next !== '') next = parentOf(next)
  const cover = chainOf(links)?.cover(next)
  return cover === undefined ? 'missing' : provedBy(cover)
}

/** Returns the types at `name`, if a record matches it. */
export function nsec3TypesOf(links: readonly Nsec3Link[], name: Name): ReadonlySet<number> | undefined {
  return chainOf(links)?.match(name)?.types
}
