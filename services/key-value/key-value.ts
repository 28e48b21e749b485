// The values that edges replicate for sites, such as their secrets: where an edge stores them, and who may read them.

import { within } from '../../base/concurrency/within.ts'
import { Fault } from '../../base/fault.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import { isTrustedBySite, servesSite } from '../calling-edge.ts'
import type { Host, Peer, Service } from '../host.ts'
import { CopySchedule, copyDelayMs } from './copy-schedule.ts'
import type { Question } from './edge-messages.ts'
import { formatIncomplete, parseIncomplete } from './former-edges.ts'
import { removeFormerValues } from './former-values.ts'
import { openValueFiles } from './io/open-value-store.ts'
import { createValueExchange, type ValueExchange } from './io/value-exchange.ts'
import { regainValues, requireIntactValues } from './lost-values.ts'
import { ReplicatedValues } from './replicated-values.ts'
import { SecretWatch } from './secret-watch.ts'
import type { StoreLogs } from './store-log.ts'
import { unsharedRoute } from './unshared-values.ts'
import {
  inTenure,
  isFormerSpace,
  isSecretSpace,
  isSpaceOf,
  labelOfSpace,
  sharedNameOf,
  spaceOf,
  tenureOfSpace,
} from './value-spaces.ts'
import type { ValueStore } from './value-store.ts'

/** Time that an edge needs to learn which others are alive. Until then, it also asks some that seem down. */
const meetingMs = 30_000
const unseenMax = 9
const repairMs = 3000
const leavingMs = 2000

export interface SharedValues extends Service {
  /** `store` has the values at this edge, and `values` those at all edges of a site. */
  readonly store: ValueStore
  readonly values: ReplicatedValues
  readonly watch: SecretWatch
}

export interface KeyValueService extends SharedValues {
  /** The logs of the stores with a leader, which features/stores runs. */
  readonly logs: StoreLogs
}

/**
 * `protect` wraps the store of this edge, to encrypt and verify secrets. `erase` deletes a store with a leader. Faults:
 * config/unreadable, state/locked.
 */
export async function openKeyValueService(
  host: Host,
  protect: (store: ValueStore) => ValueStore,
  erase: (space: string) => void,
): Promise<KeyValueService> {
  const { store, logs } = await openValueFiles(host)
  // A lost list of objects is rebuilt from their index, before their blocks pass for unreferenced.
  for (const space of logs.spaces())
    if (isSpaceOf('objects', space) || isSpaceOf('preview-objects', space)) host.content.objects.of(space)
  const moved = (): string[] => logs.spaces().filter(space => hasMoved(space))
  const hasMoved = (space: string): boolean =>
    space === tenureOfSpace(space) && Boolean(logs.of(space).pointer?.index)
  const shared = await replicateValues(host, protect(store), createValueExchange, hasMoved)
  await removeFormerValues(host, store, { spaces: logs.spaces, moved, erase })
  return { ...shared, logs, routes: unsharedRoute(host, shared, logs) }
}

/** Joins the store of this edge with those of the others. `hasMoved` says whether keys are in a store with a leader. */
export async function replicateValues(
  host: Host,
  ownStore: ValueStore,
  createExchange: typeof createValueExchange,
  hasMoved = (_space: string): boolean => false,
): Promise<SharedValues> {
  const { sites, tenures, peers, stack, log } = host
  const openedAt = host.clock.now()
  const first = Math.floor(host.random.next() * 2 ** 32)
  const watch = new SecretWatch(
    peers.self,
    (peer, question) => exchange.ask(peer, question),
    host.date,
    first,
  )
  const store = watch.counting(ownStore)
  const isFormer = (space: string): boolean => hasMoved(space) || isFormerSpace(tenures, space)
  const edgesOf = (space: string): string[] => {
    const label = labelOfSpace(space)
    return idsOf(isSecretSpace(space) ? sites.trustedEdgesOf(label) : sites.edgesOf(label))
  }
  const mayAsk = (space: string, peer: string): boolean =>
    (isSecretSpace(space) ? isTrustedBySite : servesSite)(host, labelOfSpace(space), peer)
  const formerReplicas = await host.openStateFile('former-homes.json', {
    parse: parseIncomplete,
    text: () => formatIncomplete(values.incompleteSites()),
  })
  // Requests of other edges can arrive from here on, so nothing may be awaited until `values` exists.
  const exchange: ValueExchange = createExchange(
    host,
    (space, peer, kind) => kind === 'changes' || mayHandOver(space, kind) || mayAsk(space, peer),
    async question => {
      if (question.kind === 'changes') return { counters: watch.counters }
      const local = toLocal(host, question)
      if (!hasMoved(local.site)) return values.answer(local)
      // A new replica that copies the earlier keys finds none, and so stops asking.
      if (question.kind === 'list') return { keys: [] }
      throw new Fault('net/unreachable', `the keys of ${question.site} are in a store with a leader`)
    },
  )
  tenures.adopt(() =>
    [...store.sites(), ...formerReplicas.restored.map(({ site }) => site)].map(tenureOfSpace),
  )
  const values: ReplicatedValues = new ReplicatedValues({
    formerReplicas: {
      restored: formerReplicas.restored,
      onChange: formerReplicas.write,
      clockHistory: host.clockHistory,
    },
    store,
    self: peers.self,
    now: host.date,
    stores: (edge, space) => peers.storesValuesOf(edge, labelOfSpace(space)),
    isClockRight: host.isClockRight,
    edgesOf: space => (isFormer(space) ? [] : edgesOf(space)),
    unseenOf(space) {
      if (host.clock.now() > openedAt + meetingMs || isFormer(space)) return []
      const live = new Set(idsOf(peers.live()))
      const unseen = idsOf(sites.registeredEdgesOf(labelOfSpace(space))).filter(peer => !live.has(peer))
      return rendezvous(sharedNameOf(space), unseen, unseenMax)
    },
    isFormer,
    requireIntact: space => requireIntactValues(host.damage, space),
    rttMs: peers.rttMs,
    onReplaced: () => copies.changed(),
    ask: async (peer, question) => exchange.ask(peer, toShared(host, question)),
  })
  stack.defer(() => formerReplicas.close())
  const onBug = (err: unknown): void => log.error({ err }, 'copying the values of sites failed')
  const copies = stack.use(new CopySchedule(host.clock, () => values.copyToNewReplicas(), onBug))
  followReplicas(host, values, copies)
  host.every(repairMs, 'repairing damaged values', () => regainValues(host, values))
  return { store, values, watch }
}

function toShared({ tenures }: Host, question: Question): Question {
  const label = labelOfSpace(question.site)
  if (isFormerSpace(tenures, question.site)) throw otherOwner(label)
  return { ...question, site: sharedNameOf(question.site), owner: tenures.ownerOf(label) }
}

/** Edges learn of a sale at different times. Meanwhile they exchange no values of that site. */
function toLocal({ tenures }: Host, question: Question): Question {
  const label = labelOfSpace(question.site)
  if (question.owner !== tenures.ownerOf(label)) throw otherOwner(label)
  return { ...question, site: inTenure(tenures.keyOf(label), question.site) }
}

const otherOwner = (label: string): Fault =>
  new Fault('net/unreachable', `the owner of ${label} has just changed`)

const idsOf = (edges: readonly Peer[]): string[] => edges.map(({ peer }) => peer)

/**
 * An edge that the owner no longer admits may still give its secrets to the edges that replace it. It cannot invent
 * secrets, because they are signed or named by their hash, and these questions reveal none.
 */
export function mayHandOver(space: string, kind: Question['kind']): boolean {
  return isSecretSpace(space) && (kind === 'put' || kind === 'list')
}

/** The replicas of a site change when edges come and go, and when its owner admits other edges. */
function followReplicas(host: Host, values: ReplicatedValues, copies: CopySchedule): void {
  const { sites, tenures, peers } = host
  let live = peers.live()
  peers.onChange(() => {
    if (live !== peers.live()) {
      const before = new Set(idsOf(live))
      live = peers.live()
      for (const { peer } of live) if (!before.has(peer)) values.edgeReturned(peer)
    }
    copies.changed()
  })
  // An edge that has just joined may be the only one that remains.
  host.beforeLeaving(async () => void (await within(host.clock, leavingMs, values.copyToNewReplicas())))
  sites.onZoneReplaced((label, formerEdges) => {
    const tenure = tenures.keyOf(label)
    for (const space of [spaceOf(tenure), spaceOf(tenure, 'schedules')])
      values.admissionChanged(space, idsOf(formerEdges))
    copies.changed()
  })
  sites.onPolicyReplaced(() => copies.changed())
  // A zone is fetched and validated some time after the chain has named it.
  let known = sites.zonesVersion()
  host.every(copyDelayMs, 'following the zones of sites', async () => {
    const before = known
    known = sites.zonesVersion()
    if (known !== before) copies.changed()
  })
  copies.changed()
}
