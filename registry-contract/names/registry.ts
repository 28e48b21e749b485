// Builds names, edges and claims to domains from the logs of the contracts, block by block.
//
// Each block is stored with the data that undoes it, so that a reorganisation is undone exactly: rewinding to a block
// results in the state after that block (tested). The journal has the last `depthMax` blocks; for a deeper
// reorganisation the caller reads everything again into a draft, which then replaces the table in one step. Blocks
// without logs may be left out, but a rewind can only end at a block that was applied.
//
// Invalid logs are counted, listed and skipped, so that one account cannot stop the others. Rejected: snapshots of the
// whole table, which copy a million names for each block where the journal copies the few that changed.

import { assert, isFault } from '../../base/fault.ts'
import { createMeter, type Meter } from '../../base/meter.ts'
import {
  applyClaimEvent,
  applyEdgeEvent,
  applyNameEvent,
  applyPartialEvent,
  applyRegistration,
  type EdgeContract,
  type Outcome,
} from './apply-event.ts'
import { encodeCheckpoint, parseCheckpoint } from './checkpoint.ts'
import { decodeEvent, decodePartial, eventName, type Log, type RegistryEvent } from './decode-events.ts'
import type { ClaimEntry } from './domain-claims.ts'
import type { Source } from './event-signatures.ts'
import type { NameEntry } from './name-entry.ts'
import { type EdgeEntry, type EdgeRow, RegistryState, type Undo } from './registry-state.ts'
import { createRefusedList, type RefusedEvent } from './rejected-events.ts'
import { type BlockRef, createUndoLog, type UndoLog } from './undo-log.ts'

export interface RegistryOptions {
  readonly chainId: number
  /** The names lie under this node, such as `nodeOf('inxt')`. */
  readonly suffixNode: string
  /** The values are addresses. */
  readonly contracts: Readonly<Record<Source, string>>
  /** The seed is 32 secret bits, so that nobody can choose labels that collide in the hash table. */
  readonly seed?: number
  /** This many blocks can be undone. */
  readonly depthMax?: number
  /** Further entries are skipped and counted. A name takes about 230 bytes of memory. */
  readonly namesMax?: number
  readonly edgesMax?: number
  readonly claimsMax?: number
  readonly meter?: Meter
}

export interface Block extends BlockRef {
  readonly parentHash: string
  readonly logs: readonly Log[]
}

/** Tells readers that derive data from the registry what a call changed. */
export interface Changes {
  /** This block was applied. It is absent if blocks were undone or a table was replaced. */
  readonly block?: number
  readonly labels: readonly string[]
  readonly edges: boolean
  readonly claims: boolean
  /** Logs are missing at this many points. */
  readonly gaps: number
}

export interface Registry {
  /** `block` must be above the head, and its child if it is the next one: the caller compares hashes. */
  apply(block: Block): Changes
  /** Undoes every block above `number`; returns undefined and changes nothing if the journal is too short. */
  rewindTo(number: number): Changes | undefined
  /** Returns the newest block, or undefined before the first. */
  head(): BlockRef | undefined
  /** Returns the blocks to which a rewind can return, newest first. */
  known(): readonly BlockRef[]
  /** Returns undefined for a name that was never registered, or whose term is over at `now` (ms). */
  lookup(label: string, now: number): NameEntry | undefined
  /** Returns undefined for a node that was never registered. */
  labelOf(node: string): string | undefined
  /** Yields every name, expired ones too, in the order of their first registration. */
  names(): Iterable<NameEntry>
  nameCount(): number
  /**
   * Returns the edges that have a stake, have not left, and signed their owner, one for each peer key and sorted by it.
   * The frozen array stays the same until an edge changes.
   */
  edges(): readonly EdgeEntry[]
  /** Returns the claims sorted by domain and owner. The frozen array stays the same until a claim changes. */
  claims(): readonly ClaimEntry[]
  /** Returns the last invalid events, oldest first. */
  rejectedEvents(): readonly RefusedEvent[]
  /** Yields the whole state in parts that are not copied. Write them before the next change. */
  checkpoint(): Iterable<Uint8Array>
  /** Replaces everything by a checkpoint. If that is invalid, it throws `state/broken` and changes nothing. */
  restore(bytes: Uint8Array): void
  /** Returns an empty registry for the same contracts, which can replace this one. */
  draft(): Draft
}

export interface Draft extends Registry {
  /** Moves the state of the draft into the registry; the draft must not be used afterwards. */
  install(): Changes
}

const defaults = { seed: 0, depthMax: 64, namesMax: 2_000_000, edgesMax: 100_000, claimsMax: 200_000 }

type Settled = RegistryOptions & typeof defaults

interface State {
  table: RegistryState
  journal: UndoLog
}

/** Applies one log; undefined for an event that the registry does not use. */
function applyLog(table: RegistryState, options: Contracts, log: Log): Outcome | undefined {
  const source = options.sources.get(log.address)
  if (!source) return { refused: 'foreign', why: `a log of ${log.address}` }
  try {
    const event = decodeEvent(source, log)
    return event && applyEvent(table, options, event)
  } catch (error) {
    if (!isFault(error)) throw error
    const rest = source === 'NameRegistry' ? decodePartial(log) : undefined
    if (rest) applyPartialEvent(table, rest)
    return { refused: 'malformed', why: error.message }
  }
}

function applyEvent(table: RegistryState, options: Contracts, event: RegistryEvent): Outcome {
  switch (event.event) {
    case 'NameRegistered':
      return applyRegistration(table, event)
    case 'EdgeOwnerSigned':
    case 'EdgeChanged':
    case 'EdgeRemoved':
    case 'StakeSlashed':
    case 'RewardCollected':
    case 'EdgeRegistered':
    case 'EdgeUnbonding':
    case 'EdgeSlashed':
      return applyEdgeEvent(table, options.edges, event)
    case 'DomainClaimed':
    case 'DomainReleased':
      return applyClaimEvent(table, event)
    default:
      return applyNameEvent(table, event)
  }
}

interface Contracts {
  readonly edges: EdgeContract
  readonly sources: ReadonlyMap<string, Source>
}

function contractsOf({ chainId, contracts }: RegistryOptions): Contracts {
  const entries = Object.entries(contracts) as [Source, string][]
  const sources = new Map(entries.map(([source, address]) => [address.toLowerCase(), source]))
  return { edges: { chainId, registry: contracts.EdgeRegistry }, sources }
}

/** The name or key of a rejected log, as far as it is known. */
function subjectOf(table: RegistryState, log: Log): string {
  const key = log.topics[1] ?? ''
  const row = /^0x[0-9a-f]{64}$/.test(key) ? table.rows.ofNode(key) : -1
  return (row >= 0 && table.rows.label(row)) || key
}

/** Names of this block that have no label at its end: a log is missing. */
function unlabelled(table: RegistryState, undo: Undo): number {
  let count = 0
  for (let row = undo.rows; row < table.rows.count; row++) if (table.rows.label(row) === '') count++
  return count
}

/** Entries that differ between two tables, either way. */
function differences(before: RegistryState, after: RegistryState): Changes {
  const labels: string[] = []
  for (let row = 0; row < after.rows.count; row++) {
    const label = after.rows.label(row)
    const old = label === '' ? -1 : before.rows.ofLabel(label)
    if (label !== '' && (old < 0 || !before.rows.same(old, after.rows, row))) labels.push(label)
  }
  for (let row = 0; row < before.rows.count; row++) {
    const label = before.rows.label(row)
    if (label !== '' && after.rows.ofLabel(label) < 0) labels.push(label)
  }
  return { labels, edges: true, claims: true, gaps: 0 }
}

function createState(options: Settled): State {
  return { table: new RegistryState(options, options.seed), journal: createUndoLog(options.depthMax) }
}

/** Applies and undoes blocks, on a state that may be replaced between calls. */
function createWriters(options: Settled, state: State) {
  const contracts = contractsOf(options)
  const meter = options.meter ?? createMeter()
  const refused = createRefusedList()
  const applyLogs = (block: Block): number => {
    const { table } = state
    let gaps = 0
    for (const log of block.logs) {
      const outcome = applyLog(table, contracts, log)
      if (!outcome) continue
      if (outcome.gap) gaps++
      meter.count(outcome.refused ? `registry.refused.${outcome.refused}` : 'registry.folded')
      if (!outcome.refused) continue
      const source = contracts.sources.get(log.address)
      const event = source ? eventName(source, log) : 'unknown'
      const { refused: refusal, why = '' } = outcome
      refused.add({ block: block.number, event, refusal, of: subjectOf(table, log), why })
    }
    return gaps
  }
  return {
    rejectedEvents: () => refused.list(),
    apply(block: Block): Changes {
      const { table, journal } = state
      const head = journal.head()
      assert(!head || block.number > head.number, `block ${block.number} on head ${head?.number}`)
      assert(head?.number !== block.number - 1 || block.parentHash === head.hash, `parent of ${block.number}`)
      const found = applyLogs(block)
      const undo = table.takeUndo()
      const gaps = found + unlabelled(table, undo)
      if (gaps > 0) meter.count('registry.gap', gaps)
      journal.push({ number: block.number, hash: block.hash }, undo)
      const { length: edges } = undo.edges
      const labels = table.labelsOf(undo)
      return { block: block.number, labels, edges: edges > 0, claims: undo.claims.length > 0, gaps }
    },
    rewindTo(number: number): Changes | undefined {
      const { table, journal } = state
      const undos = journal.rewindTo(number)
      if (!undos) return undefined
      refused.rewindTo(number)
      const labels = new Set<string>()
      for (const undo of undos) {
        for (const label of table.labelsOf(undo)) labels.add(label)
        table.undo(undo)
      }
      const edges = undos.some(undo => undo.edges.length > 0)
      return { labels: [...labels], edges, claims: undos.some(undo => undo.claims.length > 0), gaps: 0 }
    },
  }
}

/** Keeps one entry for each key: the one whose owner the edge signed last; none without a signature. */
function signedEdges(all: readonly EdgeRow[]): EdgeRow[] {
  const byKey = new Map<string, EdgeRow>()
  for (const edge of all) {
    const { peerKey, ownerSignedAt } = edge
    if (ownerSignedAt > (byKey.get(peerKey)?.ownerSignedAt ?? 0)) byKey.set(peerKey, edge)
  }
  return [...byKey.values()]
}

/** Lists derived from the table, kept until what they are derived from changes. */
function createReaders(state: State) {
  let all: readonly EdgeRow[] | undefined
  let active: readonly EdgeEntry[] = []
  return {
    lookup(label: string, now: number): NameEntry | undefined {
      const entry = state.table.rows.lookUp(label)
      return entry !== undefined && now < entry.expiresAt ? entry : undefined
    },
    labelOf(node: string): string | undefined {
      const { rows } = state.table
      const row = rows.ofNode(node)
      return row < 0 ? undefined : rows.label(row) || undefined
    },
    *names(): Iterable<NameEntry> {
      const { rows } = state.table
      for (let row = 0; row < rows.count; row++) {
        const label = rows.label(row)
        if (label !== '') yield rows.entry(row, label)
      }
    },
    nameCount: () => state.table.rows.count,
    edges(): readonly EdgeEntry[] {
      const edges = state.table.edges.list()
      if (edges !== all) {
        all = edges
        const isActive = (edge: EdgeRow): boolean => edge.withdrawableAt === 0 && edge.stakeWei > 0n
        active = Object.freeze(signedEdges(edges).filter(isActive))
      }
      return active
    },
    claims: () => state.table.claims.list(),
  }
}

export function createRegistry(given: RegistryOptions): Registry {
  const options = { ...defaults, ...given }
  return createOn(options, createState(options))
}

function createOn(options: Settled, state: State): Registry {
  return {
    ...createWriters(options, state),
    ...createReaders(state),
    head: () => state.journal.head(),
    known: () => state.journal.known(),
    checkpoint: () => encodeCheckpoint(options, state),
    restore(bytes) {
      const { table, journal } = parseCheckpoint(bytes, options)
      state.table = table
      state.journal = createUndoLog(options.depthMax, journal)
    },
    draft() {
      const drafted = createState(options)
      const install = (): Changes => {
        const changes = differences(state.table, drafted.table)
        state.table = drafted.table
        state.journal = drafted.journal
        return changes
      }
      return { ...createOn(options, drafted), install }
    },
  }
}
