// `inxt domain zone publish|keep`: signs an owner's master file, publishes it on every live edge, and repeats that when
// needed.
//
// The published files lie beside the master file (FILE.signed, FILE.places), so `keep` can decide whether anything has
// to be done: the file changed, the registry lists other edges, a third of the signatures' lifetime is left, or the
// chain does not name this version yet. Without --every it checks once, for cron and systemd timers.

import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sizeText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { fileLimits, readTextFile, readWholeFile } from '../../../base/io/file.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { nowInS, zoneOf } from '../../../client/domains/zone-keys.ts'
import type { Network, NetworkEdge } from '../../../client/network-profile.ts'
import { cidOf } from '../../../client/publish/point-name.ts'
import {
  openOwner,
  publishZone,
  rootOfFiles,
  type ZoneFiles,
  type ZonePublication,
} from '../../../client/publish/publish-zone.ts'
import { requireNotReserved } from '../../../client/publish/reserved-labels.ts'
import { copiesNeeded } from '../../../client/publish/store-copies.ts'
import { registeredEdges } from '../../../client/publish/zone-edges.ts'
import { edgeReports, liveEdges } from '../../../client/status.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { normalizeLabel } from '../../../registry-contract/names/normalize-label.ts'
import { addressTypes } from '../../../resolver/dnssec/presigned-addresses.ts'
import { decodePresignedAddresses } from '../../../resolver/dnssec/presigned-addresses-codec.ts'
import { publishedApex } from '../../../resolver/dnssec/validate-publication.ts'
import { lifetimeOf, spansOf } from '../../../resolver/dnssec/validate-zone.ts'
import { childOf, nameText } from '../../../resolver/wire/name.ts'
import type { ResourceRecord } from '../../../resolver/wire/record.ts'
import { createZone } from '../../../resolver/zone/build-zone.ts'
import { canHaveAddresses } from '../../../resolver/zone/domain-zone.ts'
import { readZoneFile } from '../../../resolver/zone/io/zone-file-with-includes.ts'
import { findEdges, type NetworkOptions, openChainFor } from '../../open-chain.ts'
import { createTerminal, durationText, printFault, printJson, quiet, type Terminal } from '../../terminal.ts'
import { printParentRecords, timeText } from './open-keyring.ts'
import {
  type AddressOptions,
  admit,
  parseEdges,
  siteRecordsText,
  withAddresses,
} from './presign-addresses.ts'
import { PublicationTarget } from './publication-target.ts'
import { type Report, type ServedVersion, type SignOptions, serialOf, signFile } from './zone.ts'

export interface PublishOptions extends Omit<SignOptions, 'zone'>, NetworkOptions {
  /** The default is `NAME.SUFFIX`. */
  readonly zone?: string
  readonly wallet?: string
  /** Whether to presign the addresses of the site. */
  readonly places: boolean
  /** Publishes FILE unchanged: it was signed elsewhere, or is unsigned. */
  readonly asIs: boolean
  readonly timeout: number
  readonly copies?: number
  readonly dropMx: boolean
  readonly newKey: boolean
  readonly replaceRecords: boolean
}

interface PublishSession {
  readonly name: string
  readonly network: Network
  readonly chain: OpenChain
  readonly live: readonly NetworkEdge[]
  readonly terminal: Terminal
}

export async function zonePublish(
  file: string,
  nameArgument: string,
  options: PublishOptions,
): Promise<void> {
  await withSession(nameArgument, options, async session => {
    await publish(file, session, options, await targetOf(file, session, options), { isToSign: !options.asIs })
  })
}

export interface KeepOptions extends PublishOptions {
  /** The interval is in minutes. Without it, the command checks once. */
  readonly every?: number
}

export async function zoneKeep(file: string, nameArgument: string, options: KeepOptions): Promise<void> {
  const { every } = options
  if (every === undefined) return keepOnce(file, nameArgument, options)
  if (every < 1) throw new Fault('input/invalid', '--every must be at least 1 minute')
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stop.abort())
  while (!stop.signal.aborted) {
    // The error may be temporary, and signatures last for days.
    await keepOnce(file, nameArgument, options).catch(error => printFault(error))
    await delay(every * 60_000 * (0.9 + 0.2 * realRandom.next()), stop.signal)
  }
}

async function keepOnce(file: string, nameArgument: string, options: KeepOptions): Promise<void> {
  await withSession(nameArgument, options, async session => {
    const why = options.asIs ? undefined : await reasonToSign(file, session, options)
    const target = await targetOf(file, session, options)
    if (why === undefined && (await rootOfFiles(filesOf(file, options))) === target.root) {
      if (options.json) process.stdout.write(`${JSON.stringify({ done: false })}\n`)
      else session.terminal.line('  nothing to do: this version is published, and its signatures are fresh')
      return
    }
    session.terminal.line(`  ${why ?? 'this version is not published'}`)
    await publish(file, session, options, target, { isToSign: why !== undefined, isRepair: true })
  })
}

/** The names of the site, and its current content on chain if IPFS nodes can find it. */
async function siteOptions(
  file: string,
  session: PublishSession,
  options: PublishOptions,
): Promise<Pick<AddressOptions, 'site' | 'content'>> {
  const { reader, addresses } = session.chain
  const site = siteNames(file, session, options)
  const { contenthash } = await readName(reader, addresses, session.name)
  const reports = await edgeReports({ edges: session.live })
  // Edges of release 0.3.0 do not say so, and link all sites.
  const isLinked = reports.some(({ status }) => status !== undefined && status.linksAllSites !== false)
  const content = isLinked ? cidOf(contenthash) : undefined
  return { site, ...(content !== undefined && { content }) }
}

/** For a domain, the site is also at `www`, unless the owner's file has records there. */
function siteNames(file: string, session: PublishSession, options: PublishOptions): readonly string[] {
  const { name, network } = session
  const { site } = options
  const zone = zoneName(options, session)
  if (site.length > 0 || zone === `${name}.${network.suffix}`) return site
  const apex = zoneOf(zone)
  const { records } = readZoneFile(file, apex)!
  return canHaveAddresses(createZone(records, apex), childOf('www', apex)) ? ['@', 'www'] : ['@']
}

/** A file that is published unchanged names its zone itself. */
async function targetOf(
  file: string,
  session: PublishSession,
  options: PublishOptions,
): Promise<PublicationTarget> {
  const apex = options.asIs
    ? publishedApex(await readWholeFile(file, fileLimits.large))
    : zoneOf(zoneName(options, session))
  return PublicationTarget.open(session, apex)
}

async function publish(
  file: string,
  session: PublishSession,
  options: PublishOptions,
  target: PublicationTarget,
  { isToSign, isRepair = false }: { readonly isToSign: boolean; readonly isRepair?: boolean },
): Promise<void> {
  const { name, chain, live, terminal } = session
  const account = await openOwner(chain, name)
  await target.prepare(account.wallet, options.replaceRecords)
  const keys = options.newKey ? [] : target.trustedKeys
  const served = { keys, serial: target.serial, withNameServers: await target.nameServerFix() }
  const report = isToSign ? await sign(file, session, options, served) : undefined
  const files = filesOf(file, options)
  const { records } = readZoneFile(files.zone, target.apex)!
  await target.check(records, { dropsMail: options.dropMx, isRepair }, terminal)
  const point = (root: string): Promise<boolean> => target.point(account.wallet, root)
  const copies = copiesNeeded(session.network.edges.length, options.copies)
  const at = {
    chain,
    account,
    live,
    copies,
    deadlineMs: options.timeout * 1000,
    point,
    isServed: target.isServed,
  }
  printPublication(await publishZone(files, name, at, terminal), report, options.json)
}

async function withSession(
  nameArgument: string,
  options: PublishOptions,
  action: (session: PublishSession) => Promise<void>,
): Promise<void> {
  const { label: name } = await normalizeLabel(nameArgument)
  requireNotReserved(name)
  const network = await findEdges(options)
  const live = await liveEdges(network)
  // --passphrase-file is for the keys of the zone.
  const { passphraseFile: _, ...account } = options
  await using chain = await openChainFor(account)
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  await action({ name, network, chain, live, terminal })
}

function zoneName({ zone }: PublishOptions, { name, network }: PublishSession): string {
  return zone ?? `${name}.${network.suffix}`
}

function filesOf(file: string, { asIs, places, out, bundle }: PublishOptions): ZoneFiles {
  if (asIs) return { zone: file, places: bundle }
  return { zone: out ?? `${file}.signed`, places: places ? (bundle ?? `${file}.places`) : undefined }
}

async function sign(
  file: string,
  session: PublishSession,
  options: PublishOptions,
  served: ServedVersion,
): Promise<Report> {
  const zone = zoneName(options, session)
  const folder = await mkdtemp(join(tmpdir(), 'inxt-edges-'))
  try {
    const { edges: given, places, out, bundle, ...rest } = options
    const files = filesOf(file, options)
    const edges = given ?? join(folder, 'edges.json')
    if (places && given === undefined) {
      await writeFile(edges, JSON.stringify(await registeredEdges(session.chain, session.live)))
    }
    const admitted =
      files.places === undefined
        ? { site: [] }
        : { edges, bundle: files.places, ...(await siteOptions(file, session, options)) }
    return await session.terminal.step(`sign ${zone}`, () =>
      signFile(file, { ...rest, ...admitted, zone, out: files.zone }, served),
    )
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** The reason as text; undefined if the signed version is still good. */
async function reasonToSign(
  file: string,
  session: PublishSession,
  options: PublishOptions,
): Promise<string | undefined> {
  const { zone, places } = filesOf(file, options)
  const [source, signed] = await Promise.all([file, zone].map(writtenAt))
  if (source === undefined) throw new Fault('config/unreadable', `${file}: there is no such file`)
  if (signed === undefined) return 'the zone has not been signed yet'
  const apex = zoneOf(zoneName(options, session))
  const included = await Promise.all(readZoneFile(file, apex)!.included.map(writtenAt))
  if ([source, ...included].some(at => at! > signed)) return 'the file has changed since it was signed'
  const { records } = readZoneFile(zone, apex)!
  const { freshness, endsAtS } = lifetimeOf(spansOf(records), nowInS())
  if (freshness !== 'fresh') return `signatures expire at ${timeText(endsAtS)}`
  return places && (await reasonForPlaces(file, { places, records }, session, options))
}

async function reasonForPlaces(
  file: string,
  signed: { places: string; records: readonly ResourceRecord[] },
  session: PublishSession,
  options: PublishOptions,
): Promise<string | undefined> {
  const bytes = await readWholeFile(signed.places, fileLimits.large).catch(() => undefined)
  if (bytes === undefined) return 'no addresses have been signed yet'
  const bundle = decodePresignedAddresses(bytes)
  if (bundle.serial !== serialOf(signed.records)) return 'the presigned addresses belong to another version'
  const { edges } = options
  const listed =
    edges === undefined
      ? parseEdges(JSON.stringify(await registeredEdges(session.chain, session.live)), 'the edge registry')
      : parseEdges(await readTextFile(edges, fileLimits.json), edges)
  const admitted = listed
    .flatMap(({ ipv4, ipv6 }) => [ipv4, ipv6])
    .filter(addressBytes => addressBytes !== undefined)
  const known = addressTypes.flatMap(type => bundle.families[type].addresses)
  if (setText(admitted) !== setText(known)) return 'the list of admitted edges has changed'
  const apex = zoneOf(zoneName(options, session))
  const { records: own } = readZoneFile(file, apex)!
  const wanted = admit(listed, { https: options.https, ...(await siteOptions(file, session, options)) }, apex)
  const isSame =
    siteRecordsText(withAddresses(own, apex, wanted), wanted) === siteRecordsText(signed.records, wanted)
  return isSame ? undefined : 'the content of the site or the HTTPS port of its edges has changed'
}

function setText(addresses: readonly Uint8Array[]): string {
  return [...new Set(addresses.map(raw => Buffer.from(raw).toString('hex')))].sort().join()
}

async function writtenAt(file: string): Promise<number | undefined> {
  return (await stat(file).catch(() => undefined))?.mtimeMs
}

function printPublication(done: ZonePublication, report: Report | undefined, asJson: boolean): void {
  const { zone, serial, root, bytes, edges, holders } = done
  const signed = report && {
    ds: report.ds,
    parentDnskey: report.parentDnskey,
    endsAtS: report.validation.endsAtS,
    signAgainAtS: report.signAgainAtS,
  }
  if (asJson) {
    printJson({ done: true, ...done, ...signed })
    return
  }
  const terminal = createTerminal()
  for (const warning of report?.warnings ?? [])
    terminal.line(`  ${terminal.paint('yellow', 'warning')} ${warning}`)
  terminal.line()
  if (edges.length === 0)
    terminal.line('  The edges answer from it when the claim is confirmed. See `inxt domain check`.')
  else
    terminal.table(
      ['edge', 'serves it after', 'holds'],
      edges.map(({ address, resolvedMs }) => [
        address,
        durationText(resolvedMs),
        holders.includes(address) ? 'all blocks' : '',
      ]),
    )
  terminal.line(`\n  zone     ${zone} serial ${serial}, ${sizeText(bytes)}`)
  terminal.line(`  root     ${root}`)
  if (report !== undefined) printSigned(report, terminal)
  terminal.line()
}

function printSigned(report: Report, terminal: Terminal): void {
  const { apex, validation, signAgainAtS } = report
  terminal.line(
    `  valid    until ${timeText(validation.endsAtS)}; \`inxt domain zone keep\` from ${timeText(signAgainAtS)} on`,
  )
  terminal.line(
    `\n  DS records for the operator of ${parentText(nameText(apex))} (one of each key is enough):\n`,
  )
  printParentRecords(terminal, report)
}

function parentText(zone: string): string {
  return zone.slice(zone.indexOf('.') + 1) || 'the root'
}
