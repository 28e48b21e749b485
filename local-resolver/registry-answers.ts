// Answers for the names of a network at the local resolver.
//
// A name is proven first (`registry-names.ts`). Then the same responder that edges run answers from the proven record,
// so that both say the same, with the live edges that are nearest to this machine.
//
// The gateway gets only the host of a site itself, whose version the registry names. Previews, earlier versions and the
// hosts of an owner's zone stay with the edges.

import { isListed, type ListableEdge } from '../base/edge-list.ts'
import { isFault } from '../base/fault.ts'
import { memoize } from '../base/memoize.ts'
import type { Meter } from '../base/meter.ts'
import { followedSource } from '../content/ipfs/content-path.ts'
import { createResponder, type Respond, type ResponderOptions } from '../resolver/authoritative/responder.ts'
import { classes, rcodes } from '../resolver/wire/codes.ts'
import { reasons } from '../resolver/wire/extended-dns-error.ts'
import { decodeMessage, encodeMessage, type Message, rcodeOf } from '../resolver/wire/message.ts'
import { foldCase, isWithin, labelsOf, type Name, parentOf, parseName } from '../resolver/wire/name.ts'
import { withUnsignedServices } from '../resolver/zone/dns-sd-zones.ts'
import type { EdgeAddress, Server } from '../resolver/zone/edge-name-servers.ts'
import { siteAlpn } from '../resolver/zone/edge-tls.ts'
import type { Names } from '../resolver/zone/registered-names.ts'
import { rrsetsOf } from '../resolver/zone/rrset.ts'
import { reservedLabels, siteTypes } from '../resolver/zone/suffix-zone.ts'
import type { Zone } from '../resolver/zone/zone.ts'
import type { Proven } from './edge-proofs.ts'
import type { Resolution } from './recursive/recursor.ts'
import { localResolution } from './recursive/responder.ts'
import type { RegistryNames } from './registry-names.ts'

type NearEdge = EdgeAddress & Pick<ListableEdge, 'peerKey'> & { readonly rttMs?: number | undefined }

/** The services below the sites of a network. */
export interface SiteServices {
  /**
   * Resolves when the services of a site are known. `publishers` are the accounts that may register them. Rejects with
   * the Fault of the request if nothing is known.
   */
  load(site: string, publishers: readonly string[]): Promise<void>
  readonly service: NonNullable<Names['service']>
}

export interface RegistryAnswersOptions {
  readonly suffix: string
  readonly names: RegistryNames
  /** Zones that owners have published for their names. */
  readonly zones?: { load(label: string): Promise<void>; zones(): readonly Zone[] }
  /** Answers in place of `zones` if the network withholds them, and else returns undefined. */
  readonly queryEdges?: (name: Name, type: number) => Promise<Message> | undefined
  readonly services?: SiteServices | undefined
  readonly gateway?: { address(): EdgeAddress; isReachedBy(client: string): boolean } | undefined
  /** Returns the live edges, or those that DNS names for `site`, the nearest first. It never waits. */
  readonly near: (site?: string) => readonly NearEdge[]
  /** Returns all known edges, with their labels below `ns.<suffix>`. */
  readonly servers: () => readonly Server[]
  /** Resolves when `near` knows the edges of the site. */
  readonly loadEdgesOf?: ((site: string) => Promise<void>) | undefined
  /** Resolves when edges were measured; called when `near` returns none. */
  readonly awaitEdges: () => Promise<void>
  readonly meter: Meter
}

export interface RegistryAnswers {
  /** Returns undefined for a name outside the suffix. */
  answer(name: Name, type: number, client: string): Promise<Resolution> | undefined
}

/** Site label of the suffix itself, which only edges serve. */
export const startPage = ''
/** Same as in the answers of edges. */
const addressesMax = 4
/** Browsers choose among addresses at random, so a spare that is farther than this would slow many visits down. */
const spareWithinMs = 25
const ttlS = 5
const noZones: readonly Zone[] = []

/** The profile of a devnet has no keys, so its addresses decide. */
function isAdmitted(admitted: ReadonlySet<string>, { ipv4: address, peerKey }: NearEdge): boolean {
  if (address === undefined || isListed(admitted, { address, peerKey })) return true
  return peerKey === undefined && [...admitted].some(item => item.endsWith(` ${address}`))
}

export function createRegistryAnswers(options: RegistryAnswersOptions): RegistryAnswers {
  const { names, near, awaitEdges, gateway } = options
  const suffix = parseName(options.suffix)
  const selectionOf = (all: (site: string) => readonly NearEdge[]): ResponderOptions['edges'] => ({
    near: (site, _client, countMax, hasIpv6, admitted) =>
      all(site)
        .filter(edge => admitted === undefined || isAdmitted(admitted, edge))
        .filter(({ ipv4, ipv6 }) => (hasIpv6 ? ipv6 : ipv4) !== undefined)
        .filter(({ rttMs = 0 }, _, [nearest]) => rttMs <= (nearest!.rttMs ?? 0) + spareWithinMs)
        .slice(0, countMax),
    servers: options.servers,
  })
  const common: ResponderOptions = {
    suffixes: [options.suffix],
    names: {
      site: label => names.latest(label)?.site,
      isRoot: () => true,
      hasStartPage: options.suffix.includes('.'),
      serial: () => names.height,
      ...(options.services && { service: options.services.service }),
    },
    // Like the start page, the host of a version gets the edges that are fit for any site.
    edges: selectionOf(site => near(names.latest(site)?.site ? site : startPage)),
    addressesMax,
    cacheMax: 0,
    alpn: siteAlpn,
    usesSubnets: false,
    meter: options.meter,
  }
  const respond = createResponder({ ...common, zones: zonesWithServices(options, suffix) })
  // Signed zones can only name edges, not the gateway.
  const respondWithGateway =
    gateway && createResponder({ ...common, edges: selectionOf(() => [gateway.address()]) })
  const loadOrAsk = async (label: string, name: Name, type: number): Promise<Message | undefined> => {
    if (near().length === 0) await awaitEdges()
    return options.queryEdges?.(name, type) ?? void (await options.zones?.load(label))
  }
  const find = async (name: Name, type: number, client: string): Promise<Resolution> => {
    const labels = labelsOf(foldCase(name.slice(0, name.length - suffix.length) as Name))
    const label = labels.at(-1)
    let source = 'the network'
    let trust = { isProved: false, isFromPrivateNetwork: false }
    if (label !== undefined && !reservedLabels.has(label)) {
      try {
        const proven = await names.find(label)
        trust = { isProved: isProof(proven), isFromPrivateNetwork: proven.source === withoutProof }
        source = sourceText(proven)
        const isSiteHost = labels.length === 1 && proven.site?.contentCid !== undefined
        if (isSiteHost && siteTypes.has(type) && gateway?.isReachedBy(client))
          return { ...ask(respondWithGateway!, name, type, source), ...trust }
        const told = proven.record.zonehash === '0x' ? undefined : await loadOrAsk(label, name, type)
        if (told !== undefined)
          return { ...resolutionOf(told, 'an edge, over plain DNS'), isFromPrivateNetwork: true }
        const { owner, delegate } = proven.record
        const isService = proven.site !== undefined && labels.length > 1 && labels[0] !== '_dnslink'
        if (isService) await options.services?.load(label, [owner, delegate])
      } catch (error) {
        if (!isFault(error)) throw error
        if (error.code !== 'name/invalid') {
          const reason = { code: reasons.noReachableAuthority, text: error.message }
          return localResolution(rcodes.SERVFAIL, [], { ttlS: 0, source: 'the network', reason })
        }
      }
    }
    if (near(label === undefined ? startPage : undefined).length === 0) await awaitEdges()
    const site = label === undefined || label === 'ipfs' ? startPage : label
    if (siteTypes.has(type) && (site === startPage || names.latest(site)?.site))
      await options.loadEdgesOf?.(site)
    return { ...ask(respond, name, type, source), ...trust }
  }
  return {
    answer: (name, type, client) => (isWithin(name, suffix) ? find(name, type, client) : undefined),
  }
}

/** Source of a record in a private network. Saved names have this text. */
export const withoutProof = 'checked by an edge'

/** Returns whether a storage proof shows the name with the version of its site. */
export function isProof({ record, source }: Proven): boolean {
  return source !== withoutProof && followedSource(record.contenthash) === undefined
}

function sourceText({ record, source }: Proven): string {
  const { number } = record.block
  const text =
    source === withoutProof
      ? `signed by an edge at block ${number}`
      : `storage proof at block ${number}, ${source}`
  const followed = followedSource(record.contenthash)
  return followed === undefined
    ? text
    : `${text}; the site follows ${followed}, and most edges name its version`
}

/**
 * Returns the zones of owners with the services of their sites, also the signed ones: this resolver has checked both,
 * and asks for no proofs.
 */
function zonesWithServices({ zones, services }: RegistryAnswersOptions, suffix: Name): () => readonly Zone[] {
  if (zones === undefined || services === undefined) return () => zones?.zones() ?? noZones
  const withServices = (zone: Zone): Zone =>
    parentOf(zone.apex) === suffix ? withUnsignedServices(zone, labelsOf(zone.apex)[0]!, services) : zone
  return memoize(zones.zones, all => all.map(withServices))
}

function ask(respond: Respond, name: Name, type: number, source: string): Resolution {
  const packet = encodeMessage({
    id: 0,
    flags: 0,
    questions: [{ name, type, class: classes.IN }],
    answers: [],
    authorities: [],
    additionals: [],
  })
  return resolutionOf(decodeMessage(respond(packet, { address: '127.0.0.1', port: 1 }, 'tcp')!), source)
}

function resolutionOf(message: Message, source: string): Resolution {
  const rcode = rcodeOf(message)
  const authorities = rrsetsOf(message.authorities)
  return localResolution(rcode, rrsetsOf(message.answers), {
    ttlS: rcode === rcodes.SERVFAIL ? 0 : ttlS,
    source,
    authorities,
    ...(rcode === rcodes.SERVFAIL && {
      reason: { code: reasons.noReachableAuthority, text: 'no edge of the network can be reached' },
    }),
  })
}
