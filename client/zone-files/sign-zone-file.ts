// Signs a master file with DNSSEC.
//
// The signed zone is validated before it replaces the previous file. Keys are made on first use and stay on this
// machine; only the signed file and the DS records for the registrar are published.

import { assert, Fault } from '../../base/fault.ts'
import { writeWhole } from '../../base/io/file.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { readKeys } from '../../resolver/dnssec/io/key-folder.ts'
import type { Keyring } from '../../resolver/dnssec/keyring.ts'
import { earlierMaxS, presignAddresses } from '../../resolver/dnssec/presigned-addresses.ts'
import { encodePresignedAddresses } from '../../resolver/dnssec/presigned-addresses-codec.ts'
import { advance, defaultTiming, type Timing, usesOf } from '../../resolver/dnssec/rollover.ts'
import { recordsOf } from '../../resolver/dnssec/rrsig.ts'
import {
  defaultPlan,
  type SigningPlan,
  signZone,
  withoutSignerRecords,
} from '../../resolver/dnssec/sign-zone.ts'
import { validateZone, type ZoneReport } from '../../resolver/dnssec/validate-zone.ts'
import { classes, types } from '../../resolver/wire/codes.ts'
import { type Name, nameText } from '../../resolver/wire/name.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { readZoneFile } from '../../resolver/zone/io/zone-file-with-includes.ts'
import { diagnosticText, masterText } from '../../resolver/zone/parse-zone-file.ts'
import { isLaterSerial } from '../../resolver/zone/serial.ts'
import {
  otherKeys,
  requireKeysAtHand,
  requireKnownInput,
  requireKnownOutput,
  requireNoOtherKeys,
} from '../domains/known-keys.ts'
import { firstRing, parseAlgorithm, zoneOf } from '../domains/zone-keys.ts'
import { openZoneKeys, type ParentRecords, parentRecords, type ZoneKeyRequest } from './key-folder.ts'
import {
  type AddressOptions,
  type AdmittedAddresses,
  addressTtlS,
  readAdmittedEdges,
  withAddresses,
} from './presign-addresses.ts'

export interface SignZoneRequest extends ZoneKeyRequest, AddressOptions {
  /** The master file (RFC 1035). */
  readonly file: string
  /** Uses NSEC3 (RFC 5155) instead of NSEC. */
  readonly nsec3?: boolean
  /** Start with separate key-signing and zone-signing keys. */
  readonly split?: boolean
  /** Whether the zone gets a ZONEMD record (RFC 8976). The default is true. */
  readonly digest?: boolean
  /** The algorithm of the first keys. The default is p256. */
  readonly algorithm?: string
  /** Signature validity in days. Defaults to 14. */
  readonly days?: number
  /** The signed file. The default is `FILE.signed`. */
  readonly out?: string
  /** Receives the signed zone in place of that file. */
  readonly write?: (bytes: Uint8Array) => void
  /** Also publishes the DNSKEY records in the file, which another provider signs with. */
  readonly otherSigner?: boolean
}

/** What a publication knows of the version that is served. */
export interface ServedVersion {
  /** DNSKEY records, one of which must be in the key folder. */
  readonly keys: readonly Uint8Array[]
  readonly serial: number | undefined
  readonly withNameServers: (records: readonly ResourceRecord[]) => readonly ResourceRecord[]
}

/** Signs a zone file, and makes keys on first use. Needs no network. Faults: input/invalid, config/*, state/*. */
export function signZoneFile(request: SignZoneRequest): Promise<SignedZone> {
  return signNextVersion(request, undefined)
}

export async function signNextVersion(
  request: SignZoneRequest,
  served: ServedVersion | undefined,
): Promise<SignedZone> {
  const { file, days = 14, split = false, digest = true, write } = request
  const apex = zoneOf(request.zone)
  const algorithm = parseAlgorithm(request.algorithm ?? 'p256')
  if (days < 2 || days > 365) {
    throw new Fault('input/invalid', `--days ${days} is outside the range of 2 to 365`)
  }
  const { records: written, warnings } = readZoneFile(file, apex)!
  const own = served?.withNameServers(written) ?? written
  const admitted = await readAdmittedEdges(request, apex)
  const records = admitted === undefined ? own : withAddresses(own, apex, admitted)
  const out = request.out ?? `${file}.signed`
  await using session = await openZoneKeys(request)
  const { keys, nowS } = session
  requireKeysAtHand(session, served?.keys ?? [])
  if (!request.otherSigner) requireKnownInput(file, own, apex, session.ring)
  if (write === undefined) await requireKnownOutput(out, apex, session.ring)
  if (session.ring === undefined) await requireNoOtherKeys(apex, keys.folder, file)
  const before = session.ring ?? (await firstRing(session, algorithm, split, timingOf(records, apex)))
  // Longer TTLs of earlier versions may still be in caches.
  const zoneTtlMaxS = Math.max(before.timing.zoneTtlMaxS, timingOf(records, apex).zoneTtlMaxS)
  const timing = { ...before.timing, zoneTtlMaxS }
  const moved = advance(before.keys, timing, nowS)
  const serial = nextSerial(nextSerial(serialOf(records), before.serial), served?.serial)
  const ring: Keyring = { ...before, timing, keys: moved, serial, usedAtS: nowS }
  const held = await readKeys(keys, ring)
  const plan = {
    ...defaultPlan,
    apex,
    keys: held.map(({ key, state }) => ({ key, ...usesOf(state, moved) })),
    denial: request.nsec3 ? 'nsec3' : 'nsec',
    hasDigest: digest,
    lifetimeS: days * 86_400,
    serial,
    otherKeys: request.otherSigner ? otherKeys(own, apex, ring) : [],
  } as const
  const signed = signZone(records, plan, nowS, realRandom).flatMap(set => recordsOf(set, classes.IN))
  const validation = validateZone(signed, apex, nowS)
  assert(validation.findings.length === 0, `the signed zone is not valid: ${validation.findings[0]}`)
  // The zone is written before the key ring: waiting periods begin when a version with the new key can be published.
  const bytes = Buffer.from(masterText(signed), 'latin1')
  if (write !== undefined) write(bytes)
  else await writeWhole(out, bytes)
  if (admitted !== undefined) await writeBundle(request.bundle ?? `${file}.places`, admitted, plan, nowS)
  await keys.writeRing(ring)
  const forParent = await parentRecords(keys, ring)
  const signAgainAtS = nowS + Math.floor((plan.lifetimeS * 2) / 3)
  const unlisted = await keys.unlistedKeys(ring)
  const texts = [
    ...warnings.map(diagnosticText),
    ...(admitted?.owners ?? [])
      .filter(name => name.startsWith('\x01*'))
      .map(
        name =>
          `${nameText(name)} gets no certificate, because edges cannot sign its challenge: use \`inxt domain dns\``,
      ),
    ...unlisted.map(name => `${name}.key is not in the key ring of the folder, so it is not used`),
  ]
  return {
    zone: nameText(apex),
    out,
    serial,
    records: signed.length,
    validation,
    ring,
    ...forParent,
    signAgainAtS,
    warnings: texts,
  }
}

async function writeBundle(
  file: string,
  admitted: AdmittedAddresses,
  plan: SigningPlan,
  nowS: number,
): Promise<void> {
  // Each set has one signature, by the key that the parent should have, because resolvers know that key for longest.
  const known = plan.keys.filter(({ signsZone, isPublished }) => signsZone && isPublished)
  const key = (known.find(({ isWanted }) => isWanted) ?? known[0])?.key
  assert(key !== undefined && plan.serial !== undefined, 'a signed zone has a key and a serial')
  const validity = { inceptionAtS: nowS - plan.leadS, expirationAtS: nowS + plan.lifetimeS }
  const jitter = { withinS: Math.min(plan.jitterS, earlierMaxS), random: realRandom }
  const bundle = presignAddresses({
    ...admitted,
    serial: plan.serial,
    ttlS: addressTtlS,
    key,
    validity,
    jitter,
  })
  await writeWhole(file, Buffer.from(encodePresignedAddresses(bundle)))
}

function timingOf(records: readonly ResourceRecord[], apex: Name): Timing {
  const own = withoutSignerRecords(records, apex)
  const zoneTtlMaxS = own.reduce<number>((most, { ttlS }) => Math.max(most, ttlS), defaultPlan.dnskeyTtlS)
  return { ...defaultTiming, dnskeyTtlS: defaultPlan.dnskeyTtlS, zoneTtlMaxS }
}

export function serialOf(records: readonly ResourceRecord[]): number {
  const data = records.find(({ type }) => type === types.SOA)?.data
  assert(data?.kind === 'authority', 'a zone has an SOA record')
  return data.serial
}

/** The serial in the file if it is newer than the last signed one, otherwise the last one plus 1 (RFC 1982). */
function nextSerial(own: number, last: number | undefined): number {
  return last === undefined || isLaterSerial(own, last) ? own : (last + 1) >>> 0
}

export interface SignedZone extends ParentRecords {
  readonly zone: string
  readonly out: string
  readonly serial: number
  readonly records: number
  readonly validation: ZoneReport
  readonly ring: Keyring
  readonly signAgainAtS: number
  readonly warnings: readonly string[]
}
