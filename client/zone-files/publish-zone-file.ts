// Signs an owner's master file, publishes it on every live edge, and repeats that when needed.
//
// The published files lie beside the master file (FILE.signed, FILE.places, FILE.signed.replaced), so a later run can
// decide whether anything has to be done.

import { existsSync } from 'node:fs'
import { mkdtempDisposable, readFile, stat, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Fault, withoutFault } from '../../base/fault.ts'
import { fileLimits, readOptionalText, readTextFile, readWholeFile, writeWhole } from '../../base/io/file.ts'
import { addressText } from '../../base/ip-address.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { addressTypes } from '../../resolver/dnssec/presigned-addresses.ts'
import { decodePresignedAddresses } from '../../resolver/dnssec/presigned-addresses-codec.ts'
import { publishedApex } from '../../resolver/dnssec/validate-publication.ts'
import { lifetimeOf, spansOf } from '../../resolver/dnssec/validate-zone.ts'
import { types } from '../../resolver/wire/codes.ts'
import { childOf, type Name } from '../../resolver/wire/name.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { canHaveAddresses } from '../../resolver/zone/domain-zone.ts'
import { readZoneFile } from '../../resolver/zone/io/zone-file-with-includes.ts'
import { parsePublishedFile } from '../domains/published-file.ts'
import { parseReplaced, replacedFileName, replacedText } from '../domains/replaced-records.ts'
import { askServers } from '../domains/scan-zone.ts'
import { nowInS, timeText, zoneOf } from '../domains/zone-keys.ts'
import { RegisteredKeys } from '../edges/registered-keys.ts'
import { edgeReports, liveEdges } from '../edges/status.ts'
import type { Network, NetworkEdge } from '../network/network-profile.ts'
import { createSteps, type Steps } from '../operations/progress.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import { cidOf } from '../publish/point-name.ts'
import { openChainOf, type SessionOptions } from '../publish/publication-session.ts'
import {
  openOwner,
  publishZone,
  rootOfFiles,
  type ZoneFiles,
  type ZonePublication,
} from '../publish/publish-zone.ts'
import { copiesNeeded } from '../publish/store-copies.ts'
import { registeredEdges } from '../publish/zone-edges.ts'
import { followEdges } from './follow-edges.ts'
import {
  type AddressOptions,
  admit,
  parseEdges,
  siteRecordsText,
  withAddresses,
} from './presign-addresses.ts'
import { PublicationTarget, type TargetSite } from './publication-target.ts'
import {
  type ServedVersion,
  type SignedZone,
  type SignZoneRequest,
  serialOf,
  signNextVersion,
} from './sign-zone-file.ts'

export interface ZoneFileRequest
  extends SiteRequest,
    Omit<SignZoneRequest, 'zone' | 'write' | 'content'>,
    Pick<SessionOptions, 'copies' | 'deadlineMs'> {
  /** Defaults to `SITE.SUFFIX`. */
  readonly zone?: string
  /** Whether to presign the addresses of the site. The default is true. */
  readonly places?: boolean
  /** Publishes the file unchanged: it was signed elsewhere, or is unsigned. */
  readonly asIs?: boolean
  /** Goes on although MX records are lost, or cannot be compared. */
  readonly dropMx?: boolean
  /** Generate new keys to replace those of a lost folder. */
  readonly newKey?: boolean
  /** Replace the records stored by `addRecord` and similar calls. */
  readonly replaceRecords?: boolean
  /** Receives the changed records before the upload, as lines that begin with + or -. */
  readonly onDifference?: (lines: readonly string[]) => void
}

export interface PublishedZone extends ZonePublication {
  /** Undefined if the file needed no new signatures. */
  readonly signed: SignedZone | undefined
}

interface PublishSession extends TargetSite, AsyncDisposable {
  readonly network: Network
  readonly steps: Steps
}

/** Signs and publishes a zone file. Faults: dns/drops-mail, dns/bogus, content/missing, publish/*, config/*. */
export async function publishZoneFile(request: ZoneFileRequest): Promise<PublishedZone> {
  await using session = await openSession(request)
  return await publish(session, request, await targetOf(session, request), !request.asIs)
}

/**
 * Publishes again if the file, the edges or the site have changed, signatures expire soon, or edges lack this version.
 * Otherwise returns undefined. Faults as `publishZoneFile`.
 */
export async function keepZoneFile(
  request: ZoneFileRequest & { readonly onReason?: (reason: string) => void },
): Promise<PublishedZone | undefined> {
  await using session = await openSession(request)
  const target = await targetOf(session, request)
  const { isUnreadable } = target
  if (isUnreadable) await useOwnCopy(session, request, target)
  const why = request.asIs ? undefined : await reasonToSign(session, request, target)
  const files = { ...filesOf(request), replaced: target.replaced }
  if (!isUnreadable && why === undefined && (await rootOfFiles(files)) === target.root) return undefined
  request.onReason?.(why ?? 'this version is not published')
  const run = () => publish(session, request, target, why !== undefined)
  return await (isUnreadable && why !== undefined ? restoreOnFailure(files, run) : run())
}

/** Signing replaces the copy that the next run needs for its comparison. Its date tells whether to sign again. */
async function restoreOnFailure<Result>(
  { zone, places }: ZoneFiles,
  run: () => Promise<Result>,
): Promise<Result> {
  const paths = [zone, places ?? []].flat().filter(existsSync)
  const copies = await Promise.all(
    paths.map(async path => ({ path, stats: await stat(path), bytes: await readFile(path) })),
  )
  return run().catch(async error => {
    for (const { path, stats, bytes } of copies) {
      await writeWhole(path, bytes)
      await utimes(path, stats.atime, stats.mtime)
    }
    throw error
  })
}

/**
 * An unattended run must replace a lost or broken file before the signatures expire. It can still compare the records
 * if the last signed file here is the published one, or the one that all edges go on serving.
 */
async function useOwnCopy(
  { live, onWarning }: PublishSession,
  request: ZoneFileRequest,
  target: PublicationTarget,
): Promise<void> {
  const files = filesOf(request)
  if (![files.zone, files.places ?? files.zone].every(existsSync)) return
  const text = await readOptionalText(replacedPath(files))
  const replaced = text === undefined ? [] : parseReplaced(text)
  const root = await rootOfFiles({ ...files, replaced })
  if (root !== target.root) {
    // Only signing gives each version a serial of its own.
    if (request.asIs) return
    const serial = serialOf(readZoneFile(files.zone, target.apex)!.records)
    const served = await Promise.all(live.map(edge => serialAt(edge, target.apex)))
    if (served.some(other => other !== serial)) return
  }
  onWarning(`The published zone cannot be read, so it is compared with ${files.zone}.`)
  target.useCopy({ ...parsePublishedFile(root, await readWholeFile(files.zone, fileLimits.large)), replaced })
}

async function serialAt({ address, dnsPort }: NetworkEdge, apex: Name): Promise<number | undefined> {
  const answer = await askServers([{ address, port: dnsPort }], apex, types.SOA).catch(withoutFault)
  const data = answer?.records[0]?.data
  return data?.kind === 'authority' ? data.serial : undefined
}

/** The names of the site, and its current content on chain if IPFS nodes can find it. */
async function siteOptions(
  session: PublishSession,
  request: ZoneFileRequest,
): Promise<Pick<AddressOptions, 'hosts' | 'content'>> {
  const { reader, addresses } = session.chain
  const hosts = siteNames(session, request)
  const { contenthash } = await readName(reader, addresses, session.name)
  const reports = await edgeReports({ edges: session.live })
  const isLinked = reports.some(({ status }) => status?.linksAllSites)
  const content = isLinked ? cidOf(contenthash) : undefined
  return { hosts, ...(content !== undefined && { content }) }
}

/** For a domain, the site is also at `www`, unless the owner's file has records there. */
function siteNames(session: PublishSession, request: ZoneFileRequest): readonly string[] {
  const { name, network } = session
  const { hosts = [] } = request
  const zone = zoneName(request, session)
  if (hosts.length > 0 || zone === `${name}.${network.suffix}`) return hosts
  const apex = zoneOf(zone)
  const { records } = readZoneFile(request.file, apex)!
  return canHaveAddresses(createZone(records, apex), childOf('www', apex)) ? ['@', 'www'] : ['@']
}

/** A file that is published unchanged names its zone itself. */
async function targetOf(session: PublishSession, request: ZoneFileRequest): Promise<PublicationTarget> {
  const apex = request.asIs
    ? publishedApex(await readWholeFile(request.file, fileLimits.large))
    : zoneOf(zoneName(request, session))
  return PublicationTarget.open(session, apex)
}

async function publish(
  session: PublishSession,
  request: ZoneFileRequest,
  target: PublicationTarget,
  isToSign: boolean,
): Promise<PublishedZone> {
  const { name, chain, live, steps } = session
  const { dropMx = false, replaceRecords = false, deadlineMs = 120_000 } = request
  const account = await openOwner(chain, name)
  await target.prepare(account.wallet, replaceRecords)
  // Signing would replace the copy that `useOwnCopy` needs.
  if (!dropMx) target.requireComparable()
  const keys = request.newKey ? [] : target.trustedKeys
  const served = { keys, serial: target.serial, withNameServers: await target.nameServerFix() }
  const files = filesOf(request)
  const signAndCheck = async () => {
    const signed = isToSign ? await sign(session, request, served, target) : undefined
    const { records } = readZoneFile(files.zone, target.apex)!
    const places = files.places && (await readWholeFile(files.places, fileLimits.large))
    await target.check(records, places ? decodePresignedAddresses(places).owners : [], dropMx)
    return { signed, records }
  }
  const { signed, records } = await (isToSign ? restoreOnFailure(files, signAndCheck) : signAndCheck())
  const point = (root: string): Promise<boolean> => target.point(account.wallet, root)
  const copies = copiesNeeded(session.network.edges.length, request.copies)
  const at = {
    chain,
    account,
    live,
    copies,
    deadlineMs,
    point,
    isServed: target.isServed,
  }
  const replaced = target.replacedBy(records)
  const publication = await publishZone({ ...files, replaced }, name, at, steps)
  // Only `useOwnCopy` needs the file, and a zone that was signed elsewhere may be in a read-only folder.
  if (replaced.length > 0 || existsSync(replacedPath(files)))
    await writeWhole(replacedPath(files), replacedText(replaced)).catch(withoutFault)
  return { ...publication, signed }
}

const replacedPath = ({ zone }: ZoneFiles): string => `${zone}.${replacedFileName}`

async function openSession(request: ZoneFileRequest): Promise<PublishSession> {
  const { network, onWarning = () => {}, onDifference = () => {} } = request
  const name = await siteOf(request)
  const live = await liveEdges(network)
  const chain = await openChainOf(request, network.edges)
  const steps = createSteps(request.onProgress)
  return {
    name,
    network,
    chain,
    live,
    steps,
    onWarning,
    onDifference,
    [Symbol.asyncDispose]: () => chain[Symbol.asyncDispose](),
  }
}

function zoneName({ zone }: ZoneFileRequest, { name, network }: PublishSession): string {
  return zone ?? `${name}.${network.suffix}`
}

function filesOf({ file, asIs, places = true, out, bundle }: ZoneFileRequest): ZoneFiles {
  if (asIs) return { zone: file, places: bundle }
  return { zone: out ?? `${file}.signed`, places: places ? (bundle ?? `${file}.places`) : undefined }
}

async function sign(
  session: PublishSession,
  request: ZoneFileRequest,
  served: ServedVersion,
  target: PublicationTarget,
): Promise<SignedZone> {
  const zone = zoneName(request, session)
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-edges-'))
  const { edges: given, places = true, out, bundle, ...rest } = request
  const files = filesOf(request)
  const edges = join(folder.path, 'edges.json')
  if (places) await writeFile(edges, await edgesToSign(session, given, target, session.onWarning))
  const admitted =
    files.places === undefined
      ? { hosts: [] }
      : { edges, bundle: files.places, ...(await siteOptions(session, request)) }
  return await session.steps.step(`sign ${zone}`, () =>
    signNextVersion({ ...rest, ...admitted, zone, out: files.zone }, served),
  )
}

/** Returns the text of a file of edges, with the present addresses of those that the owner admits. */
async function edgesToSign(
  { chain, live }: PublishSession,
  file: string | undefined,
  target: PublicationTarget,
  onWarning: (text: string) => void = () => {},
): Promise<string> {
  if (file === undefined) return JSON.stringify(await registeredEdges(chain, live))
  const text = await readTextFile(file, fileLimits.json)
  const listed = parseEdges(text, file)
  if (isPrivateNetwork(chain.addresses)) return text
  const registry = await RegisteredKeys.read(
    chain,
    listed.flatMap(({ ipv4 }) => (ipv4 ? addressText(ipv4) : [])),
  )
  return JSON.stringify(followEdges(listed, target.edgeRecords, registry, onWarning))
}

/** The reason as text; undefined if the signed version is still good. */
async function reasonToSign(
  session: PublishSession,
  request: ZoneFileRequest,
  target: PublicationTarget,
): Promise<string | undefined> {
  const { zone, places } = filesOf(request)
  const { file } = request
  const [source, signed] = await Promise.all([file, zone].map(writtenAt))
  if (source === undefined) throw new Fault('config/unreadable', `${file}: there is no such file`)
  if (signed === undefined) return 'the zone has not been signed yet'
  const apex = zoneOf(zoneName(request, session))
  const included = await Promise.all(readZoneFile(request.file, apex)!.included.map(writtenAt))
  if ([source, ...included].some(at => at! > signed)) return 'the file has changed since it was signed'
  const { records } = readZoneFile(zone, apex)!
  const { freshness, endsAtS } = lifetimeOf(spansOf(records), nowInS())
  if (freshness !== 'fresh') return `signatures expire at ${timeText(endsAtS)}`
  return places && (await reasonForPlaces({ places, records }, session, request, target))
}

async function reasonForPlaces(
  signed: { places: string; records: readonly ResourceRecord[] },
  session: PublishSession,
  request: ZoneFileRequest,
  target: PublicationTarget,
): Promise<string | undefined> {
  const bytes = await readWholeFile(signed.places, fileLimits.large).catch(() => undefined)
  if (bytes === undefined) return 'no addresses have been signed yet'
  const bundle = decodePresignedAddresses(bytes)
  if (bundle.serial !== serialOf(signed.records)) return 'the presigned addresses belong to another version'
  const listed = parseEdges(await edgesToSign(session, request.edges, target), 'the edge registry')
  const admitted = listed
    .flatMap(({ ipv4, ipv6 }) => [ipv4, ipv6])
    .filter(addressBytes => addressBytes !== undefined)
  const known = addressTypes.flatMap(type => bundle.families[type].addresses)
  if (setText(admitted) !== setText(known)) return 'the list of admitted edges has changed'
  const apex = zoneOf(zoneName(request, session))
  const { records: own } = readZoneFile(request.file, apex)!
  const wanted = admit(listed, { ...request, ...(await siteOptions(session, request)) }, apex)
  const isSame =
    siteRecordsText(withAddresses(own, apex, wanted), wanted) === siteRecordsText(signed.records, wanted)
  return isSame ? undefined : 'the content of the site, or a key or the HTTPS port of its edges has changed'
}

function setText(addresses: readonly Uint8Array[]): string {
  return [...new Set(addresses.map(raw => Buffer.from(raw).toString('hex')))].sort().join()
}

async function writtenAt(file: string): Promise<number | undefined> {
  return (await stat(file).catch(() => undefined))?.mtimeMs
}
