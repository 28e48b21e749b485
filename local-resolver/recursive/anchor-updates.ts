// Follows the changes of trust anchors (RFC 5011): the root replaces its key every few years, and a resolver that was
// installed before must still work.
//
// A new key is trusted when it has been in the validated keys of its zone for 30 days, so that a stolen key cannot add
// others unnoticed. A key that its own signature revokes is no longer trusted. Keys are looked up every hour while the
// resolver is used.

import * as v from 'valibot'
import { toHex } from '../../base/bytes.ts'
import {
  digestTypes,
  dnskeyBytes,
  dsBytes,
  flagsOf,
  isEntryPoint,
  isRevoked,
  keysIn,
  type PublicKey,
  readDnskey,
} from '../../resolver/dnssec/dnskey.ts'
import type { TrustAnchor } from '../../resolver/dnssec/verify-signatures.ts'
import { checkSet, newEffort } from '../../resolver/dnssec/verify-signatures.ts'
import { type Name, nameText, parseName } from '../../resolver/wire/name.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'

/** Hold-down time (RFC 5011 §2.4.1). */
const holdMs = 30 * 24 * 60 * 60 * 1000
const keysMax = 32

const followedKey = v.object({
  zone: v.string(),
  /** RDATA in hexadecimal. */
  ds: v.pipe(v.string(), v.regex(/^([0-9a-f]{2}){24,72}$/)),
  state: v.picklist(['new', 'trusted', 'revoked']),
  /** In ms since the epoch. */
  since: v.pipe(v.number(), v.minValue(1)),
})

/** Saved state, tied to the configured anchors. Different anchors start from scratch. */
const anchorState = v.object({
  version: v.literal(1),
  configured: v.array(v.string()),
  keys: v.array(followedKey),
})
export type AnchorState = v.InferOutput<typeof anchorState>

export interface AnchorUpdates {
  /** Trusted keys, updated in place. */
  readonly anchors: readonly TrustAnchor[]
  /** Takes the DNSKEY set of a zone that was validated just now. Returns the state if it has changed. */
  observe(zone: Name, set: Rrset, now: number): AnchorState | undefined
}

/** `saved` is a state of an earlier run; anything else is ignored. */
export function followAnchors(configured: readonly TrustAnchor[], saved?: unknown): AnchorUpdates {
  const ids = configured.map(({ zone, ds }) => `${nameText(zone)} ${toHex(ds)}`)
  const zones = new Set(configured.map(({ zone }) => zone))
  const restored = v.is(anchorState, saved) && saved.configured.join() === ids.join() ? saved.keys : []
  const keys = new Map(restored.map(key => [`${key.zone} ${key.ds}`, key]))
  const anchors: TrustAnchor[] = []
  const refresh = (): void => {
    const added = [...keys.values()].filter(({ state }) => state === 'trusted')
    const current = [
      ...configured.filter((_, i) => keys.get(ids[i]!)?.state !== 'revoked'),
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
      for (const key of keysIn(zone, set.data.slice(0, keysMax)).filter(isEntryPoint)) {
        const ds = toHex(dsBytes(withoutRevocation(key), digestTypes.SHA256))
        const id = `${name} ${ds}`
        present.add(id)
        const known = keys.get(id)
        if (isRevoked(key)) {
          const isOwn = !('code' in checkSet(set, [key], Math.floor(now / 1000), newEffort()))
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
  if (!isRevoked(key)) return key
  return readDnskey(key.zone, dnskeyBytes({ ...key, flags: flagsOf(true) }))!
}
