// The gateway of the local resolver: sites of the network, fetched by hash and checked here.
//
// Each site has an origin of its own, its name. The name is proved by the chain, which gives the root hash, and every
// block is verified against it, also those with the site's rules and headers. So no edge can change a site, and one
// that sends wrong bytes is reported. Visited sites stay on disk, up to a limit, and can be read offline.
//
// A team gives unauthenticated clients no blocks of a version with access rules. An edge answers the requests for such
// a site.

import { join } from 'node:path'
import { LRUCache } from 'lru-cache'
import { edgeApi } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { ListenAddress } from '../../base/io/listen.ts'
import type { Log } from '../../base/io/log.ts'
import type { Meter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { parseCid } from '../../content/dag/cid.ts'
import type { Provider } from '../../content/fetch/provider-lookup.ts'
import { openDiskStore } from '../../content/io/disk-store.ts'
import { createGateway } from '../../content/io/edge-gateway-client.ts'
import { type Blocks, createBlocks } from '../../content/store/get-block.ts'
import { openOrigins } from '../../daemon/http/origins.ts'
import { createIngress } from '../../edge/ingress.ts'
import { createOriginRules } from '../../edge/io/origin/origin-rules.ts'
import { fieldValue, type Handler } from '../../edge/semantics/message.ts'
import { contentFor } from '../../services/content/content-for.ts'
import type { RegistryNames } from '../registry-names.ts'
import type { GatewaySites } from './local-gateway.ts'
import type { EdgeTime } from './measure-edges.ts'
import { openRemoteFunctions } from './remote-functions.ts'
import { type Neighbours, openNeighbours } from './share-with-neighbours.ts'

export interface ContentOptions {
  /** Folder for blocks and a gateway's certificate authority. */
  readonly folder: string
  readonly bytesMax: number
  /** Returns the live edges, the nearest first. */
  readonly near: () => readonly EdgeTime[]
  readonly onMismatch: (edge: string, cid: string) => void
  readonly meter: Meter
  /** Providers in the local network, which are queried first. */
  readonly neighbours?: (root: string) => Promise<readonly Provider[]>
}

export interface SiteGatewayOptions extends ContentOptions {
  readonly http: ListenAddress
  /** Address at which visited sites are shared with the local network. */
  readonly share?: ListenAddress | undefined
  /** Only the edges of a private network are believed if they withhold a version. */
  readonly isPrivate?: boolean
  readonly suffix: string
  readonly names: RegistryNames
  readonly log: Log
}

/** Edges that are queried for the providers of a site, and for its blocks if there are none. */
const askedMax = 3
const holdersMs = 2000
const withheldMax = 1000
/** A network can become a team while the resolver runs. */
const askedAgainMs = 60_000

/** Faults: net/port-taken, config/*. */
export async function openSiteGateway(
  options: SiteGatewayOptions,
  stack: AsyncDisposableStack,
): Promise<GatewaySites> {
  const { folder, suffix, names, near, meter, log } = options
  const settings = settingsFrom([])
  let neighbours: Neighbours | undefined
  const findNeighbours = async (root: string) => (await neighbours?.holdersOf(root)) ?? []
  const blocks = await openContent({ ...options, neighbours: findNeighbours }, stack)
  if (options.share !== undefined)
    neighbours = stack.use(await openNeighbours(blocks, { share: options.share, meter, log }))
  const withheld = new LRUCache<string, true>({ max: withheldMax })
  const asked = new LRUCache<string, Promise<void>>({ max: withheldMax, ttl: askedAgainMs })
  const prepare = async (label: string): Promise<void> => {
    await names.find(label).catch(withoutFault)
    const root = names.latest(label)?.site?.contentCid
    if (!options.isPrivate || root === undefined) return
    const ask = async (): Promise<void> => {
      const answer = await askForHolders(root, near())
      if (answer?.isWithheld) withheld.set(root, true)
      else if (answer !== undefined) withheld.delete(root)
    }
    if (!asked.has(root)) asked.set(root, ask())
    // What is on the disk can be read while no edge answers.
    if ((await blocks.local(parseCid(root))) === undefined) await asked.get(root)
  }
  const content = contentFor(
    { meter, settings },
    { blocks, isResponsible: () => false, replication: { siteRequested() {} } },
  )
  const functions = openRemoteFunctions({
    blocks,
    isWithheld: root => withheld.has(root),
    suffix,
    near,
    headMs: settings['functions.answerMs'],
    idleMs: settings['origin.idleMs'],
  })
  stack.defer(async () => functions.close())
  const ingress = createIngress({
    functions,
    leavesProxyingToEdges: true,
    suffixes: [suffix],
    ownHosts: [options.http.address],
    sites: {
      find(label) {
        const site = names.latest(label)?.site
        if (site === undefined) return 'unknown'
        return site.contentCid === undefined ? 'empty' : { root: site.contentCid, sequence: site.sequence }
      },
    },
    // At public addresses only, as at an edge: a site must not reach into the visitor's network.
    pull: openOrigins(
      { settings, meter, log, stack },
      createOriginRules(
        { settings, onReload() {} },
        {
          suffix,
          isOurs: address => near().some(({ edge }) => edge.address === address),
        },
      ),
    ),
    content: {
      ...content,
      resolveNow: (root, path) => (withheld.has(root) ? undefined : content.resolveNow?.(root, path)),
      resolve: async (root, ...rest) =>
        withheld.has(root) ? { kind: 'missing' } : content.resolve(root, ...rest),
    },
    routes: {},
    meter,
  })
  return {
    suffix,
    handler: withProvenName(ingress, suffix, prepare),
    serves: name => names.latest(labelOf(name, suffix) ?? '')?.site !== undefined,
    authorityFolder: join(folder, 'authority'),
  }
}

/** Blocks by hash from the nearest edges, kept on disk. Fault `config/unreadable`. */
export async function openContent(
  { folder, bytesMax, near, onMismatch, meter, neighbours = async () => [] }: ContentOptions,
  stack: AsyncDisposableStack,
): Promise<Blocks> {
  const settings = settingsFrom([])
  const store = await openDiskStore({ folder: join(folder, 'blocks'), bytesMax, meter })
  const gateway = createGateway({
    connectMs: 2000,
    idleMs: settings['content.fetchTimeoutMs'],
    connectionsMax: 8,
  })
  stack.defer(async () => gateway.close())
  return createBlocks({
    store,
    gateway,
    meter,
    clock: realClock,
    memoryBytesMax: 32 * 1024 * 1024,
    providers: {
      find: async root => (await Promise.all([neighbours(root), holdersOf(root, near())])).flat(),
      responsible: () => providersOf(near()),
    },
    timeoutMs: settings['content.fetchTimeoutMs'],
    hedgeMs: settings['content.hedgeMs'],
    requestsMax: 3,
    requestsPerProviderMax: 8,
    cacheTtlMs: 10_000,
    banMs: 600_000,
    coldBelow: 1,
    roundsMax: 3,
    pauseMs: 200,
    onMismatch: ({ provider, cid }) => onMismatch(provider, cid),
  })
}

/** Returns `mysite` for `mysite.inxt`. */
function labelOf(host: string, suffix: string): string | undefined {
  const name = host.toLowerCase().replace(/:\d+$/, '').replace(/\.$/, '')
  return name.endsWith(`.${suffix}`)
    ? name
        .slice(0, -suffix.length - 1)
        .split('.')
        .at(-1)
    : undefined
}

/** A browser may know the address from an earlier visit, so the name is proved for the request too. */
function withProvenName(ingress: Handler, suffix: string, prove: (label: string) => Promise<void>): Handler {
  return async request => {
    const label = labelOf(fieldValue(request.fields, 'host') ?? '', suffix)
    if (label !== undefined) await prove(label)
    return ingress(request)
  }
}

function providersOf(near: readonly EdgeTime[]): Provider[] {
  return near.slice(0, askedMax).map(({ edge: { address, httpPort }, rttMs = 0 }) => {
    return { id: address, host: address, port: httpPort, rttMs }
  })
}

/** Returns the answer of the nearest edge that gives one. */
async function askForHolders(root: string, near: readonly EdgeTime[]) {
  const call = { params: { cid: root }, timeoutMs: holdersMs }
  for (const { edge } of near.slice(0, askedMax)) {
    const answer = await callEdge(edge, edgeApi.holders, call).catch(withoutFault)
    if (answer !== undefined) return answer
  }
  return undefined
}

/** Returns the edges that store a root, as the nearest ones know them. */
async function holdersOf(root: string, near: readonly EdgeTime[]): Promise<Provider[]> {
  const timeOf = new Map(near.map(found => [found.edge.address, found]))
  for (const { edge } of near.slice(0, askedMax)) {
    const call = { params: { cid: root }, timeoutMs: holdersMs }
    const answer = await callEdge(edge, edgeApi.holders, call).catch(withoutFault)
    const known = (answer?.holders ?? []).flatMap(({ address }) => timeOf.get(address) ?? [])
    if (known.length > 0) return known.flatMap(found => providersOf([found]))
  }
  return providersOf(near)
}
