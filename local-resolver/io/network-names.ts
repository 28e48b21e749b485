// The names of one network at the local resolver, with real endpoints and edges.

import { isIP } from 'node:net'
import { join } from 'node:path'
import { openOnce } from '../../base/concurrency/open-once.ts'
import { within } from '../../base/concurrency/within.ts'
import { withoutFault } from '../../base/fault.ts'
import { dateOf, realClock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { memoize } from '../../base/memoize.ts'
import type { Meter } from '../../base/meter.ts'
import { serverName } from '../../base/text/server-host.ts'
import { askForShares } from '../../client/checks/named-edges.ts'
import { type Addresses, networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import { proveByAny, proveNewest } from '../../registry-contract/io/request-proof.ts'
import type { ProofTarget } from '../../registry-contract/proofs/name-proof.ts'
import type { HeaderSource, TrustedHeader } from '../../registry-contract/sync/header-sources.ts'
import { agreedVersion } from '../../services/content/io/agreed-version.ts'
import { createAttestation, createAttesterClient } from '../../services/names/io/attesters.ts'
import { proofsAt } from '../../services/names/name-records.ts'
import type { ResolverStatus } from '../api/status.ts'
import {
  createRegistryAnswers,
  isProof,
  type RegistryAnswers,
  startPage,
  withoutProof,
} from '../registry-answers.ts'
import { RegistryNames } from '../registry-names.ts'
import { resolverPart } from '../resolver-part.ts'
import { SiteEdges } from '../site-edges.ts'
import { type AttesterReader, openAttesters } from './known-attesters.ts'
import type { GatewayAddresses, GatewaySites } from './local-gateway.ts'
import { createEdgeTimes, type MeasuredEdge } from './measure-edges.ts'
import { reachesGateway } from './other-devices.ts'
import type { PublishedZones } from './published-zones.ts'
import { openSavedNames } from './saved-names.ts'
import type { SiteGatewayOptions } from './site-gateway.ts'
import { WithheldNames } from './withheld-names.ts'

/** What the resolver needs to answer for a network's names. */
export interface ResolverNetwork {
  readonly addresses: Addresses
  readonly endpoints: readonly Rpc[]
  readonly headers: HeaderSource
  /** Comma-separated beacon node URLs. */
  readonly beacons?: string | undefined
  /** Whether `headers` follow the latest block rather than the last finalised one. */
  readonly hasLatest: boolean
  /** Absent for a private network, whose edges are the endpoints. */
  readonly attesters?: AttesterReader | undefined
  /** Whether attested headers are accepted while the endpoints fail. */
  readonly acceptsAttested?: boolean
  readonly edges: () => readonly MeasuredEdge[]
}

/** Addresses and limits of the site gateway. */
export type GatewayOptions = GatewayAddresses & Pick<SiteGatewayOptions, 'share' | 'folder' | 'bytesMax'>

export interface NetworkNames extends RegistryAnswers {
  readonly sites: GatewaySites | undefined
  status(): ResolverStatus['network']
}

const namesShown = 20
const edgesShown = 12
const recordsMs = 2000
const zonesBytesMax = 64 * 1024 * 1024

/** If there is a gateway, the hosts of sites have its address. Faults: net/port-taken, config/*. */
export async function openNetworkNames(
  network: ResolverNetwork,
  gatewayOptions: (GatewayOptions & { readonly httpsPort: () => number }) | undefined,
  /** Storage for owners' zones and proven names. */
  folder: string,
  { meter, log, stack }: { readonly meter: Meter; readonly log: Log; readonly stack: AsyncDisposableStack },
): Promise<NetworkNames> {
  const { addresses, endpoints, headers } = network
  const { suffix, suffixNode } = addresses
  const registry = addresses.contracts.NameRegistry
  const place = `${addresses.chainId} ${registry.address} ${suffixNode}`
  const ask = createAttesterClient(networkIdOf(addresses))
  const attesters =
    network.attesters &&
    (await openAttesters(join(folder, 'witnesses.json'), place, network.attesters, ask, { log, stack }))
  let unattested: string | undefined
  const edges = () => (network.edges().length > 0 ? network.edges() : (attesters?.edges() ?? []))
  const times = createEdgeTimes(edges, realRandom)
  void times.refresh()
  const withheld = addresses.builtIn && new WithheldNames(endpoints[0]!, times.near)
  const prove = async (header: Promise<TrustedHeader>, target: ProofTarget) =>
    network.hasLatest
      ? proveNewest(endpoints, header, target)
      : proveByAny(endpoints, (await header).bytes, target)
  // The first proof loads much code and opens the connections, so nobody should wait for it.
  void prove(headers.newest(Date.now()), { registry: registry.address, node: suffixNode }).catch(withoutFault)
  const saved = await openSavedNames(join(folder, 'names.json'), place, () => names, log)
  const names: RegistryNames = new RegistryNames({
    restored: saved.restored,
    onChange: saved.onChange,
    suffix,
    suffixNode,
    registry,
    headers,
    clock: realClock,
    wallNow: Date.now,
    async prove(header, target) {
      const told = await withheld?.record(target.node)
      if (told !== undefined) return { record: told, source: withoutProof }
      const { record } = await prove(header, target)
      return { record, source: `endpoint ${endpoints[0]!.host}` }
    },
    edges: () =>
      times.near().map(({ edge }) => ({
        label: edge.address,
        records: key => proofsAt(edge, key),
        async sequence(key) {
          const attester = attesters?.edges().find(({ address }) => address === edge.address)
          return attester && (await ask(attester, { key }))?.sequence
        },
      })),
    attest:
      attesters && network.acceptsAttested
        ? createAttestation(attesters.drawn, ask, tooFew => (unattested = tooFew))
        : undefined,
    unattested: () => unattested,
    async awaitEdges() {
      if (attesters === undefined) return
      await within(realClock, recordsMs, attesters.listed)
      if (times.near().length === 0) await times.refresh()
    },
    async followedRoot(label, source) {
      if (times.near().length === 0) await times.refresh()
      return agreedVersion(
        times.near().map(({ edge }) => edge),
        label,
        source,
      )
    },
    onLie: (edge, label, what) => log.warn({ edge, label, what }, 'an edge gave an invalid proof'),
  })
  stack.defer(saved.close)
  const near = () => {
    void times.refresh()
    return times.near()
  }
  const onMismatch = (edge: string, cid: string): void => {
    names.liars.add(edge)
    log.warn({ edge, cid }, 'an edge sent wrong bytes')
  }
  // The gateway takes as long to load as everything else, and few people use it.
  const load = () => import('./site-gateway.ts')
  const isPrivate = addresses.builtIn !== undefined
  const sites =
    gatewayOptions &&
    (await (
      await load()
    ).openSiteGateway({ ...gatewayOptions, isPrivate, suffix, names, near, onMismatch, meter, log }, stack))
  const addressed = (address: string, httpsPort: number) =>
    isIP(address) === 6 ? { ipv6: address, httpsPort } : { ipv4: address, httpsPort }
  // Read when the first name with a zone is asked for.
  let opened: PublishedZones | undefined
  const content = { folder: join(folder, 'zones'), bytesMax: zonesBytesMax, near, onMismatch, meter }
  const openZones = openOnce(async () => {
    const { openPublishedZones } = await import('./published-zones.ts')
    return openPublishedZones({ ...content, suffix, names, log }, stack)
  }, realClock.now)
  const loadZone = async (label: string): Promise<void> => {
    opened = await openZones()
    await opened.load(label)
  }
  const siteEdges = siteEdgesAmong(suffix, edges, () => near().map(({ edge }) => edge))
  const { answer } = createRegistryAnswers({
    services: resolverPart?.siteServices(() => near().map(({ edge }) => edge)),
    queryEdges: (name, type) => withheld?.query(name, type),
    zones: { load: loadZone, zones: () => opened?.zones() ?? [] },
    suffix,
    names,
    meter,
    awaitEdges: times.refresh,
    gateway: gatewayOptions && {
      address: () => addressed(gatewayOptions.http.address, gatewayOptions.httpsPort()),
      isReachedBy: client => reachesGateway(client, gatewayOptions.http.address),
    },
    loadEdgesOf: site => siteEdges.load(site),
    servers: memoize(edges, all =>
      all.map(({ peerKey, address, httpsPort }) => ({
        name: peerKey ? serverName(peerKey) : `edge-${address.replace(/[.:]+/g, '-')}`,
        address: addressed(address, httpsPort),
      })),
    ),
    near: site =>
      siteEdges.of(site ?? startPage).map(({ address, httpsPort, peerKey }) => ({
        ...addressed(address, httpsPort),
        peerKey,
        rttMs: times.all().find(({ edge }) => edge.address === address)?.rttMs,
      })),
  })
  return {
    answer,
    sites,
    status: () => statusOf(suffix, names, times),
  }
}

export function siteEdgesAmong(
  suffix: string,
  all: ResolverNetwork['edges'],
  near: ResolverNetwork['edges'],
): SiteEdges<MeasuredEdge> {
  return new SiteEdges({
    all,
    near,
    // Without the final dot, edges would take a suffix of one label for a site.
    ask: site => askForShares(near(), site === startPage ? `${suffix}.` : site),
    now: realClock.now,
    random: realRandom,
  })
}

function statusOf(
  suffix: string,
  names: RegistryNames,
  times: ReturnType<typeof createEdgeTimes>,
): ResolverStatus['network'] {
  const [nearest] = times.near()
  const edge = nearest ? { address: nearest.edge.address, rttMs: nearest.rttMs! } : null
  const measured = times.all().toSorted((a, b) => (a.rttMs ?? 1e9) - (b.rttMs ?? 1e9))
  return {
    suffix,
    names: names.recent(namesShown).map(([label, { site, record, source, provedAt }]) => ({
      name: `${label}.${suffix}`,
      isRegistered: site !== undefined,
      isProved: isProof({ record, source }),
      block: record.block.number,
      source,
      provedAt: dateOf(provedAt),
      edge: site?.contentCid === undefined ? null : edge,
    })),
    edges: measured.slice(0, edgesShown).map(({ edge: { address }, rttMs = null }) => {
      return { address, rttMs, isLiar: names.liars.has(address) }
    }),
  }
}
