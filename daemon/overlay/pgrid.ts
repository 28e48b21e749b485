// The P-Grid of an edge: its position in the trie, its partition of the records, and queries to other peers.
//
// Two protocol machines run on separate streams. Received records are validated first, and acknowledgements are
// sent only when the data is on disk (`overlay/io/stream-driver.ts`).

import { join } from 'node:path'
import { LRUCache } from 'lru-cache'
import type { OverlayStatus } from '../../base/api/edge.ts'
import { dateOf, realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import type { Identity } from '../../overlay/io/identity.ts'
import type { Host } from '../../overlay/io/libp2p-host.ts'
import type { Contact } from '../../overlay/io/peer-streams.ts'
import { createPgridRecords } from '../../overlay/io/pgrid-records.ts'
import { openRecordFile, type RecordFile } from '../../overlay/io/record-store.ts'
import { countRoundTrips } from '../../overlay/io/round-trips.ts'
import { openStreamDriver } from '../../overlay/io/stream-driver.ts'
import type { Gossip } from '../../overlay/overlay.ts'
import type { Address } from '../../overlay/peer-address.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { gridKeyOf, gridRangeOf } from '../../overlay/pgrid/key.ts'
import { Queries } from '../../overlay/pgrid/queries/queries.ts'
import { decodeQuery, encodeQuery, type QueryMessage } from '../../overlay/pgrid/queries/queries-wire.ts'
import type { QueryEvent } from '../../overlay/pgrid/queries/query-context.ts'
import type { MemberList } from '../../overlay/pgrid/structure/members.ts'
import { Structure, type StructureEvent } from '../../overlay/pgrid/structure/structure.ts'
import {
  decodeStructure,
  encodeStructure,
  type StructureMessage,
} from '../../overlay/pgrid/structure/structure-wire.ts'
import { queryTuning, structureTuning } from '../../overlay/protocol-options.ts'
import { MisbehaviourScores } from '../../overlay/records/misbehaviour-scores.ts'
import { PartitionStore, type PartitionStoreOptions } from '../../overlay/records/partition-store.ts'
import type { SignedRecord } from '../../overlay/records/record.ts'
import type { Records } from '../../overlay/records/records.ts'
import {
  acceptRecords,
  isMisbehaviour,
  type RecordGate,
  RecordValidator,
  type ValidationOptions,
} from '../../overlay/records/validate-record.ts'
import { encodePeer } from '../../overlay/records/value-formats.ts'
import type { EdgeContext } from '../../services/edge-context.ts'

export interface Grid {
  readonly records: Records
  /** Must be called when members join or leave. */
  membersChanged(): void
  status(): OverlayStatus['grid']
}

/** Interval at which expired records are removed. */
const sweepMs = 5000
/** The address record of this peer is renewed after half of this lifetime. */
const addressTtlMs = 24 * 60 * 60 * 1000

/**
 * `admitted` returns the only peers that may take part, or undefined for all. Throws `state/locked` or
 * `config/unreadable` for the records on disk.
 */
export async function openGrid(
  context: EdgeContext,
  self: Address & Identity,
  host: Host,
  gossip: Gossip,
  trust: ValidationOptions,
  admitted: () => ReadonlySet<PeerId> | undefined,
): Promise<Grid> {
  const { settings, meter, log, stack } = context
  const { membership, rttMs } = gossip
  const clock = realClock
  const store = await openStore(context)
  const gate: RecordGate = {
    validator: new RecordValidator({ ...trust, dateOf }),
    scores: new MisbehaviourScores(),
    meter,
  }
  const partition = openPartition(context, store, gate.validator)
  // A new edge waits for its own registration, because the others would drop its frames.
  const admits = (peer: PeerId): boolean =>
    admitted() === undefined || (admitted()!.has(peer) && admitted()!.has(self.id))
  const members: MemberList = {
    all: () => (admitted() ? membership.routable().filter(({ id }) => admits(id)) : membership.routable()),
    get: peer => (admits(peer) ? membership.routableMember(peer) : undefined),
  }
  const address = { host: self.host, port: self.port, peer: self.id }
  const structure = new Structure(
    { tuning: structureTuning(settings), self: address, random: realRandom, partition, members, rttMs },
    clock.now(),
  )
  const roundTripsTo = countRoundTrips(host.node, '/inxt/queries/1')
  const queries = new Queries({
    view: structure,
    partition,
    gridKeyOf,
    random: realRandom,
    dateOf,
    tuning: queryTuning(settings),
    answerMs: peer => roundTripsTo(peer) * (rttMs(peer) ?? settings['membership.probeTimeoutMs']),
  })
  /** Peer addresses from the grid's records, which the membership may lack. */
  const moved = new LRUCache<PeerId, Contact>({ max: 1024 })
  const contactOf = (peer: PeerId): Contact | undefined =>
    admits(peer) ? (membership.routableMember(peer) ?? moved.get(peer)) : undefined
  const common = {
    node: host.node,
    clock,
    meter,
    contactOf,
    settled: () => store.settled(),
    validate: <M extends StructureMessage | QueryMessage>(message: M, from: PeerId) =>
      admits(from) ? validated(message, from, gate) : undefined,
  }
  const structureDriver = await openStreamDriver<StructureMessage, StructureEvent>({
    ...common,
    protocol: '/inxt/structure/1',
    machine: structure,
    codec: { encode: encodeStructure, decode: decodeStructure },
    onEvent(event) {
      if (event.kind === 'refused') meter.count(`pgrid.rejected.${event.reason}`)
      else {
        log.debug({ before: event.before, after: event.after }, `P-Grid position ${event.kind}`)
        records.membersChanged()
      }
    },
  })
  const queryDriver = await openStreamDriver<QueryMessage, QueryEvent>({
    ...common,
    protocol: '/inxt/queries/1',
    machine: queries,
    codec: { encode: encodeQuery, decode: decodeQuery },
    onUnreachable: (peer, now) => queries.peerLost(peer, now),
    onEvent(event) {
      if (event.kind === 'moved')
        moved.set(event.peer, { id: event.peer, host: event.host, port: event.port })
      else if (event.kind === 'silent')
        structureDriver.run([]) // the structure was notified already and may need an earlier timer
      else records.onEvent(event)
    },
  })
  const records = createPgridRecords({
    self: self.id,
    sign: self.sign,
    clock,
    dateOf,
    queries,
    gridRangeOf,
    run: queryDriver.run,
    isLive: peer => contactOf(peer) !== undefined,
    async validate(record) {
      const isWithheld = isMisbehaviour(await gate.validator.validate(record, clock.now()))
      if (isWithheld) meter.count('records.withheld')
      return !isWithheld
    },
  })
  stack.defer(async () => {
    records.close()
    await queryDriver.close()
    await structureDriver.close()
  })
  const country = settings['edge.country']
  void records.publish(`peer/${self.id}`, encodePeer({ ...address, country }), addressTtlMs)
  return {
    records,
    membersChanged() {
      structureDriver.run(structure.membersChanged(clock.now()))
      records.membersChanged()
    },
    status: () => statusOf(structure, queries, partition, gate.scores),
  }
}

function statusOf(
  structure: Structure,
  queries: Queries,
  partition: PartitionStore,
  scores: MisbehaviourScores,
): OverlayStatus['grid'] {
  const { path } = structure.self()
  const { records, bytes, bytesMax } = partition.usage()
  return {
    path,
    references: [...path].map((_, i) => structure.references(i + 1).length),
    replicas: structure.replicas().length,
    records: { records, bytes, bytesMax },
    copies: queries.cacheUsage().keys,
    shunned: scores.bannedCount(realClock.now()),
  }
}

async function openStore({ settings, folder, meter, log, stack }: EdgeContext): Promise<RecordFile> {
  const store = await openRecordFile({
    folder: join(folder, 'records'),
    bytesMax: 2 * settings['records.bytesMax'], // pages beside large records stay half empty
    fsync: settings['records.durability'] === 'power',
    // Edges publish their own records again. Nobody does that for a service with a long lease.
    isLasting: ({ key, expiresAt }) => key.startsWith('service/') && expiresAt > Date.now() + 600_000,
    meter,
    onBroken: event =>
      log.warn(event, 'the record database was damaged and has been replaced by an empty one'),
  })
  stack.defer(() => store.close())
  return store
}

function openPartition(
  { settings, stack, log }: EdgeContext,
  store: RecordFile,
  validator: RecordValidator,
): PartitionStore {
  const attributionOf: PartitionStoreOptions['attributionOf'] = (record, now) =>
    validator.resultOf(record, now)
  const bytesMax = settings['records.bytesMax']
  const partition = new PartitionStore({ bytesMax, attributionOf, gridKeyOf, dateOf, store }, realClock.now())
  const sweep = async (): Promise<void> => void partition.sweep(realClock.now())
  partition.sweep(realClock.now())
  stack.defer(startInterval(sweepMs, sweep, err => log.error({ err }, 'removing expired records failed')))
  return partition
}

/** Returns the message without its invalid records, or undefined if the sender is banned. */
function validated<Message extends StructureMessage | QueryMessage>(
  message: Message,
  from: PeerId,
  gate: RecordGate,
): Promise<Message | undefined> | Message | undefined {
  const now = realClock.now()
  if (gate.scores.isBanned(from, now)) return undefined
  if (!('records' in message) || message.records.length === 0) return message
  const good = acceptRecords(message.records, from, now, gate)
  const withGood = (records: SignedRecord[]): Message => ({ ...message, records })
  return good instanceof Promise ? good.then(withGood) : withGood(good)
}
