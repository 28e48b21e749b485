// `inxt domain dns sign|unsign`: lets the admitted edges sign the zone of a domain.
//
// They get the zone-signing key. The key-signing key stays in the key folder of `inxt domain zone`, and signs the
// DNSKEY set for years, so nothing has to be renewed. `inxt domain zone roll` replaces keys; each `inxt domain dns
// sign` continues a rollover. Without that folder, --new-key replaces both keys (client/domains/replace-keys.ts).

import { Fault } from '../../../base/fault.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { askParent, otherServersOf, type Parent } from '../../../client/domains/ask-parent.ts'
import { dsTextsOf, entryKeyTextsOf, keysAt } from '../../../client/domains/check-move.ts'
import {
  type Admission,
  admissionHint,
  recipientsOf,
  signingOf,
} from '../../../client/domains/give-secrets.ts'
import { dependsOnEdges, keyOctets, keysIn, requireStillValid } from '../../../client/domains/guard-domain.ts'
import {
  inheritedOf,
  inheritedUntilS,
  requireDsKnown,
  withDsSeen,
  withKeysInUse,
} from '../../../client/domains/replace-keys.ts'
import type { Signing } from '../../../resolver/changes/change.ts'
import { dnskeyText } from '../../../resolver/changes/change-key.ts'
import { isPresigned } from '../../../resolver/changes/zone-records.ts'
import { securityOf } from '../../../resolver/delegation/evaluate-claims.ts'
import { algorithms, canSign, isSupported } from '../../../resolver/dnssec/algorithms.ts'
import { dnskeyBytes, readDnskey } from '../../../resolver/dnssec/dnskey.ts'
import { readKeys } from '../../../resolver/dnssec/io/key-folder.ts'
import { algorithmOf, type Keyring } from '../../../resolver/dnssec/keyring.ts'
import { advance, firstKey, timingOfUnknownZone, usesOf } from '../../../resolver/dnssec/rollover.ts'
import type { Terminal } from '../../terminal.ts'
import { hasKeysAtHand, requireKeysAtHand, requireNoOtherKeys } from '../zone/known-keys.ts'
import { firstRing, openZoneKeys, parseAlgorithm, timeText, type ZoneKeys } from '../zone/open-keyring.ts'
import { admissionOf, admit } from './admit-edges.ts'
import { recordsOf, zoneOpener } from './served-records.ts'
import { changeZone, type DnsOptions, openSession, printResult, type Session } from './session.ts'

export interface SignOptions extends DnsOptions {
  readonly edges?: string
  readonly keys?: string
  readonly algorithm?: string
  readonly newKey?: boolean
  readonly days?: number
  readonly with?: string
  readonly alone?: boolean
}

export const keySetDays = 3650

export interface PreparedSigning {
  readonly signing: Signing
  /** Keys of an earlier key folder stay until this time. */
  readonly inheritedUntilS: number | undefined
  /** Call it once the edges have the change, because the waiting periods of a rollover begin then. */
  commit(): Promise<void>
}

export async function dnsSign(domain: string, options: SignOptions): Promise<void> {
  await using session = await openSession(domain, options)
  const { zone } = session
  await session.author()
  if (zone.log.settings.primary && isPresigned(zone.log))
    throw new Fault('input/invalid', `the primary of ${session.domain} signs its zone`)
  const edges = await admissionOf(session, options.edges)
  if (edges === undefined)
    throw new Fault('input/invalid', 'no edge is admitted to sign', { hint: admissionHint })
  const begin = await zoneOpener(session)
  const parent = await askParent(zone.answering, zone.log.id)
  const { signing, commit, inheritedUntilS } = await prepareSigning(session, parent, edges, options)
  const result = await changeZone(session, 'sign', draft => {
    begin(draft)
    admit(draft, edges)
    draft.extras.signing = signing
  })
  await commit()
  printResult(session, result, options, signingJson(session, signing))
  printSigningSteps(session, parent, signing)
  if (inheritedUntilS === undefined) return
  session.terminal.line(
    `\n  The old keys are valid until you take two steps, from ${timeText(inheritedUntilS)} on:\n` +
      `  remove the old DS record at the registrar, and run \`inxt domain dns sign ${session.domain}\`.`,
  )
}

/** Makes keys on first use. Faults: dns/bogus, config/*, net/unreachable. */
export async function prepareSigning(
  session: Session,
  parent: Parent,
  edges: Admission,
  options: SignOptions,
): Promise<PreparedSigning> {
  const { domain, zone } = session
  const { days = keySetDays } = options
  if (days < 7 || days > 7300)
    throw new Fault('input/invalid', `--days ${days} is outside the range of 7 to 7300`)
  const served = await servedKeys(session)
  const recipients = await recipientsOf(await session.chain(), domain, edges)
  const keyOptions = { zone: domain, json: options.json, ...(options.keys && { keys: options.keys }) }
  await using folder = await openZoneKeys(keyOptions)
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
  const signing = signingOf(zone.log.id, { keys, otherKeys, inherited, recipients, ...times })
  return {
    signing,
    inheritedUntilS: inherited.length > 0 ? inheritedUntilS(ring) : undefined,
    commit: () => folder.keys.writeRing(ring),
  }
}

/** Returns the DNSKEY records of the owner that edges serve now. */
export async function servedKeys(session: Session): Promise<Uint8Array[]> {
  const { log } = session.zone
  if (log.hasZone && !isPresigned(log)) return keyOctets(log.settings.signing?.keys ?? [])
  return keysIn((await recordsOf(session)).sets) ?? []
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
  { zone, domain }: Session,
  parent: Parent,
  options: SignOptions,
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
      hint: 'Change the name servers at the registrar, and wait until resolvers have forgotten the old ones.',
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

export function signingJson(
  { zone }: Session,
  { keys, secrets }: Signing,
): { ds: string[]; parentDnskey: string[]; dnskey: string[] } {
  return {
    ds: dsTextsOf(zone.log.apex, keyOctets(keys)),
    parentDnskey: entryKeyTextsOf(zone.log.apex, keyOctets(keys)),
    dnskey: secrets.map(({ id }) => id),
  }
}

export function printSigningSteps(session: Session, parent: Parent, signing: Signing): void {
  const { domain, terminal, zone } = session
  const { ds, parentDnskey, dnskey } = signingJson(session, signing)
  terminal.line('\n  The edges sign the zone. Back up the folder that `inxt domain zone keys` shows.')
  const print = (
    title: string,
    type: string,
    texts: readonly string[],
    { line }: Terminal = terminal,
  ): void => {
    line(`\n  ${title}\n`)
    for (const text of texts) line(`  ${domain}. IN ${type} ${text}`)
  }
  if (signing.otherKeys.length > 0)
    print('The other provider must publish this record too:', 'DNSKEY', dnskey)
  const security = securityOf(zone.log.apex, parent.ds, keyOctets(signing.keys))
  if (security === 'secure' && ds.length === 1) return
  if (security !== 'island') print('Add this DS record at the registrar, beside the present ones:', 'DS', ds)
  else
    print(
      'To turn DNSSEC on, enter this DS record at the registrar once only edges are name servers:',
      'DS',
      ds,
    )
  print('Some registrars take the key instead of the DS record:', 'DNSKEY', parentDnskey)
}

export async function dnsUnsign(domain: string, options: DnsOptions): Promise<void> {
  await using session = await openSession(domain, options)
  const { zone } = session
  const parent = await askParent(zone.answering, zone.log.id)
  requireStillValid(session.domain, parent, {
    served: await servedKeys(session),
    entryKeys: [],
    zoneKeys: [],
  })
  const result = await changeZone(session, 'unsign', draft => {
    if (draft.log.settings.signing) draft.extras.signing = null
  })
  printResult(session, result, options)
}
