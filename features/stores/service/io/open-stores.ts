// Connects the stores of sites (leader/) with the disk, the engines and the channel of an edge.

import { fromUtf8 } from '../../../../base/bytes.ts'
import { Fault } from '../../../../base/fault.ts'
import { FairShare } from '../../../../base/limits/fair-share.ts'
import { memoize } from '../../../../base/memoize.ts'
import { rendezvous } from '../../../../base/rendezvous-hash.ts'
import { parseJson } from '../../../../base/schema.ts'
import { isJustSigned } from '../../../../base/signed-texts.ts'
import type { Routes } from '../../../../edge/dependencies.ts'
import { type CallerCheck, type Permit, serve } from '../../../../edge/serve-route.ts'
import { signerOfText } from '../../../../registry-contract/signed/signed-text.ts'
import type { Host } from '../../../../services/host.ts'
import { missingEngine } from '../../../../services/key-value/missing-engine.ts'
import type { ReplicatedValues } from '../../../../services/key-value/replicated-values.ts'
import {
  embeddedFormat,
  isWritten,
  type StoreLog,
  type StoreLogs,
} from '../../../../services/key-value/store-log.ts'
import {
  describeSpace,
  internalKinds,
  isFormerSpace,
  isInternalSpace,
  labelOfSpace,
  spaceOf,
} from '../../../../services/key-value/value-spaces.ts'
import type { StoreReplicas } from '../../../../services/monitoring/isolation.ts'
import { recoveryText, storeApi } from '../../api/recovery.ts'
import { inParts, recordOf } from '../embedded/value-records.ts'
import type { Homes } from '../home-route.ts'
import { createInternalKeys, type InternalKeys } from '../internal-stores.ts'
import { withLargeValues } from '../large-values.ts'
import { askedMax } from '../leader/create-store.ts'
import { likelyLeaderOf } from '../leader/home-edge.ts'
import { regainStores } from '../leader/regain-stores.ts'
import { SiteStores } from '../leader/site-stores.ts'
import { membersWanted, type StoreContext, witnessesMax } from '../leader/store-context.ts'
import type { Reply } from '../redis-protocol.ts'
import { createSiteEdges } from '../site-edges.ts'
import { createSiteKeys, type KeyValues } from '../site-keys.ts'
import { StoreAccounts } from '../store-accounts.ts'
import type { CheckedStores } from '../store-check.ts'
import { DatabaseEngines } from './database-engines.ts'
import { openEngines } from './open-engines.ts'
import { readOwnServers } from './own-servers.ts'
import type { ConnectionOptions } from './redis-connection.ts'
import { ClientRelay, join } from './relay-clients.ts'
import { openExchange } from './store-exchange.ts'

export interface Stores {
  readonly routes: Routes
  readonly homes: Homes
  readonly checked: CheckedStores
  readonly keysOf: (space: string) => KeyValues
  readonly internalKeysOf: (space: string) => InternalKeys
  /** Whether a key-value store has no keys, and would be created by a read. */
  readonly isUnused: (space: string) => Promise<boolean>
  readonly homeOf: (label: string) => string | undefined
  /** Returns the replicas of the stores that live versions use, without those of previews. */
  readonly replicas: () => StoreReplicas[]
  readonly attach: ConnectionOptions['attach']
  /** Removes all traces of a store from this edge. */
  readonly erase: (space: string) => void
}

type ReplacedZone = Parameters<Parameters<Host['sites']['onZoneReplaced']>[0]>

/** What has happened between the start of the edge and the opening of its stores. */
export interface EarlierEvents {
  /** The edges that have been alive. */
  readonly seen: Set<string>
  readonly replacedZones: ReplacedZone[]
}

/** The commands of all clients of the embedded store may take this much memory while they are read. */
const commandMemoryBytes = 256 * 1024 * 1024
const reviewMs = 5000

/** Faults: config/unreadable, config/invalid. */
export async function openStores(
  host: Host,
  logs: StoreLogs,
  values: ReplicatedValues,
  earlier?: EarlierEvents,
): Promise<Stores> {
  const { settings, peers, clock, date, log, stack } = host
  const onBug = (err: unknown): void =>
    log.error({ err }, 'a command of a Redis client failed because of a bug')
  const embedded = { memory: new FairShare(commandMemoryBytes), now: date, random: Math.random, onBug }
  const accounts = new StoreAccounts(host, logs)
  const databases = new DatabaseEngines(host, logs, accounts.quota)
  accounts.databaseBytesOf = space => databases.bytesOf(space)
  const registered = memoize(peers.registered, edges => new Map(edges.map(edge => [edge.peer, edge])))
  const seen = new Set(earlier?.seen)
  let onEntries = (_space: string): void => {}
  const context: StoreContext = {
    ...openExchange(
      host,
      () => stores.local,
      space => onEntries(space),
    ),
    self: peers.self,
    clock,
    date,
    log,
    logs,
    readEarlierKeys: space => inParts(recordsOf(values, space)),
    random: { next: Math.random },
    soon: setImmediate,
    engines: openEngines(host, embedded, accounts, databases),
    edgesOf: createSiteEdges(host),
    isRegistered: peer => registered().has(peer),
    isUnseen: peer => !logs.isNew && !seen.has(peer),
    nameOf: peer => registered().get(peer)?.address ?? peer,
    stores: (peer, space) => peers.storesValuesOf(peer, labelOfSpace(space)),
    hasFullDisk: peer => peers.hasFullDisk(peer),
    diskError: () => host.diskFault()?.message,
    isClockRight: host.isClockRight,
  }
  const stores: SiteStores = new SiteStores(context)
  const relay = new ClientRelay(host, context, stores)
  const servers = await readOwnServers(settings['redis.serversFile'])
  stack.defer(async () => {
    stores.local.close()
    await Promise.all([...servers.values()].map(server => server.close()))
  })
  host.every(reviewMs, 'reviewing the stores of sites', () => stores.review())
  host.every(reviewMs, 'repairing damaged stores', () =>
    regainStores(context, stores, host.damage, () => allSpaces(host)),
  )
  host.every(reviewMs, 'checking the engine of stores', async () =>
    host.setProblem('engine', await storesWithoutEngine(context, servers)),
  )
  const onPeers = (): void => {
    const before = seen.size
    for (const { peer } of peers.members()) seen.add(peer)
    if (seen.size > before) stores.prove()
  }
  peers.onChange(onPeers)
  onPeers()
  followZones(host, context, stores, earlier?.replacedZones)
  const ownServerOf = (space: string) =>
    isInternalSpace(space) ? undefined : servers.get(labelOfSpace(space))
  const run: SiteStores['run'] = (space, request) =>
    ownServerOf(space)?.run(request) ?? stores.run(space, request)
  /** A member receives every write as an entry of its log, also those of Redis clients. */
  const logOf = (space: string): StoreLog | undefined => {
    if (ownServerOf(space) !== undefined || logs.isSalvaging()) return undefined
    const log = logs.of(space)
    const lists = [log.members?.list, log.pointer?.members, context.edgesOf(space).admitted]
    return !log.isFull && lists.every(list => list?.includes(peers.self)) ? log : undefined
  }
  const keysOf = createSiteKeys(withLargeValues(run, host), clock.now, { logOf, date })
  onEntries = keysOf.onEntries
  /** Asks as many edges as the creation of a store does, because callers take a missing store for empty. */
  const exists = (space: string) => stores.isKnown(space, askedMax)
  const checked: CheckedStores = {
    isAdmitted: space => context.edgesOf(space).admitted.includes(peers.self),
    exists: async space => ownServerOf(space) !== undefined || stores.isKnown(space),
    keysOf: createInternalKeys(run, clock.now),
    blockingDisks: async space => (ownServerOf(space) ? undefined : stores.blockingDisks(space)),
  }
  return {
    routes: recoveryRoute(host, stores),
    homes: stores,
    checked,
    keysOf,
    internalKeysOf: createInternalKeys((space, request) => stores.run(space, request), clock.now, exists),
    isUnused: async space =>
      !ownServerOf(space) &&
      (await exists(space)) === false &&
      (await values.all(space).next()).done === true,
    homeOf: label =>
      servers.has(label) || logs.isSalvaging()
        ? undefined
        : likelyLeaderOf(context, host.tenures.keyOf(label)),
    replicas: () =>
      logs.spaces().flatMap(space => {
        const { pointer } = logs.of(space)
        const isUsed = pointer?.index && !isFormerSpace(host.tenures, space) && !ownServerOf(space)
        const isLive = [undefined, 'databases', 'objects'].includes(space.split(' ')[1])
        return isUsed && isLive ? { label: labelOfSpace(space), members: pointer.members } : []
      }),
    async attach(space, client, first) {
      const server = servers.get(labelOfSpace(space))
      if (server === undefined) await relay.attach(space, client, first)
      else join(client, await server.connect(), first)
    },
    erase(space) {
      if (logs.spaces().includes(space) && stores.local.erase(space))
        isWritten(() => logs.of(space).setPointer(undefined))
    },
  }
}

/** Finds the copies that this edge cannot lead. Asking for the format also finds an engine that was installed since. */
async function storesWithoutEngine(
  { self, logs, engines, edgesOf, nameOf }: StoreContext,
  ownServers: ReadonlyMap<string, unknown>,
): Promise<Parameters<Host['setProblem']>[1]> {
  const stores = logs.spaces().flatMap(space => {
    const format = logs.of(space).snapshot?.format ?? embeddedFormat
    if (format === embeddedFormat || ownServers.has(labelOfSpace(space))) return []
    return edgesOf(space).admitted.includes(self) ? { space, format } : []
  })
  if (stores.length === 0) return []
  const own = await engines.format()
  return stores.flatMap(({ space, format }) => {
    const missing = missingEngine(format, own, nameOf(self))
    if (missing === undefined) return []
    return { ...missing, subject: labelOfSpace(space), cause: `${describeSpace(space)} ${missing.cause}` }
  })
}

function* allSpaces({ registry, tenures }: Host): Generator<string> {
  for (const { label } of [...registry.names()])
    for (const kind of [undefined, ...internalKinds]) yield spaceOf(tenures.keyOf(label), kind)
}

async function* recordsOf(values: ReplicatedValues, space: string): AsyncGenerator<Reply> {
  for await (const [key, value] of values.all(space)) yield recordOf(key, value)
}

function followZones(
  { sites, tenures, log }: Host,
  { self, edgesOf }: StoreContext,
  stores: SiteStores,
  earlier: readonly ReplacedZone[] = [],
): void {
  const follow = (...[label, formerEdges]: ReplacedZone): void => {
    const space = tenures.keyOf(label)
    const former = rendezvous(
      label,
      formerEdges.map(({ peer }) => peer),
      witnessesMax,
    )
    const { admitted } = edgesOf(space)
    const isReplaced =
      former.length > 0 && !former.slice(0, membersWanted).some(peer => admitted.includes(peer))
    if (!isReplaced || !admitted.includes(self)) return
    for (const kind of [undefined, ...internalKinds])
      stores
        .follow(spaceOf(space, kind), former)
        .catch(err => log.error({ err }, 'finding a store failed because of a bug'))
  }
  for (const replaced of earlier) follow(...replaced)
  sites.onZoneReplaced(follow)
}

function recoveryRoute(host: Host, stores: SiteStores): Routes {
  const { networkId, sites, access, tenures, addresses, date } = host
  const signers: CallerCheck<'signer', Permit> = {
    caller: 'signer',
    async check({ params, bytes, route }) {
      const name = params['name']!
      const text = fromUtf8(await bytes()) ?? ''
      const { at, signature } = parseJson(
        storeApi.recover.body,
        text,
        'bytes/malformed',
        'the body of the request',
      )
      if (!isJustSigned('recovery of a store', at, date()))
        throw new Fault(
          'access/denied',
          'the request was not signed recently: is one of the two clocks wrong?',
        )
      // The text names one address of this edge. With any other, the signature yields an account that nobody has.
      const accounts = addresses.announced.map(address =>
        signerOfText(recoveryText(networkId, name, address, at), signature),
      )
      const signer = accounts.find(account => sites.hasEverActed(account, name)) ?? accounts[0]
      return { isValid: await access.require(signer, route.action!, name) }
    },
  }
  return serve(storeApi.recover, signers, async ({ params }) => {
    const tenure = tenures.keyOf(params.name)
    const internal = internalKinds
      .map(kind => spaceOf(tenure, kind))
      .map(async space => (await stores.isKnown(space)) && stores.recover(space))
    const outcomes = await Promise.all([stores.recover(tenure), ...internal])
    const worstFirst = ['emptied', 'recovered', 'intact'] as const
    return { outcome: worstFirst.find(one => outcomes.includes(one))! }
  })
}
