// Replaces the DNSSEC keys of a domain that the edges sign, without the old key-signing key and without an insecure
// period. So a team does not depend on the machine of the member who signed.
//
//   1. The parent publishes the DS of the new key-signing key beside the old one, for the TTL of the DS.
//   2. That key signs the DNSKEY set. The edges sign the zone with their old key and the new one (RFC 6781 §4.1.1.2).
//   3. The old zone-signing key leaves when no cache has a signature of it alone.

import { Fault } from '../../base/fault.ts'
import type { Secret } from '../../resolver/changes/change.ts'
import { securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import type { Keyring } from '../../resolver/dnssec/keyring.ts'
import { nameText } from '../../resolver/wire/name.ts'
import type { Parent } from './ask-parent.ts'
import { dsTextsOf, entryKeyTextsOf } from './check-move.ts'
import { keyOctets } from './guard-domain.ts'

/** A signing record holds four secrets, of which one is the new key. */
const inheritedMax = 3

const dateText = (atS: number): string =>
  `${new Date(atS * 1000).toISOString().slice(0, 16).replace('T', ' ')} UTC`

/** Returns the ring with the time since which the parent has a DS record for one of `entryKeys`. */
export function withDsSeen(
  ring: Keyring,
  parent: Parent,
  entryKeys: readonly Uint8Array[],
  nowS: number,
): Keyring {
  if (!parent.isClear) return ring
  const isSeen = securityOf(ring.zone, parent.ds, entryKeys) === 'secure'
  const keys = ring.keys.map(({ dsSeenAtS = nowS, ...key }) =>
    isSeen && key.role !== 'zsk' ? { ...key, dsSeenAtS } : key,
  )
  return { ...ring, keys }
}

/** Throws Fault `dns/bogus` with the next step, until every resolver has the DS record of the new key. */
export function requireDsKnown(
  { zone, keys, timing }: Keyring,
  entryKeys: readonly Uint8Array[],
  inherited: readonly Secret[],
  nowS: number,
): void {
  const domain = nameText(zone).slice(0, -1)
  const [algorithm] = keyOctets(inherited.map(({ id }) => id)).map(rdata => rdata[3])
  if (entryKeys.some(rdata => rdata[3] !== algorithm)) {
    throw new Fault('dns/bogus', `the new keys of ${domain} must have the current algorithm, ${algorithm}`, {
      hint: 'Use an empty key folder and no --algorithm. `inxt domain zone roll` can change the algorithm afterwards.',
    })
  }
  const meaning = 'The new keys are stored. The zone is still signed with the old ones.'
  const seenAtS = keys.find(({ dsSeenAtS }) => dsSeenAtS !== undefined)?.dsSeenAtS
  if (seenAtS === undefined) {
    const [ds] = dsTextsOf(zone, entryKeys)
    const [key] = entryKeyTextsOf(zone, entryKeys)
    throw new Fault('dns/bogus', `the parent of ${domain} shows no DS record for the new key yet`, {
      meaning: `${meaning} For registrars that take keys: ${domain}. IN DNSKEY ${key}`,
      hint: `Add this record at the registrar, keep the old one, and repeat the command: ${domain}. IN DS ${ds}`,
    })
  }
  const dueAtS = seenAtS + timing.dsTtlS + timing.parentPropagationS
  if (nowS >= dueAtS) return
  throw new Fault('dns/bogus', `resolvers may not know the new DS record of ${domain} yet`, {
    meaning,
    hint: `Repeat the command from ${dateText(dueAtS)} on.`,
  })
}

/** Returns the edges' signing keys that are not among the DNSKEY records `own`. */
export function inheritedOf(secrets: readonly Secret[], own: readonly string[]): Secret[] {
  return secrets.filter(({ id }) => !own.includes(id)).slice(0, inheritedMax)
}

/** Returns the ring for the first version with the new keys. The last waiting period begins then. */
export function withKeysInUse(ring: Keyring, nowS: number): Keyring {
  return { ...ring, keys: ring.keys.map(({ dsSeenAtS: _, ...key }) => ({ ...key, sinceS: nowS })) }
}

/** Returns the time until which the old zone-signing keys and DS record must stay. */
export function inheritedUntilS({ keys, timing }: Keyring): number {
  const sinceS = Math.min(...keys.map(key => key.sinceS))
  return sinceS + Math.max(timing.zoneTtlMaxS, timing.dnskeyTtlS) + timing.propagationS
}
