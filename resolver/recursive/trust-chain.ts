// The chain of trust (RFC 4035 §5): from a trust anchor through DS and DNSKEY records to the keys of a zone.
//
// A zone is secure if its parent's DS records lead to its keys, and insecure if the parent proves that there is no DS.
// The signer of the DS answer names the parent, so no other zone cut needs to be known. Negative trust anchors (RFC
// 7646) make a zone insecure whose keys are broken.

import { isSupported } from '../dnssec/algorithms.ts'
import { dsBytes, isSupportedDigest, type PublicKey, readDnskey } from '../dnssec/dnskey.ts'
import { types } from '../wire/codes.ts'
import { foldCase, isWithin, type Name, nameText, parentOf, rootName } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { Rrset } from '../zone/rrset.ts'
import { type Reason, reasons } from './extended-dns-error.ts'
import type { ZoneAnswer } from './read-zone-answer.ts'
import type { UnvalidatedAnswer } from './unvalidated-records.ts'
import { checkDenial } from './validate-denial.ts'
import { checkSet, newEffort, signerOf } from './verify-signatures.ts'

export interface TrustAnchor {
  readonly zone: Name
  /** The DS is given as RDATA. */
  readonly ds: Uint8Array
}

export type Trust =
  | { readonly kind: 'secure'; readonly zone: Name; readonly keys: readonly PublicKey[] }
  | { readonly kind: 'insecure' | 'bogus'; readonly reason?: Reason | undefined }

/** One answer may make the resolver look up only so many zones. Names of ip6.arpa have 34 labels. */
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

export interface TrustChain {
  /** The keys of the zone `name`, or of the closest zone above if `name` is no zone. */
  trustOf(name: Name, steps: Steps): Trust | Promise<Trust>
  /** Returns whether no anchor applies to `name`, which is in lower case. */
  isUnchecked(name: Name): boolean
  forgetBroken(): void
  clear(): void
}

const keptMaxS = 3600
/** A broken zone may be repaired at any time. */
const brokenS = 5
const zonesMax = 5000
const keysMax = 32
const sha1 = 1
/** One answer may be requested from this many servers. Two addresses often belong to the same one. */
export const sourcesMax = 4
const unchecked: Trust = { kind: 'insecure' }

export function createTrustChain(options: TrustOptions): TrustChain {
  const { anchors, negativeAnchors, now } = options
  const kept = new Map<Name, { trust: Trust | Promise<Trust>; endsAt: number; isInsecure: boolean }>()
  const anchorZones = [...new Set(anchors.map(({ zone }) => zone))]

  /** Some names need no question, and would fill the cache. */
  const isUnchecked = (name: Name): boolean =>
    negativeAnchors.some(zone => isWithin(name, zone)) || !anchorZones.some(zone => isWithin(name, zone))

  const trustOf = (name: Name, steps: Steps): Trust | Promise<Trust> => {
    if (isUnchecked(name)) return unchecked
    const known = kept.get(name)
    if (known !== undefined && known.endsAt > now()) return known.trust
    kept.delete(name)
    const finding = find(name, steps)
    const entry = {
      endsAt: Number.POSITIVE_INFINITY,
      isInsecure: false,
      trust: finding as Trust | Promise<Trust>,
    }
    kept.set(name, entry)
    if (kept.size > zonesMax) kept.delete(kept.keys().next().value!)
    const finish = (ttlS: number): void => {
      // One name with too many labels must not make the zones above it look broken.
      entry.endsAt = steps.left < 0 ? 0 : now() + 1000 * ttlS
    }
    finding.then(
      found => {
        const { kind, ttlS } = found
        entry.trust = found
        entry.isInsecure = kind === 'insecure'
        finish(kind === 'bogus' ? brokenS : Math.min(ttlS, keptMaxS))
      },
      () => finish(0),
    )
    return entry.trust
  }

  /** Everything below an insecure zone is insecure, unless an anchor is between. */
  const insecureZoneAbove = async (name: Name): Promise<Found | undefined> => {
    for (let zone = parentOf(name); !anchorZones.includes(zone); zone = parentOf(zone)) {
      const entry = kept.get(zone)
      // A top-level domain is nearly always signed, so waiting for it would only delay the question.
      if (parentOf(zone) !== rootName) await entry?.trust
      const leftMs = entry?.isInsecure ? entry.endsAt - now() : 0
      if (leftMs > 0) return { kind: 'insecure', ttlS: leftMs / 1000 }
    }
    return undefined
  }

  const find = async (name: Name, steps: Steps): Promise<Found> => {
    if (anchorZones.includes(name)) {
      const ds = anchors.filter(({ zone }) => zone === name).map(anchor => anchor.ds)
      return keysFor(options, name, ds, keptMaxS)
    }
    const above = await insecureZoneAbove(name)
    if (above !== undefined) return above
    if (--steps.left < 0) return broken(reasons.bogus, 'the name has too many labels to validate')
    const isAbove = (zone: Name | undefined): boolean =>
      zone !== undefined && zone !== name && isWithin(name, zone)
    const found = await fromAnyServer(options, name, types.DS, async answer => {
      const signers = [...answer.sets, ...answer.authorities].map(signerOf)
      const parent = await trustOf([...signers, answer.zone].find(isAbove) ?? parentOf(name), steps)
      return parent.kind === 'secure'
        ? fromParent(options, name, answer, parent)
        : { ...parent, ttlS: keptMaxS }
    })
    if (found !== undefined)
      return found.kind === 'signed' ? keysFor(options, name, found.ds, found.ttlS) : found
    // Many servers of unsigned zones do not understand the question.
    const parent = await trustOf(parentOf(name), steps)
    if (parent.kind === 'insecure') return { ...parent, ttlS: keptMaxS }
    return broken(reasons.noReachableAuthority, `no server answers for DS of ${nameText(name)}`)
  }

  return {
    trustOf: (name, steps) => trustOf(foldCase(name), steps),
    isUnchecked,
    forgetBroken() {
      for (const [zone, { trust }] of kept) if ('kind' in trust && trust.kind === 'bogus') kept.delete(zone)
    },
    clear: () => kept.clear(),
  }
}

/**
 * Asks one server after the other until `check` accepts an answer, because a server may be out of date. Returns
 * undefined if none answers.
 */
async function fromAnyServer<Result extends { readonly kind: string }>(
  { lookUp }: TrustOptions,
  name: Name,
  type: number,
  check: (answer: ZoneAnswer) => Result | Promise<Result>,
): Promise<Result | undefined> {
  const avoided: string[] = []
  let result: Result | undefined
  while (avoided.length < sourcesMax && (result === undefined || result.kind === 'bogus')) {
    const found = await lookUp(name, type, avoided)
    if (found === undefined || avoided.includes(found.source)) break
    result = await check(found.answer)
    avoided.push(found.source)
  }
  return result
}

function fromParent(
  options: TrustOptions,
  name: Name,
  answer: ZoneAnswer,
  parent: Trust & { kind: 'secure' },
): Found | { readonly kind: 'signed'; readonly ds: readonly Uint8Array[]; readonly ttlS: number } {
  const nowS = Math.floor(options.now() / 1000)
  if (answer.kind === 'answer') {
    const [set] = answer.sets as [Rrset]
    const checked = checkSet(set, parent.keys, nowS, newEffort())
    if ('reason' in checked) return { kind: 'bogus', reason: checked.reason, ttlS: brokenS }
    return { kind: 'signed', ds: set.data.map(dataOctets), ttlS: checked.ttlS }
  }
  // An alias exists, so it is no zone.
  if (answer.kind === 'alias') return { ...parent, ttlS: answer.sets[0]!.ttlS }
  const denial = checkDenial(answer, name, types.DS, parent, nowS)
  if (denial.result === 'bogus') return { kind: 'bogus', reason: denial.reason, ttlS: brokenS }
  const { ttlS } = denial
  if (denial.result === 'insecure' || denial.isDelegation) return { kind: 'insecure', ttlS }
  return { ...parent, ttlS }
}

/** The keys of `zone`, which must match one of `ds`. */
async function keysFor(
  options: TrustOptions,
  zone: Name,
  ds: readonly Uint8Array[],
  ttlS: number,
): Promise<Found> {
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
  const found = await fromAnyServer(options, zone, types.DNSKEY, answer =>
    checkKeys(options, zone, usable, answer),
  )
  if (found === undefined) return broken(reasons.keyMissing, `${nameText(zone)} has no reachable DNSKEY`)
  return { ...found, ttlS: Math.min(ttlS, found.ttlS) }
}

function checkKeys(
  { now, onKeys }: TrustOptions,
  zone: Name,
  usable: readonly Uint8Array[],
  answer: ZoneAnswer,
): Found {
  const set = answer.sets.find(({ type }) => type === types.DNSKEY)
  if (set === undefined) return broken(reasons.keyMissing, `${nameText(zone)} has no reachable DNSKEY`)
  const keys = set.data
    .slice(0, keysMax)
    .map(data => readDnskey(zone, dataOctets(data)))
    .filter(key => key !== undefined && (key.flags & revokedBit) === 0) as PublicKey[]
  const entries = keys.filter(key => usable.some(rdata => isDigestOf(rdata, key)))
  if (entries.length === 0)
    return broken(reasons.keyMissing, `no DNSKEY of ${nameText(zone)} matches the DS of its parent`)
  const checked = checkSet(set, entries, Math.floor(now() / 1000), newEffort())
  if ('reason' in checked) return { kind: 'bogus', reason: checked.reason, ttlS: brokenS }
  onKeys?.(zone, set)
  return { kind: 'secure', zone, keys, ttlS: checked.ttlS }
}

/** RFC 5011 §7 defines this flag. */
const revokedBit = 0x80

function isDigestOf(ds: Uint8Array, key: PublicKey): boolean {
  if (((ds[0]! << 8) | ds[1]!) !== key.tag || ds[2] !== key.algorithm) return false
  return Buffer.compare(ds, dsBytes(key, ds[3]!)) === 0
}

function broken(code: number, text: string): Trust & { readonly ttlS: number } {
  return { kind: 'bogus', reason: { code, text }, ttlS: brokenS }
}

/** These are the DS records of the root's keys of 2017 and 2024 (IANA, root-anchors.xml). */
export const rootAnchors: readonly TrustAnchor[] = [
  ['4f66', 'e06d44b80b8f1d39a95c0b0d7c65d08458e880409bbc683457104237c7f8ec8d'],
  ['9728', '683d2d0acb8c9b712a1948b27f741219298d0a450d612c483af444a4c0fb2b16'],
].map(([tag, digest]) => ({ zone: rootName, ds: Uint8Array.from(Buffer.from(`${tag}0802${digest}`, 'hex')) }))
