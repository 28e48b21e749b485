// Proofs of non-existence from a chain of signed records.
//
// NSEC (RFC 4035 §3.1.3) links the names of a zone in canonical order. NSEC3 (RFC 5155 §7.2) links hashes of the
// names, so that a proof does not reveal them. A record either matches a name (the name exists, with these types) or
// covers it (no name exists between two links). Both chains implement the same interface and return RRsets with
// signatures.

import { base32Text } from '../wire/base32.ts'
import { canonicalKey, childOf, labelsOf, type Name, parentOf, rootName } from '../wire/name.ts'
import { distinct, type Rrset } from './rrset.ts'

/** Names are in lower case. `encloser` is the closest existing ancestor of `name`. */
export interface Denial {
  /**
   * Compact denial: a missing name is denied like a missing type, with NXNAME. The rcode is NOERROR unless the client
   * sets CO (RFC 9824 §3.1, §5.1).
   */
  readonly compact?: boolean
  /** Whether each missing name costs a signature. */
  readonly isOnline?: boolean
  /**
   * Proves that `name` exists without `type`, also for the DS of a delegation (RFC 4035 §3.1.4, RFC 5155 §7.2.7).
   * Chains that were signed in advance do not need `type`.
   */
  nodata(name: Name, type: number): readonly Rrset[]
  /** Proves that neither `name` nor a matching wildcard exists. */
  nxdomain(name: Name, encloser: Name): readonly Rrset[]
  /** Proves that `name` does not exist, so that a wildcard applied. */
  wildcard(name: Name, encloser: Name): readonly Rrset[]
  /** Proves that the matching wildcard lacks the type. */
  wildcardNodata(name: Name, encloser: Name, type?: number): readonly Rrset[]
}

export function wildcardOf(encloser: Name): Name {
  return `\x01*${encloser}` as Name
}

/** At least one RRset, sorted by key. */
export interface Chain {
  match(key: string): Rrset | undefined
  /** Returns the RRset with the last key that is not after `key`, or the very last one if all are. */
  at(key: string): Rrset
}

/** Returns the key of `name` in the NSEC chain of the zone `apex`: its position in canonical order. */
export function nsecKey(name: Name, apex: Name): string {
  return canonicalKey(name).slice(canonicalKey(apex).length)
}

/** Returns the key of an NSEC3 record: the hash in its owner name. */
export function nsec3Key(owner: Name): string {
  return labelsOf(owner)[0]!.toLowerCase()
}

/**
 * Enclosers for which part of the proof is cached. Random names share few enclosers, because enclosers exist in the
 * zone.
 */
const enclosersMax = 1024

/** Caches the results of `find`: proofs for random names differ in the name itself only. */
function remembered<T>(find: (encloser: Name) => T): (encloser: Name) => T {
  const known = new Map<Name, T>()
  return encloser => {
    const old = known.get(encloser)
    if (old !== undefined) return old
    if (known.size >= enclosersMax) known.clear()
    const found = find(encloser)
    known.set(encloser, found)
    return found
  }
}

export function nsecDenial(chain: Chain, apex: Name): Denial {
  const apexKeyBytes = canonicalKey(apex).length
  // A matching record is also the last one not after the name. Empty non-terminals are covered (RFC 4035 §3.1.3.2).
  const at = (name: Name): Rrset => chain.at(canonicalKey(name).slice(apexKeyBytes))
  const wildcardAt = remembered(encloser => at(wildcardOf(encloser)))
  return {
    nodata: name => [at(name)],
    nxdomain: (name, encloser) => distinct(at(name), wildcardAt(encloser)),
    wildcard: name => [at(name)],
    wildcardNodata: (name, encloser) => distinct(wildcardAt(encloser), at(name)),
  }
}

/** Proofs from the NSEC3 chain of the zone `apex`. `hash` is the hash function of the chain (RFC 5155 §5). */
export function nsec3Denial(chain: Chain, apex: Name, hash: (name: Name) => Uint8Array): Denial {
  const keyOf = (name: Name): string => base32Text(hash(name))
  const match = (name: Name): Rrset | undefined => chain.match(keyOf(name))
  const cover = (name: Name): Rrset => chain.at(keyOf(name))
  /**
   * With opt-out, delegations and the names above them may lack a record, so the closest provable encloser can be
   * further up.
   */
  const provedFrom = remembered(encloser => {
    let proved = encloser
    let matched = match(proved)
    while (matched === undefined && proved !== apex && proved !== rootName) {
      proved = parentOf(proved)
      matched = match(proved)
    }
    const wildcard = wildcardOf(proved)
    return { encloser: proved, matched, wildcard: { match: match(wildcard), cover: cover(wildcard) } }
  })
  /** Returns the closest encloser proof (RFC 5155 §7.2.1). */
  const enclosed = (name: Name, encloser: Name): Rrset[] => {
    const proved = provedFrom(encloser)
    return distinct(proved.matched, cover(nextCloser(name, proved.encloser)))
  }
  return {
    nodata(name) {
      const matched = match(name)
      return matched === undefined ? enclosed(name, parentOf(name)) : [matched]
    },
    nxdomain(name, encloser) {
      return distinct(...enclosed(name, encloser), provedFrom(encloser).wildcard.cover)
    },
    wildcard: (name, encloser) => [cover(nextCloser(name, encloser))],
    wildcardNodata(name, encloser) {
      return distinct(...enclosed(name, encloser), provedFrom(encloser).wildcard.match)
    },
  }
}

/** Returns the name one label longer than `encloser` towards `name` (RFC 5155 §1.3). */
function nextCloser(name: Name, encloser: Name): Name {
  const labels = labelsOf(name.slice(0, name.length - encloser.length) as Name)
  return childOf(labels.at(-1)!, encloser)
}
