// Content of an edge: the block store, fetching from other edges, and the sites that it stores.

import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import { listedMax } from '../../base/api/peers.ts'
import { isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { alignedMs, startInterval } from '../../base/io/interval.ts'
import { thisPlatform } from '../../base/io/platform.ts'
import { realClockHistory } from '../../base/io/real-clock-history.ts'
import { Shell } from '../../base/io/shell.ts'
import { inSlice, runInSlices } from '../../base/io/yield.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { DeniedContent } from '../../content/deny/denied-content.ts'
import { deniedFault, guardBlocks, guardStore } from '../../content/deny/guard-blocks.ts'
import type { Provider } from '../../content/fetch/provider-lookup.ts'
import { createReverseConnections, hasReverseConnection } from '../../content/fetch/reverse-connections.ts'
import { isDiskFull } from '../../content/io/disk-space.ts'
import { type DiskStore, openDiskStore } from '../../content/io/disk-store.ts'
import { createGateway } from '../../content/io/edge-gateway-client.ts'
import { ObjectLists } from '../../content/io/object-lists.ts'
import { createPinnedRootsFile } from '../../content/io/pinned-roots-file.ts'
import { ReferenceHolders } from '../../content/io/reference-holders.ts'
import { startScrubbing } from '../../content/io/run-scrub.ts'
import { UnreferencedBlocks } from '../../content/io/unreferenced-blocks.ts'
import { AssignedRoots } from '../../content/replication/assigned-roots.ts'
import { createPinnedSites, siteBlocksMax } from '../../content/replication/pinned-sites.ts'
import {
  createReplicationController,
  type ReplicationController,
} from '../../content/replication/replication-controller.ts'
import { type Blocks, createBlocks } from '../../content/store/get-block.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { DamagedBlocks } from '../../services/backups/damaged-blocks.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import { DenyListEnforcer } from '../../services/content/enforce-deny-list.ts'
import { createAnnouncer, createProviders, providerOf } from '../../services/content/find-providers.ts'
import { followVersions } from '../../services/content/follow-versions.ts'
import { loadDenyList } from '../../services/content/io/load-deny-list.ts'
import { hasEnoughOtherCopies } from '../../services/content/other-copies.ts'
import type { EdgeContext, StorageContext } from '../../services/edge-context.ts'
import { type LiveEdge, nearestStable } from '../../services/live-edges.ts'
import type { Network } from '../../services/live-network.ts'
import { evidenceOf, type Reputation } from '../../services/reputation/reputation.ts'

/** With this many complete providers, the nearest one is queried. With fewer, responsible edges are queried first. */
const coldBelow = 2
/** Replication is reconciled this often without a change, for retries and expired uploads. */
const reconcileMs = 2000
/** The edges that lack a new version of a site fetch it after this delay. */
const startDelayMs = 1000
/** Lag behind the chain beyond which an edge no longer knows which sites are live. */
const behindMsMax = 120_000
/** Files that name versions to keep. */
const listsOfVersions = [
  'statements/versions.json',
  'statements/past-versions.json',
  'statements/pins.json',
  'followed-roots.json',
]

/** Starts the shell at startup, so that spawning it delays no visitor. */
function startShell({ stack }: EdgeContext): Shell {
  const shell = new Shell(output => new Error(output))
  if (thisPlatform.flushesFileSystems) shell.start()
  stack.defer(() => shell.close())
  return shell
}

/** Faults: config/unreadable, config/invalid. */
export async function openContent(
  context: StorageContext,
  network: Network,
  reputation: Pick<Reputation, 'of' | 'observe' | 'suspect'>,
  isPrivateNetwork: boolean,
): Promise<ContentPart> {
  const { settings, folder, meter, stack, log } = context
  const enforcer = new DenyListEnforcer(context, network)
  const { denied } = enforcer
  await loadDenyList(context, list => enforcer.apply(list))
  const damaged = new DamagedBlocks(context)
  const disk = await openDiskStore({
    shell: startShell(context),
    folder: join(folder, 'blocks'),
    get bytesMax() {
      return settings['store.bytesMax']
    },
    meter,
    onDamaged: (key, roots) => damaged.found(key, roots),
    onLost: roots => damaged.lost({ pinnedSites, objects }, roots),
  })
  const store = guardStore(disk, denied)
  stack.defer(() =>
    store
      .flush()
      .then(store.saveVerified)
      .catch(error => log.warn({ what: String(error) }, 'stored blocks will be hashed again')),
  )
  const gateway = createGateway({
    connectMs: 2000,
    idleMs: settings['content.fetchTimeoutMs'],
    connectionsMax: settings['content.requestsPerProviderMax'],
    connect: ({ id }) => network.overlay.channel.connect(id, 'api', '', { isBulk: true }),
    isPrivate: () => network.team().rosterOf('') !== undefined,
  })
  stack.defer(async () => gateway.close())
  const suppliers = createReverseConnections()
  const unguarded = openBlocks(context, network, reputation, { store, gateway, suppliers, denied })
  const guarded = guardBlocks(unguarded, denied, cid => enforcer.erase(cid))
  const get: Blocks['get'] = (cid, context) => {
    const block = guarded.get(cid, context)
    // Only before a response has begun: one lost block must not cut the slow download of another.
    const isOnPath =
      context?.root !== undefined && (context.position !== undefined || cid.equals(context.root))
    return isOnPath ? versions.limitWait(formatCid(context.root), block) : block
  }
  const blocks = reportFailures({ ...guarded, get }, (error, root, cid) => {
    if (isFault(error, 'content/missing')) versions.blockMissing(root, cid)
    else if (isFault(error, 'content/denied') && !denied.hasRoot(root)) denied.markPartial(root)
  })
  const bytesMax = settings['content.siteBytesMax']
  const rootsFile = createPinnedRootsFile(join(folder, 'sites.json'), context.damage)
  const pinnedSites = createPinnedSites({
    blocks,
    store,
    rootsFile,
    windowBlocks: 2 * listedMax,
    blocksMax: siteBlocksMax(bytesMax),
    bytesMax,
    pause: inSlice,
    skips(root, cid) {
      if (!denied.hasBlock(cid)) return false
      // An upload is refused as a whole, so that its publisher learns why.
      if (root.equals(cid) || !network.named.has(formatCid(root))) throw deniedFault(formatCid(cid))
      denied.markPartial(formatCid(root))
      return true
    },
  })
  const objects = new ObjectLists(join(folder, 'objects'), store, context.damage)
  await pinnedSites.restore()
  await objects.restore()
  damaged.start({ pinnedSites, objects }, store)
  const isStored = (root: string): boolean => pinnedSites.isComplete(parseCid(root)) && !denied.hasRoot(root)
  const versions = await followVersions(context, network, guarded, isStored)
  enforcer.guard({ store, blocks: unguarded, pinnedSites, versions })
  const assigned = assignRoots(network, settings['content.replicas'], denied)
  const holders = new ReferenceHolders(folder)
  const parts = { store, pinnedSites, assigned, denied, versions }
  // In an open network, any owner could make an edge keep everything.
  const replication = startReplication(context, network, parts, isPrivateNetwork ? holders : undefined)
  const spared: (() => readonly string[])[] = []
  if (isPrivateNetwork)
    deleteUnreferenced(context, network, disk, { replication, objects, referenceHolders: holders }, spared)
  const bytesPerS = settings['store.scrubBytesPerS']
  const positionFile = join(folder, 'scrubbed')
  if (bytesPerS > 0) {
    stack.defer(await startScrubbing({ store, clock: realClock, meter, bytesPerS, positionFile }))
  }
  keepConnections(context, network, gateway.warmUp)
  prefetchNewVersions(context, network, blocks)
  log.info({ ...store.usage(), sites: pinnedSites.roots().complete.length }, 'the store is open')
  const isResponsible = (root: string): boolean => assigned.has(root)
  const onDenyListChange = (action: () => unknown): void => enforcer.onChange(action)
  return {
    store,
    blocks,
    rootsWith: cid => store.pinnedBy(cid),
    gateway,
    suppliers,
    spareWhileThereIsRoom: roots => void spared.push(roots),
    referenceHolders: holders,
    pinnedSites,
    objects,
    replication,
    versions,
    denied,
    onDenyListChange,
    followHosts: domains => enforcer.followHosts(domains),
    hasDeniedHost: label => enforcer.hasDeniedHost(label),
    setMirroredSites: sites => enforcer.setMirrored(sites),
    isResponsible,
  }
}

/** Reports the blocks of sites that could not be read. Requests of peers do not count: they may name any block. */
function reportFailures(blocks: Blocks, report: (error: unknown, root: string, cid: string) => void): Blocks {
  const reported = <T>(result: Promise<T>, root: CID, cid: CID): Promise<T> =>
    result.catch(error => {
      report(error, formatCid(root), formatCid(cid))
      throw error
    })
  return {
    ...blocks,
    get: (cid, context) =>
      context?.root === undefined || context.isForPeer
        ? blocks.get(cid, context)
        : reported(blocks.get(cid, context), context.root, cid),
    getOfSite: (cid, request) => reported(blocks.getOfSite(cid, request), request.root, cid),
  }
}

function openBlocks(
  { settings, meter, log }: EdgeContext,
  network: Network,
  reputation: Pick<Reputation, 'of' | 'observe' | 'suspect'>,
  { store, gateway, suppliers, denied }: Pick<ContentPart, 'store' | 'gateway' | 'suppliers' | 'denied'>,
): Blocks {
  return createBlocks({
    store,
    memoryBytesMax: settings['store.memoryBytesMax'],
    providers: suppliers.withSuppliers(createProviders(network, settings['content.replicas'], reputation)),
    gateway: suppliers.overConnections(gateway),
    clock: realClock,
    meter,
    timeoutMs: settings['content.fetchTimeoutMs'],
    requestsPerProviderMax: settings['content.requestsPerProviderMax'],
    cacheTtlMs: 2000,
    banMs: 600_000,
    requestsMax: 3,
    hedgeMs: settings['content.hedgeMs'],
    onFailing(provider) {
      if (!hasReverseConnection(provider)) network.overlay.blame(provider)
    },
    onOutcome(provider, outcome) {
      if (hasReverseConnection(provider)) return
      if (outcome === 'doubtful') reputation.suspect(provider)
      else reputation.observe(provider, evidenceOf[outcome])
    },
    coldBelow,
    mayPreload: (root, cid) => network.named.has(formatCid(root)) && !denied.hasBlock(cid),
    onMismatch(report) {
      meter.count('content.mismatches')
      log.warn(report, 'a provider sent bytes with a wrong hash')
    },
    // About 4 s with the pauses: until then, membership has detected a dead edge and others are responsible.
    roundsMax: 7,
    pauseMs: 200,
  })
}

/** Number of edges to stay connected to, which saves a round trip per fetch. */
const connectedMax = 4
const warmUpMs = 10_000

function keepConnections(
  { stack, meter, log }: EdgeContext,
  network: Network,
  warmUp: (provider: Provider) => Promise<void>,
): void {
  const { overlay } = network
  // The same edges while they are near, because each new connection transfers the warm-up block.
  let kept: ReadonlySet<PeerId> = new Set()
  const turn = async (): Promise<void> => {
    const others = network.liveEdges().filter(({ peer }) => peer !== overlay.peer)
    const rttMsOf = ({ peer }: LiveEdge): number | undefined => overlay.rttMs(peer)
    const near = nearestStable(others, rttMsOf, ({ peer }) => kept.has(peer), connectedMax)
    for (const edge of near) void warmUp(providerOf(edge, rttMsOf(edge)))
    kept = new Set(near.map(({ peer }) => peer))
    meter.count('content.connectionsWarmed', near.length)
  }
  stack.defer(startInterval(warmUpMs, turn, err => log.error({ err }, 'warming up connections failed')))
}

/** Capacity of the prefetch queue. */
const newRootsMax = 1000
const prefetchedPerTurn = 8
/** Delays of the two prefetches: while the responsible edges fetch the site, and once they have it. */
const prefetchAfterMs = [1000, 10_000]

/**
 * Fetches the directory and the providers of each new version of a site, which saves its first visitor two round trips.
 * Versions that find the queue full are not prefetched.
 */
function prefetchNewVersions({ stack, meter }: EdgeContext, network: Network, blocks: Blocks): void {
  const queue: { root: CID; dueAt: number }[] = []
  const stopped = new AbortController()
  let cancel: (() => void) | undefined
  const schedule = (): void => {
    if (queue.length > 0 && !stopped.signal.aborted)
      cancel ??= realClock.after(prefetchAfterMs[0]!, () => void turn())
  }
  const turn = async (): Promise<void> => {
    const now = realClock.now()
    const due = queue.filter(({ dueAt }) => dueAt <= now).slice(0, prefetchedPerTurn)
    for (const entry of due) queue.splice(queue.indexOf(entry), 1)
    const fetches = due.map(async ({ root }) => {
      await blocks.findProviders(root)
      await blocks.get(root, { signal: stopped.signal })
    })
    const settled = await Promise.allSettled(fetches)
    meter.count('content.prefetched', settled.filter(({ status }) => status === 'fulfilled').length)
    cancel = undefined
    schedule()
  }
  network.named.onChange((root, isNamed) => {
    if (!isNamed || queue.length >= newRootsMax) return
    const now = realClock.now()
    for (const ms of prefetchAfterMs) queue.push({ root: parseCid(root), dueAt: now + ms })
    schedule()
  })
  stack.defer(async () => {
    stopped.abort()
    cancel?.()
  })
}

type Assigned = Iterable<string> & { has(root: string): boolean }

/** Returns the named roots that this edge is assigned. A change of the live edges is applied in slices. */
function assignRoots(network: Network, replicas: number, denied: DeniedContent): Assigned {
  const { withdrawals, overlay } = network
  const assigned = new AssignedRoots({ self: overlay.peer, replicas, all: network.named })
  /** The few roots that some edge denies have other responsible edges, and are decided one by one. */
  let exceptions: ReadonlyMap<string, boolean> = new Map()
  function* findExceptions(): Generator<void> {
    const found = new Map<string, boolean>()
    for (const root of [...withdrawals.deniedRoots()].filter(root => assigned.hasCandidate(root))) {
      const responsible = network.responsibleEdges(root, replicas)
      // If too few edges store all of a site, those that deny only a part of it store the rest.
      const isNeeded = responsible.length < replicas && denied.partialRoots().has(root)
      found.set(root, isNeeded || responsible.some(({ peer }) => peer === overlay.peer))
      yield
    }
    exceptions = found
  }
  for (const root of network.named) assigned.add(root)
  network.named.onChange((root, isNamed) => (isNamed ? assigned.add(root) : assigned.delete(root)))
  let isRunning = false
  let isDue = false
  const update = async (): Promise<void> => {
    isDue = true
    if (isRunning) return
    isRunning = true
    while (isDue) {
      isDue = false
      const storing = network.liveEdges().filter(({ peer }) => !withdrawals.of(peer)?.hasFullDisk)
      await runInSlices(assigned.setEdges(storing.map(({ peer }) => peer)))
      await runInSlices(findExceptions())
    }
    isRunning = false
  }
  network.onChange(() => void update())
  void update()
  return {
    has: root => exceptions.get(root) ?? assigned.roots.has(root),
    *[Symbol.iterator]() {
      for (const root of assigned.roots) if (!exceptions.has(root)) yield root
      for (const [root, isAssigned] of exceptions) if (isAssigned) yield root
    },
  }
}

const knowsNames = (network: Network): boolean =>
  network.follower.status().behindMs < behindMsMax &&
  network.standing.isCurrent &&
  !network.withdrawals.of(network.overlay.peer)?.hasWrongClock

function deleteUnreferenced(
  { settings, folder, damage, stack, log }: StorageContext,
  network: Network,
  store: DiskStore,
  {
    replication,
    objects,
    referenceHolders: holders,
  }: Pick<ContentPart, 'replication' | 'objects' | 'referenceHolders'>,
  spared: readonly (() => readonly string[])[],
): void {
  const blocks = new UnreferencedBlocks({
    folder,
    store,
    named: () => [...network.named, ...holders.dormantRoots()],
    spared: () => spared.flatMap(roots => roots()),
    isSettled: () =>
      holders.areLoaded() &&
      damage.list().length === 0 &&
      knowsNames(network) &&
      replication.isSettled() &&
      objects.areComplete(),
    isShortOfSpace: () => isDiskFull(folder),
    now: realClock.now,
  })
  const round = async (): Promise<void> => {
    if (!holders.areLoaded()) log.info({}, 'all blocks are kept, because a zone or a bucket is not loaded')
    const count = await blocks.round()
    if (count > 0) log.info({ count }, 'blocks that nothing refers to were deleted')
  }
  const roundMs = Math.max(reconcileMs, settings['content.unreferencedTtlMs'])
  stack.defer(startInterval(roundMs, round, err => log.error({ err }, 'deleting unreferenced blocks failed')))
}

function startReplication(
  context: StorageContext,
  network: Network,
  parts: Pick<ContentPart, 'store' | 'pinnedSites' | 'denied'> & { assigned: Assigned },
  holders: ReferenceHolders | undefined,
): ReplicationController {
  const { settings, folder, meter, stack } = context
  const replication = createReplicationController({
    ...parts,
    named: network.named,
    dormantRoots: () => holders?.dormantRoots(),
    ...createAnnouncer(context, network),
    uploadTtlMs: settings['content.uploadTtlMs'],
    unreferencedTtlMs: settings['content.unreferencedTtlMs'],
    // An edge with a full disk is assigned nothing, and yet keeps its sites.
    hasOtherCopies: async root =>
      (await hasEnoughOtherCopies(network, root, settings['content.replicas'])) && !isDiskFull(folder),
    // Only in a private network does a release free the disk.
    mayRelease: () =>
      (holders === undefined ? !isDiskFull(folder) : holders.areLoaded()) &&
      !context.damage.has(...listsOfVersions) &&
      knowsNames(network),
    clockHistory: realClockHistory,
    startDelayMs,
    retryMs: 5 * reconcileMs,
    meter,
  })
  let cancel = (): void => {}
  let isDue = false
  const reconcile = (): void => {
    isDue = false
    cancel()
    holders?.updateMark()
    replication.reconcile(realClock.now())
    cancel = realClock.after(alignedMs(reconcileMs), reconcile)
  }
  // Coalesces the changes of one turn of the event loop.
  network.onChange(() => {
    if (isDue) return
    isDue = true
    queueMicrotask(reconcile)
  })
  reconcile()
  stack.defer(async () => cancel())
  return replication
}
