// Prepares the keys with which the admitted edges sign the zone of a domain.
//
// They sign with the zone-signing key. The key-signing key signs the DNSKEY set for years, so nothing has to be
// renewed. The team or a folder keeps both (choose-keys.ts). Each run continues a rollover. Without the old keys,
// --new-key replaces them (replace-keys.ts).

import { Fault } from '../../base/fault.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import type { KeptKeys, Signing } from '../../resolver/changes/change.ts'
import { dnskeyText } from '../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import { isKeptByTeam } from '../../resolver/changes/kept-keys.ts'
import { isWithdrawn } from '../../resolver/changes/key-records.ts'
import { dataOfEntry } from '../../resolver/changes/record-sets.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import { type Security, securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { algorithms, canSign, isSupported } from '../../resolver/dnssec/algorithms.ts'
import { dataOf } from '../../resolver/dnssec/canonical-form.ts'
import { dnskeyBytes, readDnskey } from '../../resolver/dnssec/dnskey.ts'
import { readKeys } from '../../resolver/dnssec/io/key-folder.ts'
import { algorithmOf, type Keyring } from '../../resolver/dnssec/keyring.ts'
import {
  advance,
  dsSeen,
  firstKey,
  isRolling,
  type Role,
  roles,
  timingOfUnknownZone,
  usesOf,
  waitsForDs,
} from '../../resolver/dnssec/rollover.ts'
import { readSignature } from '../../resolver/dnssec/rrsig.ts'
import { defaultPlan } from '../../resolver/dnssec/sign-zone.ts'
import { types } from '../../resolver/wire/codes.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { keysAt, queryAt } from '../delegation/probe-zone.ts'
import { beginRollover, type RollChoices } from '../zone-files/key-requests.ts'
import { otherServersOf, type Parent } from './ask-parent.ts'
import { changeZone } from './change-zone.ts'
import { dsTextsOf, entryKeyTextsOf } from './check-move.ts'
import { type ChosenKeys, chooseKeys, type KeyChoices, openFolder } from './choose-keys.ts'
import type { DomainSession } from './domain-session.ts'
import { type Admitted, recipientsOf, signingOf } from './give-secrets.ts'
import { dependsOnEdges, keyOctets, requireStillValid } from './guard-domain.ts'
import { hasKeysAtHand, requireAcceptedKeys } from './known-keys.ts'
import { inheritedOf, inheritedUntilS, requireDsKnown, withDsSeen, withKeysInUse } from './replace-keys.ts'
import { withNewDs } from './rollover-steps.ts'
import { servedKeys } from './served-records.ts'
import { type SecretKey, sealForTeam } from './team-keys.ts'
import { firstRing, type OpenKeys, parseAlgorithm } from './zone-keys.ts'

export interface SigningChoices extends KeyChoices {
  readonly algorithm?: string | undefined
  /** Begin the rollover of a key. */
  readonly roll?: RollChoices | undefined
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
  /** False if the keys are in a folder, which then needs a backup. */
  readonly isKeptByTeam: boolean
}

const keySetDays = 3650

/** What the zone asks of its parent: to add a DS record, to remove it, or the same as before. */
export type Purpose = 'request' | 'withdraw' | 'maintain'

export interface PreparedSigning {
  readonly ring: Keyring
  readonly signing: Signing
  /** Time until which the keys of an earlier key folder are kept. */
  readonly inheritedUntilS: number | undefined
  /** Call it once the edges have the change, because the waiting periods of a rollover begin then. */
  commit(): Promise<void>
}

/** Makes keys on first use. Faults: dns/bogus, access/denied, config/*, net/unreachable. */
export async function prepareSigning(
  session: DomainSession,
  parent: Parent,
  edges: Admitted,
  options: SigningChoices,
  purpose: Purpose = 'maintain',
): Promise<PreparedSigning> {
  const { domain, zone } = session
  const { log } = zone
  const present = log.hasZone && !isPresigned(log) ? log.settings.signing : undefined
  const { days = present && purpose === 'maintain' ? daysOf(present) : keySetDays } = options
  if (days < 7 || days > 7300)
    throw new Fault('input/invalid', `--days ${days} is outside the range of 7 to 7300`)
  const served = await servedKeys(session)
  const recipients = await recipientsOf(await session.chain(), domain, edges)
  await using chosen = await chooseKeys(session, served, options)
  const { nowS, isForTeam } = chosen
  const before = await ringOf(chosen, options.algorithm, parent)
  let ring = await nextRing(chosen, before, parent, options.roll)
  const secretKeys = await Promise.all(
    (await readKeys(chosen.keys, ring)).map(async ({ key, state }) => {
      const secret = await chosen.keys.readSecret(key.algorithm, key.tag)
      return { key, secret, role: state.role, ...usesOf(state, ring.keys) }
    }),
  )
  const sealed = (ring: Keyring): KeptKeys => sealForTeam(log.id, ring, secretKeys, recipients)
  const keys = secretKeys.map(one => (one.role === 'zsk' ? one : { ...one, secret: undefined }))
  const entryKeys = keys.filter(({ signsKeys }) => signsKeys).map(({ key }) => dnskeyBytes(key))
  const zoneKeys = keys
    .filter(({ signsZone, secret }) => signsZone && secret)
    .map(({ key }) => dnskeyBytes(key))
  let inherited = inheritedOf(
    present?.secrets ?? [],
    keys.map(({ key }) => dnskeyText(key)),
  )
  const isTrusted =
    dependsOnEdges(parent) && (!parent.isClear || securityOf(log.apex, parent.ds, served) === 'secure')
  if (hasKeysAtHand(chosen, served)) {
    if (nowS >= inheritedUntilS(ring)) inherited = []
  } else if (isTrusted && inherited.length > 0) {
    const waiting = withDsSeen(before, parent, entryKeys, nowS)
    await chosen.keys.writeRing(waiting)
    if (chosen.isFromTeam) await storeWaitingKeys(session, log, sealed(waiting))
    requireDsKnown(waiting, entryKeys, inherited, nowS)
    ring = withKeysInUse(ring, nowS)
  } else inherited = []
  zoneKeys.push(...keyOctets(inherited.map(({ id }) => id)))
  requireStillValid(domain, parent, { served, entryKeys, zoneKeys })
  // The domain is invalid already if this check fails, and --new-key is the way to get a DS record that repairs it.
  if (!options.newKey)
    requireAcceptedKeys(
      log.apex,
      parent,
      { served, entryKeys },
      'use --new-key and replace the record at once.',
    )
  const otherKeys = await otherKeysOf(session, parent, options)
  const times = { ttlS: ring.timing.dnskeyTtlS, lifetimeS: days * 86_400, nowS }
  const parentDs = parent.ds.map(rdata => dataText(dataOf(types.DS, rdata), types.DS))
  // A command that continues a rollover does not ask for DNSSEC.
  const isRollingOver = roles.some(role => isRolling(before.keys, role))
  const wasWithdrawn = Boolean(present && isWithdrawn(present))
  const forParent = {
    parentDs,
    withdraws: purpose === 'withdraw' || (purpose === 'maintain' && wasWithdrawn),
    isRequested:
      (purpose === 'request' && !isRollingOver) || Boolean(present && present.isRequested !== false),
    dsFromS: purpose === 'withdraw' ? nowS : dsFromS(log, nowS),
  }
  const signing = signingOf(log.id, { keys, otherKeys, inherited, recipients, ...times, ...forParent })
  if (chosen.isFromTeam && !isForTeam) await writeFolder(session, options, ring, secretKeys)
  return {
    ring,
    signing: isForTeam ? { ...signing, team: sealed(ring) } : signing,
    inheritedUntilS: inherited.length > 0 ? inheritedUntilS(ring) : undefined,
    commit: () => chosen.keys.writeRing(ring),
  }
}

/** Throws Fault dns/conflict if the keys have changed since `read`. A repeated edit would drop a new key. */
export function requireSameKeys({ log }: Draft, read: ChangeLog): void {
  if (JSON.stringify(log.settings.signing) === JSON.stringify(read.settings.signing)) return
  throw new Fault('dns/conflict', `the keys of ${log.id.domain} have just been changed`, {
    hint: 'Look at them with `inxt domain show`, and try again if it is still needed.',
  })
}

/** The zone keeps its old keys until resolvers know the DS record of the new ones. */
async function storeWaitingKeys(session: DomainSession, read: ChangeLog, team: KeptKeys): Promise<void> {
  const signing = read.settings.signing!
  if (signing.team?.ring === team.ring) return
  await changeZone(session, 'prepare new keys', draft => {
    requireSameKeys(draft, read)
    draft.extras.signing = { ...signing, team }
  })
}

async function writeFolder(
  session: DomainSession,
  choices: KeyChoices,
  ring: Keyring,
  keys: readonly (SecretKey & { readonly role: Role })[],
): Promise<void> {
  await using folder = await openFolder(session, choices)
  for (const { key, secret, role } of keys)
    await folder.keys.addKey(key, secret, role, ring.timing.dnskeyTtlS)
  await folder.keys.writeRing(ring)
}

async function nextRing(
  chosen: ChosenKeys,
  before: Keyring,
  parent: Parent,
  roll: RollChoices | undefined,
): Promise<Keyring> {
  const { nowS } = chosen
  let { keys } = before
  if (roll?.dsSeen) {
    // An earlier run may have seen the record already.
    if (keys.some(waitsForDs)) keys = dsSeen(keys, nowS)
  } else if (roll !== undefined) {
    keys = await beginRollover(chosen, before, roll)
    await chosen.keys.writeRing({ ...before, keys })
  }
  const ring = { ...before, keys: advance(keys, before.timing, nowS), usedAtS: nowS }
  return chosen.isForTeam ? await withNewDs(chosen.keys, ring, parent, nowS) : ring
}

/** Returns the validity that the owner has chosen for the signature of the keys. */
function daysOf({ signatures: [data] }: Signing): number {
  if (data === undefined) return keySetDays
  const { inceptionAtS, expirationAtS } = readSignature(dataOfEntry('RRSIG', { ttlS: 0, data }))
  return Math.round((expirationAtS - inceptionAtS - defaultPlan.leadS) / 86_400)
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

/** Edges never sign with a key for both purposes, so a zone that has only such a key gets a second one. */
async function ringOf(open: OpenKeys, typed: string | undefined, { ds }: Parent): Promise<Keyring> {
  const { ring, keys, nowS } = open
  if (ring === undefined) {
    // Two providers must sign with the same algorithm (RFC 8901 §4).
    const present = ds.map(rdata => rdata[2]).find(number => isSupported(number) && canSign(number))
    const algorithm = typed
      ? parseAlgorithm(typed)
      : isSupported(present)
        ? present
        : algorithms.ECDSAP256SHA256
    return firstRing(open, algorithm, true, timingOfUnknownZone)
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
        hint: 'It may still name the other provider. Try again later.',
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
  const found = (await Promise.all(servers.map(server => keysAt(queryAt(server), domain)))).find(
    keys => keys?.length,
  )
  if (found !== undefined) return found.flatMap(octets => readDnskey(apex, octets) ?? []).map(dnskeyText)
  const addresses = servers.map(({ address }) => address).join(', ')
  throw new Fault('net/unreachable', `${addresses} answered with no keys of ${domain}`, {
    meaning: 'The zone must contain the keys of the other provider while both serve it.',
  })
}

export function signingRecords({ zone }: DomainSession, parent: Parent, signing: Signing): SigningRecords {
  const { apex } = zone.log
  const keys = keyOctets(signing.keys)
  return {
    ds: dsTextsOf(apex, keys),
    parentDnskey: entryKeyTextsOf(apex, keys),
    // The next zone-signing key must be known there before it signs.
    dnskey: [
      ...new Set([
        ...signing.secrets.map(({ id }) => id),
        ...signing.keys.filter(key => key.startsWith('256 ')),
      ]),
    ],
    hasOtherProvider: signing.otherKeys.length > 0,
    security: securityOf(apex, parent.ds, keys),
    hasCds: Boolean(signing.forParent?.signatures.length),
    isKeptByTeam: isKeptByTeam(signing),
  }
}
