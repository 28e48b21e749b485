// `inxt domain zone sign|check`: signs a master file, and reports what a validator would find in it.
//
// The signed zone is validated before it replaces the previous file. Keys are made on first use and stay on this
// machine; only the signed file and the DS records for the registrar are published.

import { assert, Fault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import {
  otherKeys,
  requireKeysAtHand,
  requireKnownInput,
  requireKnownOutput,
  requireNoOtherKeys,
} from '../../../client/domains/known-keys.ts'
import { firstRing, nowInS, parseAlgorithm, zoneOf } from '../../../client/domains/zone-keys.ts'
import { readKeys } from '../../../resolver/dnssec/io/key-folder.ts'
import type { Keyring } from '../../../resolver/dnssec/keyring.ts'
import { earlierMaxS, presignAddresses } from '../../../resolver/dnssec/presigned-addresses.ts'
import { encodePresignedAddresses } from '../../../resolver/dnssec/presigned-addresses-codec.ts'
import { advance, defaultTiming, type Timing, usesOf } from '../../../resolver/dnssec/rollover.ts'
import { recordsOf } from '../../../resolver/dnssec/rrsig.ts'
import {
  defaultPlan,
  type SigningPlan,
  signZone,
  withoutSignerRecords,
} from '../../../resolver/dnssec/sign-zone.ts'
import { validateZone, type ZoneReport } from '../../../resolver/dnssec/validate-zone.ts'
import { classes, types } from '../../../resolver/wire/codes.ts'
import { type Name, nameText } from '../../../resolver/wire/name.ts'
import type { ResourceRecord } from '../../../resolver/wire/record.ts'
import { readZoneFile } from '../../../resolver/zone/io/zone-file-with-includes.ts'
import { diagnosticText, masterText } from '../../../resolver/zone/parse-zone-file.ts'
import { isLaterSerial } from '../../../resolver/zone/serial.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import {
  type KeyOptions,
  keyHead,
  keyRows,
  openZoneKeys,
  type ParentRecords,
  parentRecords,
  printParentRecords,
  timeText,
} from './open-keyring.ts'
import {
  type AddressOptions,
  type AdmittedAddresses,
  addressTtlS,
  readAdmittedEdges,
  withAddresses,
} from './presign-addresses.ts'

export interface SignOptions extends KeyOptions, AddressOptions {
  readonly nsec3: boolean
  readonly split: boolean
  readonly digest: boolean
  readonly algorithm: string
  readonly days: number
  readonly out?: string
  readonly otherSigner?: boolean
}

/** What a publication knows of the version that is served. */
export interface ServedVersion {
  /** The key folder must have one of these DNSKEY records. */
  readonly keys: readonly Uint8Array[]
  readonly serial: number | undefined
  readonly withNameServers: (records: readonly ResourceRecord[]) => readonly ResourceRecord[]
}

export async function zoneSign(file: string, options: SignOptions): Promise<void> {
  printReport(await signFile(file, options), options.json)
}

/** Signs and writes the zone without any output. */
export async function signFile(file: string, options: SignOptions, served?: ServedVersion): Promise<Report> {
  const apex = zoneOf(options.zone)
  const algorithm = parseAlgorithm(options.algorithm)
  if (options.days < 2 || options.days > 365) {
    throw new Fault('input/invalid', `--days ${options.days} is outside the range of 2 to 365`)
  }
  const { records: written, warnings } = readZoneFile(file, apex)!
  const own = served?.withNameServers(written) ?? written
  const admitted = await readAdmittedEdges(options, apex)
  const records = admitted === undefined ? own : withAddresses(own, apex, admitted)
  const out = options.out ?? `${file}.signed`
  await using session = await openZoneKeys(options)
  const { keys, nowS } = session
  requireKeysAtHand(session, served?.keys ?? [])
  if (!options.otherSigner) requireKnownInput(file, own, apex, session.ring)
  if (out !== '-') await requireKnownOutput(out, apex, session.ring)
  if (session.ring === undefined) await requireNoOtherKeys(apex, keys.folder, file)
  const before = session.ring ?? (await firstRing(session, algorithm, options.split, timingOf(records, apex)))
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
    denial: options.nsec3 ? 'nsec3' : 'nsec',
    hasDigest: options.digest,
    lifetimeS: options.days * 86_400,
    serial,
    otherKeys: options.otherSigner ? otherKeys(own, apex, ring) : [],
  } as const
  const signed = signZone(records, plan, nowS, realRandom).flatMap(set => recordsOf(set, classes.IN))
  const validation = validateZone(signed, apex, nowS)
  assert(validation.findings.length === 0, `the signed zone is not valid: ${validation.findings[0]}`)
  // The zone is written before the key ring: waiting periods begin when a version with the new key can be published.
  if (out === '-') process.stdout.write(masterText(signed), 'latin1')
  else await writeWhole(out, Buffer.from(masterText(signed), 'latin1'))
  if (admitted !== undefined) await writeBundle(options.bundle ?? `${file}.places`, admitted, plan, nowS)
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
    apex,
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

export interface Report extends ParentRecords {
  readonly apex: Name
  readonly out: string
  readonly serial: number
  readonly records: number
  readonly validation: ZoneReport
  readonly ring: Keyring
  readonly signAgainAtS: number
  readonly warnings: readonly string[]
}

export function printReport(report: Report, asJson: boolean): void {
  const { apex, out, serial, records, validation, ring, ds, parentDnskey, signAgainAtS, warnings } = report
  if (asJson) {
    const { keys } = ring
    const done = {
      zone: nameText(apex),
      out,
      serial,
      records,
      endsAtS: validation.endsAtS,
      signAgainAtS,
      keys,
      ds,
      parentDnskey,
      warnings,
    }
    // If the zone goes to standard output, the report goes to standard error.
    const stream = out === '-' ? process.stderr : process.stdout
    stream.write(`${JSON.stringify(done, null, 2)}\n`)
    return
  }
  const terminal = createTerminal(out === '-' ? process.stderr : process.stdout)
  for (const warning of warnings) terminal.line(`  ${terminal.paint('yellow', 'warning')} ${warning}`)
  terminal.line(`\n  zone     ${nameText(apex)} serial ${serial}, ${records} records`)
  terminal.line(`  file     ${out}`)
  terminal.line(
    `  valid    until ${timeText(validation.endsAtS)}; sign again before ${timeText(signAgainAtS)}\n`,
  )
  terminal.table(keyHead, keyRows(ring))
  terminal.line('\n  DS records for the registrar (one of each key is enough):\n')
  printParentRecords(terminal, report)
  terminal.line()
}

export interface CheckOptions {
  readonly zone: string
  readonly json: boolean
}

/** Ends with exit code 1 if a validator rejects the zone, or will soon. */
export async function zoneCheck(file: string, options: CheckOptions): Promise<void> {
  const apex = zoneOf(options.zone)
  const { records, warnings } = readZoneFile(file, apex)!
  const nowS = nowInS()
  const { isSigned, findings, endsAtS, freshness } = validateZone(records, apex, nowS)
  if (findings.length > 0 || freshness === 'alarm' || freshness === 'expired') process.exitCode = 1
  if (options.json) {
    const found = {
      zone: nameText(apex),
      records: records.length,
      isSigned,
      findings,
      warnings: warnings.map(diagnosticText),
    }
    return printJson({ ...found, ...(isSigned && { endsAtS, freshness }) })
  }
  const terminal = createTerminal()
  terminal.line(`\n  zone     ${nameText(apex)} serial ${serialOf(records)}, ${records.length} records`)
  for (const warning of warnings)
    terminal.line(`  ${terminal.paint('yellow', 'warning')}  ${diagnosticText(warning)}`)
  for (const finding of findings) terminal.line(`  ${terminal.paint('red', 'wrong')}    ${finding}`)
  if (!isSigned) terminal.line('  signed   no')
  else
    terminal.line(`  signed   ${findings.length === 0 ? 'valid' : 'not valid'}, until ${timeText(endsAtS)}`)
  const advice = {
    fresh: '',
    warning: 'a third of their lifetime is left',
    alarm: 'a tenth of their lifetime is left',
    expired: 'they have expired',
  }[freshness]
  if (advice !== '') {
    const paint = freshness === 'warning' ? 'yellow' : 'red'
    terminal.line(
      `  ${terminal.paint(paint, freshness.padEnd(8))} the signatures: ${advice}. Run \`inxt domain zone sign\` again.`,
    )
  }
  terminal.line()
}
