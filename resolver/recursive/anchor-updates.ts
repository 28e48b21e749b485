// Follows the changes of trust anchors (RFC 5011): the root replaces its key every few years, and a resolver that was
// installed before must still work.
//
// A new key is trusted when it has been in the validated keys of its zone for 30 days, so that a stolen key cannot add
// others unnoticed. A key that its own signature revokes is no longer trusted. Keys are looked up every hour while the
// resolver is used.

import { toHex } from '../../base/bytes.ts'
import { digestTypes, dnskeyBytes, dsBytes, flagsOf, type PublicKey, readDnskey } from '../dnssec/dnskey.ts'
import { type Name, nameText, parseName } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { TrustAnchor } from './trust-chain.ts'
import { checkSet, newEffort } from './verify-signatures.ts'

/** This is the hold-down time of RFC 5011 §2.4.1. */
const holdMs = 30 * 24 * 60 * 60 * 1000
/** RFC 5011 §7 defines this flag. */
const revokedBit = 0x80
const keysMax = 32

interface FollowedKey {
  readonly zone: string
  /** The DS is its RDATA in hexadecimal digits. */
  readonly ds: string
  readonly state: 'new' | 'trusted' | 'revoked'
  /** The time is in ms since the epoch. */
  readonly since: number
}

/** The saved state belongs to the anchors that were configured. Other anchors start anew. */
export interface AnchorState {
  readonly version: 1
  readonly configured: readonly string[]
  readonly keys: readonly FollowedKey[]
}

export interface AnchorUpdates {
  /** The array of trusted keys stays, and its entries change. */
  readonly anchors: readonly TrustAnchor[]
  /** Takes the DNSKEY set of a zone that was validated just now. Returns the state if it has changed. */
  observe(zone: Name, set: Rrset, now: number): AnchorState | undefined
}

/** `saved` is a state of an earlier run; anything else is ignored. */
export function followAnchors(configured: readonly TrustAnchor[], saved?: unknown): AnchorUpdates {
  const ids = configured.map(({ zone, ds }) => `${nameText(zone)} ${toHex(ds)}`)
  const zones = new Set(configured.map(({ zone }) => zone))
  const keys = new Map(keysIn(saved, ids).map(key => [`${key.zone} ${key.ds}`, key]))
  const anchors: TrustAnchor[] = []
  const refresh = (): void => {
    const isRevoked = (id: string): boolean => keys.get(id)?.state === 'revoked'
    const added = [...keys.values()].filter(({ state }) => state === 'trusted')
    const current = [
      ...configured.filter((_, i) => !isRevoked(ids[i]!)),
      ...added.map(({ zone, ds }) => ({
        zone: parseName(zone),
        ds: Uint8Array.from(Buffer.from(ds, 'hex')),
      })),
    ]
    // Without an anchor everything would be accepted.
    if (current.length > 0) anchors.splice(0, anchors.length, ...current)
  }
  refresh()
  return {
    anchors,
    observe(zone, set, now) {
      if (!zones.has(zone)) return undefined
      const name = nameText(zone)
      const before = JSON.stringify([...keys.values()])
      const present = new Set<string>()
      for (const data of set.data.slice(0, keysMax)) {
        const key = readDnskey(zone, dataOctets(data))
        if (key === undefined || (key.flags & 1) === 0) continue
        const ds = toHex(dsBytes(withoutRevocation(key), digestTypes.SHA256))
        const id = `${name} ${ds}`
        present.add(id)
        const known = keys.get(id)
        if ((key.flags & revokedBit) !== 0) {
          const isOwn = !('reason' in checkSet(set, [key], Math.floor(now / 1000), newEffort()))
          if (isOwn && known?.state !== 'revoked')
            keys.set(id, { zone: name, ds, state: 'revoked', since: now })
        } else if (known === undefined && !ids.includes(id)) {
          keys.set(id, { zone: name, ds, state: 'new', since: now })
        } else if (known?.state === 'new' && now - known.since >= holdMs) {
          keys.set(id, { ...known, state: 'trusted', since: now })
        }
      }
      for (const [id, key] of keys)
        if (key.state === 'new' && key.zone === name && !present.has(id)) keys.delete(id)
      if (JSON.stringify([...keys.values()]) === before) return undefined
      refresh()
      return { version: 1, configured: ids, keys: [...keys.values()] }
    },
  }
}

/** Revocation changes the flags and thus the digest and the tag. */
function withoutRevocation(key: PublicKey): PublicKey {
  if ((key.flags & revokedBit) === 0) return key
  return readDnskey(key.zone, dnskeyBytes({ ...key, flags: flagsOf(true) }))!
}

function keysIn(saved: unknown, ids: readonly string[]): readonly FollowedKey[] {
  const { version, configured, keys } = (saved ?? {}) as Partial<AnchorState>
  if (version !== 1 || JSON.stringify(configured) !== JSON.stringify(ids) || !Array.isArray(keys)) return []
  const states: unknown[] = ['new', 'trusted', 'revoked']
  return keys.filter(
    ({ zone, ds, state, since }) =>
      typeof zone === 'string' && /^([0-9a-f]{2}){24,72}$/.test(ds) && states.includes(state) && since > 0,
  )
}
