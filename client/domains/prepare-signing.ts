// Prepares the keys with which the admitted edges sign the zone of a domain.
//
// They get the zone-signing key. The key-signing key stays in the key folder of `inxt domain zone`, and signs the
// DNSKEY set for years, so nothing has to be renewed. `inxt domain zone roll` replaces keys; each `inxt domain dns
// sign` continues a rollover. Without that folder, --new-key replaces both keys (replace-keys.ts).

import { Fault } from '../../base/fault.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import type { Signing } from '../../resolver/changes/change.ts'
import { dnskeyText } from '../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { dataOfEntry } from '../../resolver/changes/record-sets.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import { type Security, securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { algorithms, canSign, isSupported } from '../../resolver/dnssec/algorithms.ts'
import { dataOf } from '../../resolver/dnssec/canonical-form.ts'
import { dnskeyBytes, readDnskey } from '../../resolver/dnssec/dnskey.ts'
import { readKeys } from '../../resolver/dnssec/io/key-folder.ts'
import { algorithmOf, type Keyring } from '../../resolver/dnssec/keyring.ts'
import { advance, firstKey, timingOfUnknownZone, usesOf } from '../../resolver/dnssec/rollover.ts'
import { types } from '../../resolver/wire/codes.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { otherServersOf, type Parent } from './ask-parent.ts'
import { dsTextsOf, entryKeyTextsOf, keysAt } from './check-move.ts'
import type { DomainSession } from './domain-session.ts'
import { type Admission, recipientsOf, signingOf } from './give-secrets.ts'
import { dependsOnEdges, keyOctets, requireStillValid } from './guard-domain.ts'
import { hasKeysAtHand, requireKeysAtHand, requireNoOtherKeys } from './known-keys.ts'
import { inheritedOf, inheritedUntilS, requireDsKnown, withDsSeen, withKeysInUse } from './replace-keys.ts'
import { servedKeys } from './served-records.ts'
import { firstRing, type KeyPassphrases, openKeys, parseAlgorithm, type ZoneKeys } from './zone-keys.ts'

export interface SigningChoices {
  /** The folder of the DNSSEC keys. The default is one for each zone in the settings folder. */
  readonly keys?: string | undefined
  /** Returns the passphrase of an encrypted key in that folder. */
  readonly keyPassphrase?: ((file: string) => Promise<string>) | undefined
  readonly algorithm?: string | undefined
  /** Generate new keys to replace those of a lost folder. */
  readonly newKey?: boolean | undefined
  /** Validity of the key set's signature, in days. */
  readonly days?: number | undefined
  /** Name server of another provider whose keys the zone should also publish. */
  readonly with?: string | undefined
  /** Stop publishing another provider's keys. */
  readonly alone?: boolean | undefined
}

/** The data of the records that others must publish for a signed zone. */
export interface SigningRecords {
  /** DS records for the registrar. Some registrars take `parentDnskey` instead. */
  readonly ds: readonly string[]
  readonly parentDnskey: readonly string[]
  /** DNSKEY records that another provider must publish while it also serves the zone. */
  readonly dnskey: readonly string[]
  readonly hasOtherProvider: boolean
  /** Whether a DS record of the parent matches a key (`secure`), or the parent has none (`island`). */
  readonly security: Security
  /** Whether the zone publishes CDS and CDNSKEY records, from which some parents take the DS records. */
  readonly hasCds: boolean
}

export const keySetDays = 3650

export interface PreparedSigning {
  readonly signing: Signing
  /** Time until which the keys of an earlier key folder are kept. */
  readonly inheritedUntilS: number | undefined
  /** Call it once the edges have the change, because the waiting periods of a rollover begin then. */
  commit(): Promise<void>
}

/**
 * Makes keys on first use. `withdraws` asks the parent to remove its DS records. Faults: dns/bogus, config/*,
 * net/unreachable.
 */
export async function prepareSigning(
  session: DomainSession,
  parent: Parent,
  edges: Admission,
  options: SigningChoices,
  withdraws = false,
): Promise<PreparedSigning> {
  const { domain, zone } = session
  const { days = keySetDays } = options
  if (days < 7 || days > 7300)
    throw new Fault('input/invalid', `--days ${days} is outside the range of 7 to 7300`)
  const served = await servedKeys(session)
  const recipients = await recipientsOf(await session.chain(), domain, edges)
  await using folder = await openKeys(
    { zone: domain, keys: options.keys || undefined },
    passphrasesOf(options),
    zone.answering,
  )
  if (!options.newKey) requireKeysAtHand(folder, served)
  const before = await ringOf(folder, options.algorithm, parent)
  let ring: Keyring = {
    ...before,
    keys: advance(before.keys, before.timing, folder.nowS),
    usedAtS: folder.nowS,
  }
  const keys = await Promise.all(
    (await readKeys(folder.keys, ring)).map(async ({ key, state }) => {
      const secret =
        state.role === 'zsk' ? await folder.keys.readSecret(algorithmOf(ring, state), key.tag) : undefined
      return { key, secret, ...usesOf(state, ring.keys) }
    }),
  )
  const entryKeys = keys.filter(({ signsKeys }) => signsKeys).map(({ key }) => dnskeyBytes(key))
  const zoneKeys = keys
    .filter(({ signsZone, secret }) => signsZone && secret)
    .map(({ key }) => dnskeyBytes(key))
  const { log } = zone
  const secrets = log.hasZone && !isPresigned(log) ? (log.settings.signing?.secrets ?? []) : []
  let inherited = inheritedOf(
    secrets,
    keys.map(({ key }) => dnskeyText(key)),
  )
  const isTrusted =
    dependsOnEdges(parent) && (!parent.isClear || securityOf(log.apex, parent.ds, served) === 'secure')
  if (hasKeysAtHand(folder, served)) {
    if (folder.nowS >= inheritedUntilS(ring)) inherited = []
  } else if (isTrusted && inherited.length > 0) {
    const waiting = withDsSeen(before, parent, entryKeys, folder.nowS)
    await folder.keys.writeRing(waiting)
    requireDsKnown(waiting, entryKeys, inherited, folder.nowS)
    ring = withKeysInUse(ring, folder.nowS)
  } else inherited = []
  zoneKeys.push(...keyOctets(inherited.map(({ id }) => id)))
  requireStillValid(domain, parent, { served, entryKeys, zoneKeys })
  const otherKeys = await otherKeysOf(session, parent, options)
  const times = { ttlS: ring.timing.dnskeyTtlS, lifetimeS: days * 86_400, nowS: folder.nowS }
  const parentDs = parent.ds.map(rdata => dataText(dataOf(types.DS, rdata), types.DS))
  const forParent = { parentDs, withdraws, dsFromS: withdraws ? folder.nowS : dsFromS(log, folder.nowS) }
  const signing = signingOf(log.id, { keys, otherKeys, inherited, recipients, ...times, ...forParent })
  return {
    signing,
    inheritedUntilS: inherited.length > 0 ? inheritedUntilS(ring) : undefined,
    commit: () => folder.keys.writeRing(ring),
  }
}

/** A validator rejects the unsigned answers in its cache as soon as it sees a DS record. */
function dsFromS(log: ChangeLog, nowS: number): number {
  if (!log.hasZone) return 0
  if (log.settings.signing) return log.settings.signing.forParent?.fromS ?? 0
  const ttlS = log
    .recordSets()
    .filter(({ type }) => type !== 'SOA')
    .reduce(
      (longest, { entries }) => Math.max(longest, ...entries.map(({ ttlS }) => ttlS)),
      negativeTtlOf(log),
    )
  return nowS + Math.min(ttlS, timingOfUnknownZone.zoneTtlMaxS)
}

function negativeTtlOf(log: ChangeLog): number {
  const soa = dataOfEntry('SOA', log.entriesOf('@', 'SOA')[0]!)
  return soa.kind === 'authority' ? soa.negativeS : 0
}

/** A key for both purposes must not leave the machine, so a zone that has only such a key gets a second one. */
async function ringOf(folder: ZoneKeys, typed: string | undefined, { ds }: Parent): Promise<Keyring> {
  const { ring, keys, apex, nowS } = folder
  if (ring === undefined) {
    await requireNoOtherKeys(apex, keys.folder)
    // Two providers must sign with the same algorithm (RFC 8901 §4).
    const present = ds.map(rdata => rdata[2]).find(number => isSupported(number) && canSign(number))
    const algorithm = typed
      ? parseAlgorithm(typed)
      : isSupported(present)
        ? present
        : algorithms.ECDSAP256SHA256
    return firstRing(folder, algorithm, true, timingOfUnknownZone)
  }
  if (ring.keys.some(({ role, state }) => role === 'zsk' && state === 'active')) return ring
  const active = ring.keys.find(({ state }) => state === 'active')
  const algorithm = active === undefined ? ring.algorithm : algorithmOf(ring, active)
  const { tag } = await keys.makeKey(
    algorithm,
    'zsk',
    ring.timing.dnskeyTtlS,
    ring.keys.map(key => key.tag),
  )
  const next = { ...ring, keys: [...ring.keys, { ...firstKey(tag, 'zsk', nowS), algorithm }] }
  await keys.writeRing(next)
  return next
}

/** While resolvers may use the servers of two providers, each must publish the keys of both (RFC 8901 §2.1.2). */
async function otherKeysOf(
  { zone, domain }: DomainSession,
  parent: Parent,
  options: SigningChoices,
): Promise<readonly string[]> {
  const { apex, settings } = zone.log
  if (options.alone) {
    if (!parent.isClear && parent.isServed && settings.signing?.otherKeys.length) {
      throw new Fault('dns/bogus', `the parent of ${domain} gives no clear answer`, {
        hint: 'It may still name the other provider. Run the command again later.',
      })
    }
    if (parent.ds.length === 0 || parent.otherServers.length === 0) return []
    throw new Fault('dns/bogus', `another provider is still a name server of ${domain}`, {
      hint: 'Change the name servers at the registrar, and wait until the old ones have expired from caches.',
    })
  }
  const moving = parent.ds.length > 0 ? otherServersOf(parent) : []
  const servers = options.with === undefined ? moving : [parseListenAddress('--with', options.with, 53)]
  if (servers.length === 0) return settings.signing?.otherKeys ?? []
  const found = (await Promise.all(servers.map(server => keysAt(server, apex)))).find(keys => keys?.length)
  if (found !== undefined) return found.flatMap(octets => readDnskey(apex, octets) ?? []).map(dnskeyText)
  const addresses = servers.map(({ address }) => address).join(', ')
  throw new Fault('net/unreachable', `${addresses} answered with no keys of ${domain}`, {
    meaning: 'The zone must contain the keys of the other provider while both serve it.',
  })
}

export function passphrasesOf({ keyPassphrase }: SigningChoices): KeyPassphrases {
  let known: Promise<string> | undefined
  return {
    forOpening: async file => {
      if (keyPassphrase !== undefined) return (known ??= keyPassphrase(file))
      throw new Fault('wallet/locked', `${file} is encrypted`, { hint: 'Pass the callback keyPassphrase.' })
    },
    forSealing: async () => undefined,
  }
}

export function signingRecords({ zone }: DomainSession, parent: Parent, signing: Signing): SigningRecords {
  const { apex } = zone.log
  const keys = keyOctets(signing.keys)
  return {
    ds: dsTextsOf(apex, keys),
    parentDnskey: entryKeyTextsOf(apex, keys),
    dnskey: signing.secrets.map(({ id }) => id),
    hasOtherProvider: signing.otherKeys.length > 0,
    security: securityOf(apex, parent.ds, keys),
    hasCds: Boolean(signing.forParent?.signatures.length),
  }
}
