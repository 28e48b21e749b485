// The chain of trust (RFC 4035 §5): from a trust anchor through DS and DNSKEY records to the keys of a zone.
//
// A zone is secure if its parent's DS records lead to its keys, and insecure if the parent proves that there is no DS.
// The signer of the DS answer names the parent, so no other zone cut needs to be known. Negative trust anchors (RFC
// 7646) make a zone insecure whose keys are broken.

import { boundedCache } from '../../base/cache-bound.ts'
import { isSupported } from '../../resolver/dnssec/algorithms.ts'
import {
  dsBytes,
  isRevoked,
  isSupportedDigest,
  keysIn,
  type PublicKey,
} from '../../resolver/dnssec/dnskey.ts'
import { checkSet, newEffort, signerOf, type TrustAnchor } from '../../resolver/dnssec/verify-signatures.ts'
import { types } from '../../resolver/wire/codes.ts'
import { type Reason, reasons } from '../../resolver/wire/extended-dns-error.ts'
import { isWithin, type Name, nameText, parentOf, rootName } from '../../resolver/wire/name.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import type { ZoneAnswer } from './read-zone-answer.ts'
import type { UnvalidatedAnswer } from './unvalidated-records.ts'
import { checkDenial, type ZoneKeys } from './validate-denial.ts'

export type Trust =
  | (ZoneKeys & { readonly kind: 'secure' })
  | { readonly kind: 'insecure' | 'bogus'; readonly reason?: Reason | undefined }

/** Budget of zone lookups for one answer. Names in ip6.arpa have 34 labels. */
export interface Steps {
  left: number
}
export const newSteps = (): Steps => ({ left: 40 })

type Found = Trust & { readonly ttlS: number }

export interface TrustOptions {
  /** Entries may change, but not the zones. */
  readonly anchors: readonly TrustAnchor[]
  readonly negativeAnchors: readonly Name[]
  /** Receives the keys of each zone once they are validated. */
  readonly onKeys?: ((zone: Name, set: Rrset) => void) | undefined
  /** Returns an answer that is not validated; undefined if no server gave one. */
  readonly lookUp: (
    name: Name,
    type: number,
    avoided: readonly string[],
  ) => Promise<UnvalidatedAnswer | undefined>
  /** Returns the system clock in ms since the epoch, because signatures contain dates. */
  readonly now: () => number
}

const keptMaxS = 3600
/** A broken zone may be repaired at any time. */
const brokenS = 5
const zonesMax = 5000
const keysMax = 32
const sha1 = 1
/** Servers tried for one answer. Two addresses often belong to the same server. */
export const sourcesMax = 4
const unchecked: Trust = { kind: 'insecure' }

export class TrustChain {
  readonly #options: TrustOptions
  readonly #anchorZones: readonly Name[]
  readonly #kept = boundedCache<Name, { trust: Trust | Promise<Trust>; endsAt: number }>(zonesMax)

  constructor(options: TrustOptions) {
    this.#options = options
    this.#anchorZones = [...new Set(options.anchors.map(({ zone }) => zone))]
  }

  /** Returns whether no anchor applies to `name`. All names here are in lower case. */
  isUnchecked(name: Name): boolean {
    const contains = (zone: Name): boolean => isWithin(name, zone)
    return this.#options.negativeAnchors.some(contains) || !this.#anchorZones.some(contains)
  }

  /** Returns the trust for `name`, which a server claims to be in `zone`. No claim may pass over an anchor. */
  trustIn(zone: Name, name: Name, steps: Steps): Trust | Promise<Trust> {
    if (this.isUnchecked(name)) return unchecked
    let closest = zone
    for (const anchor of this.#anchorZones)
      if (anchor.length > closest.length && isWithin(name, anchor)) closest = anchor
    return this.trustOf(closest, steps)
  }

  /** Returns the keys of the zone `name`, or of the closest enclosing zone if `name` is not an apex. */
  trustOf(name: Name, steps: Steps): Trust | Promise<Trust> {
    // These names need no query, and would fill the cache.
    if (this.isUnchecked(name)) return unchecked
    const { now } = this.#options
    const known = this.#kept.peek(name)
    if (known !== undefined && known.endsAt > now()) return known.trust
    this.#kept.delete(name)
    const finding = this.#find(name, steps)
    const entry = { endsAt: Number.POSITIVE_INFINITY, trust: finding as Trust | Promise<Trust> }
    this.#kept.set(name, entry)
    const finish = (ttlS: number): void => {
      // One name with too many labels must not make the zones above it look broken.
      entry.endsAt = steps.left < 0 ? 0 : now() + 1000 * ttlS
    }
    finding.then(
      found => {
        entry.trust = found
        finish(found.kind === 'bogus' ? brokenS : Math.min(found.ttlS, keptMaxS))
      },
      () => finish(0),
    )
    return finding
  }

  forgetBroken(): void {
    for (const [zone, { trust }] of [...this.#kept]) if (kindOf(trust) === 'bogus') this.#kept.delete(zone)
  }

  clear(): void {
    this.#kept.clear()
  }

  async #find(name: Name, steps: Steps): Promise<Found> {
    if (this.#anchorZones.includes(name)) {
      const ds = this.#options.anchors.filter(({ zone }) => zone === name).map(anchor => anchor.ds)
      return this.#keysFor(name, ds, keptMaxS)
    }
    const above = await this.#insecureZoneAbove(name)
    if (above !== undefined) return above
    if (--steps.left < 0) return broken(reasons.bogus, 'the name has too many labels to validate')
    const isAbove = (zone: Name | undefined): boolean =>
      zone !== undefined && zone !== name && isWithin(name, zone)
    const found = await this.#fromAnyServer(name, types.DS, async answer => {
      const signers = [...answer.sets, ...answer.authorities].map(signerOf)
      // An unsigned alias may be in any zone of the server.
      const claimed = answer.kind === 'alias' ? signers : [...signers, answer.zone]
      const parent = await this.trustIn(claimed.find(isAbove) ?? parentOf(name), name, steps)
      return parent.kind === 'secure'
        ? fromParent(name, answer, parent, this.#nowS())
        : { ...parent, ttlS: keptMaxS }
    })
    if (found !== undefined)
      return found.kind === 'signed' ? this.#keysFor(name, found.ds, found.ttlS) : found
    // Many servers of unsigned zones do not understand the question.
    const parent = await this.trustOf(parentOf(name), steps)
    if (parent.kind === 'insecure') return { ...parent, ttlS: keptMaxS }
    return broken(reasons.noReachableAuthority, `no server answers for DS of ${nameText(name)}`)
  }

  /** Everything below an insecure zone is insecure, unless an anchor is between. */
  async #insecureZoneAbove(name: Name): Promise<Found | undefined> {
    for (let zone = parentOf(name); !this.#anchorZones.includes(zone); zone = parentOf(zone)) {
      const entry = this.#kept.peek(zone)
      // A top-level domain is nearly always signed, so waiting for it would only delay the question.
      if (parentOf(zone) !== rootName) await entry?.trust
      const leftMs = entry && kindOf(entry.trust) === 'insecure' ? entry.endsAt - this.#options.now() : 0
      if (leftMs > 0) return { kind: 'insecure', ttlS: leftMs / 1000 }
    }
    return undefined
  }

  /**
   * Asks one server after the other until `check` accepts an answer, because a server may be out of date. Returns
   * undefined if none answers.
   */
  async #fromAnyServer<Result extends { readonly kind: string }>(
    name: Name,
    type: number,
    check: (answer: ZoneAnswer) => Result | Promise<Result>,
  ): Promise<Result | undefined> {
    const avoided: string[] = []
    let result: Result | undefined
    while (avoided.length < sourcesMax && (result === undefined || result.kind === 'bogus')) {
      const found = await this.#options.lookUp(name, type, avoided)
      if (found === undefined || avoided.includes(found.source)) break
      result = await check(found.answer)
      avoided.push(found.source)
    }
    return result
  }

  /** Returns the keys of `zone`, which must match one of `ds`. */
  async #keysFor(zone: Name, ds: readonly Uint8Array[], ttlS: number): Promise<Found> {
    const supported = ds.filter(rdata => isSupported(rdata[2]) && isSupportedDigest(rdata[3]!))
    // SHA-1 is ignored beside a better digest (RFC 4509 §3).
    const strong = supported.filter(rdata => rdata[3]! > sha1)
    const usable = strong.length > 0 ? strong : supported
    if (usable.length === 0) {
      const code = ds.some(rdata => isSupported(rdata[2]))
        ? reasons.unsupportedDigest
        : reasons.unsupportedAlgorithm
      return { kind: 'insecure', reason: { code, text: nameText(zone) }, ttlS }
    }
    const check = (answer?: ZoneAnswer): Found => this.#checkKeys(zone, usable, answer?.sets ?? [])
    const found = (await this.#fromAnyServer(zone, types.DNSKEY, check)) ?? check()
    return { ...found, ttlS: Math.min(ttlS, found.ttlS) }
  }

  #checkKeys(zone: Name, usable: readonly Uint8Array[], sets: readonly Rrset[]): Found {
    const set = sets.find(({ type }) => type === types.DNSKEY)
    if (set === undefined) return broken(reasons.keyMissing, `${nameText(zone)} has no reachable DNSKEY`)
    const keys = keysIn(zone, set.data.slice(0, keysMax)).filter(key => !isRevoked(key))
    const entries = keys.filter(key => usable.some(rdata => isDigestOf(rdata, key)))
    if (entries.length === 0)
      return broken(reasons.keyMissing, `no DNSKEY of ${nameText(zone)} matches the DS of its parent`)
    const checked = checkSet(set, entries, this.#nowS(), newEffort())
    if ('code' in checked) return broken(checked.code, checked.text)
    this.#options.onKeys?.(zone, set)
    return { kind: 'secure', zone, keys, ttlS: checked.ttlS }
  }

  #nowS(): number {
    return Math.floor(this.#options.now() / 1000)
  }
}

function kindOf(trust: Trust | Promise<Trust>): Trust['kind'] | undefined {
  return trust instanceof Promise ? undefined : trust.kind
}

function fromParent(
  name: Name,
  answer: ZoneAnswer,
  parent: Trust & ZoneKeys,
  nowS: number,
): Found | { readonly kind: 'signed'; readonly ds: readonly Uint8Array[]; readonly ttlS: number } {
  const [set] = answer.sets
  if (set === undefined) {
    const { security, reason, isDelegation, ttlS } = checkDenial(answer, name, types.DS, parent, nowS)
    if (security === 'bogus') return { kind: 'bogus', reason, ttlS }
    return security === 'insecure' || isDelegation ? { kind: 'insecure', ttlS } : { ...parent, ttlS }
  }
  const checked = checkSet(set, parent.keys, nowS, newEffort())
  if ('code' in checked) return broken(checked.code, checked.text)
  const { ttlS } = checked
  // A name with an alias cannot be a zone apex.
  return answer.kind === 'alias'
    ? { ...parent, ttlS }
    : { kind: 'signed', ds: set.data.map(dataOctets), ttlS }
}

function isDigestOf(ds: Uint8Array, key: PublicKey): boolean {
  if (((ds[0]! << 8) | ds[1]!) !== key.tag || ds[2] !== key.algorithm) return false
  return Buffer.compare(ds, dsBytes(key, ds[3]!)) === 0
}

function broken(code: number, text: string): Found {
  return { kind: 'bogus', reason: { code, text }, ttlS: brokenS }
}

/** DS records of the root keys of 2017 and 2024 (IANA, root-anchors.xml). */
export const rootAnchors: readonly TrustAnchor[] = [
  ['4f66', 'e06d44b80b8f1d39a95c0b0d7c65d08458e880409bbc683457104237c7f8ec8d'],
  ['9728', '683d2d0acb8c9b712a1948b27f741219298d0a450d612c483af444a4c0fb2b16'],
].map(([tag, digest]) => ({ zone: rootName, ds: Uint8Array.from(Buffer.from(`${tag}0802${digest}`, 'hex')) }))
