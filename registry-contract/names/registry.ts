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
import { memoize } from '../../base/memoize.ts'
import { createMeter, type Meter } from '../../base/meter.ts'
import {
  applyClaimEvent,
  applyEdgeEvent,
  applyNameEvent,
  applyPartialEvent,
  applyRegistration,
  type EdgeContract,
  type Outcome,
  type Refusal,
} from './apply-event.ts'
import { encodeCheckpoint, parseCheckpoint } from './checkpoint.ts'
import { hashFlaw } from './contenthash.ts'
import {
  decodeEvent,
  decodePartial,
  decodeSequence,
  eventName,
  type Log,
  type RegistryEvent,
} from './decode-events.ts'
import type { ClaimEntry } from './domain-claims.ts'
import { type Source, sources } from './event-signatures.ts'
import type { NameEntry, NameFacts } from './name-entry.ts'
import { Rows } from './name-table.ts'
import { type EdgeEntry, type EdgeRow, RegistryState, type Undo } from './registry-state.ts'
import { type BlockRef, createUndoLog, type UndoLog } from './undo-log.ts'

export interface RegistryOptions {
  readonly chainId: number
  /** Parent node of all names, such as `nodeOf('inxt')`. */
  readonly suffixNode: string
  /** Contract addresses. */
  readonly contracts: Readonly<Record<Source, string>>
  /** Contract address, in a network with teams. Its logs are only reported, in `Changes`. */
  readonly teamRegistry?: string | undefined
  /** 32 secret bits, so that nobody can choose labels that collide in the hash table. */
  readonly seed?: number
  /** Number of blocks that can be undone. */
  readonly depthMax?: number
  /** Further entries are skipped and counted. A name takes about 230 bytes of memory. */
  readonly namesMax?: number
  readonly edgesMax?: number
  readonly claimsMax?: number
  readonly meter?: Meter | undefined
  /** Returns the claims after a block in a private network, where they outlast an inheritance (team.ts). */
  readonly claimsAt?: ((height: number) => readonly ClaimEntry[]) | undefined
}

export interface Block extends BlockRef {
  readonly parentHash: string
  /** A log with `blockNumber` may be of an earlier block. */
  readonly logs: readonly (Log & { readonly blockNumber?: number })[]
}

/** Tells readers that derive data from the registry what a call changed. */
export interface Changes {
  /** The applied block; absent if blocks were undone or a table was replaced. */
  readonly block?: number
  readonly labels: readonly string[]
  readonly edges: boolean
  readonly claims: boolean
  /** Whether a team may have changed. */
  readonly teams?: true
  /** Number of points at which logs are missing. */
  readonly gaps: number
}

/** A refused event, kept to explain to users why a name has no content. */
export interface RefusedEvent {
  readonly block: number
  /** A name such as `ContenthashChanged`, or `unknown`. */
  readonly event: string
  readonly refusal: Refusal
  /** The label if known; otherwise a node, a peer key or a domain's hash. */
  readonly of: string
  readonly why: string
}

export interface Draft extends Registry {
  /** Moves the state of the draft into the registry; the draft must not be used afterwards. */
  install(): Changes
  /** Whether the registry has applied events that the draft lacks. */
  lacksEvents(): boolean
}

const defaults = { seed: 0, depthMax: 64, namesMax: 2_000_000, edgesMax: 100_000, claimsMax: 200_000 }

const refusedMax = 32

/** Anybody can set any bytes as the content of their name. */
const printable = (text: string): string => text.slice(0, 120).replace(/[^\x20-\x7e]/g, '?')

function applyEvent(table: RegistryState, edges: EdgeContract, event: RegistryEvent, block: number): Outcome {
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
      return applyEdgeEvent(table, edges, event, block)
    case 'DomainClaimed':
    case 'DomainReleased':
      return applyClaimEvent(table, event)
    default:
      return applyNameEvent(table, event)
  }
}

/** Returns the name or key of a rejected log, as far as it is known. */
function subjectOf(table: RegistryState, log: Log): string {
  const key = log.topics[1] ?? ''
  const row = /^0x[0-9a-f]{64}$/.test(key) ? table.rows.ofNode(key) : -1
  return (row >= 0 && table.rows.label(row)) || key
}

/** Counts the names of a block that have no label at its end, because a log is missing. */
function unlabelled(table: RegistryState, undo: Undo): number {
  let count = 0
  for (let row = undo.rows; row < table.rows.count; row++) if (table.rows.label(row) === '') count++
  return count
}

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

function lacksEvents(table: RegistryState, other: RegistryState): boolean {
  for (let row = 0; row < other.rows.count; row++) {
    const label = other.rows.label(row)
    if (label === '') continue
    const own = table.rows.ofLabel(label)
    if (own < 0 || table.rows.sequence(own) < other.rows.sequence(row)) return true
  }
  return table.edgeEvents.last < other.edgeEvents.last || table.claimEvents.last < other.claimEvents.last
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

export function createRegistry(options: RegistryOptions): Registry {
  return new Registry({ ...defaults, ...options })
}

export class Registry {
  readonly #options: RegistryOptions & typeof defaults
  readonly #sources: ReadonlyMap<string, Source>
  readonly #edgeContract: EdgeContract
  readonly #meter: Meter
  #table: RegistryState
  #journal: UndoLog
  #refused: RefusedEvent[] = []
  /** Records of blocks after the head, which hide the rows of the table. */
  #proved: Rows | undefined
  #revision = 0

  constructor(options: RegistryOptions & typeof defaults) {
    const { chainId, contracts } = options
    this.#options = options
    this.#sources = new Map(sources.map(source => [contracts[source].toLowerCase(), source]))
    this.#edgeContract = { chainId, registry: contracts.EdgeRegistry }
    this.#meter = options.meter ?? createMeter()
    this.#table = new RegistryState(options, options.seed)
    this.#journal = createUndoLog(options.depthMax)
  }

  /** Returns the newest block, or undefined before the first. */
  readonly head = (): BlockRef | undefined => this.#journal.head()

  /**
   * Returns the edges that have a stake, have not left, and signed their owner, one for each peer key and sorted by it.
   * The frozen array stays the same until an edge changes.
   */
  readonly edges: () => readonly EdgeEntry[] = memoize(
    () => this.#table.edges.list(),
    all => Object.freeze(signedEdges(all).filter(edge => edge.withdrawableAt === 0 && edge.stakeWei > 0n)),
  )

  /** Returns the claims sorted by domain and owner. The frozen array stays the same until a claim changes. */
  readonly claims = (): readonly ClaimEntry[] =>
    this.#options.claimsAt?.(this.head()?.number ?? -1) ?? this.#table.claims.list()

  /** Returns undefined for a name that was never registered, or whose term is over at `now` (ms). */
  readonly lookup = (label: string, now: number): NameEntry | undefined => {
    const entry = this.#proved?.lookUp(label) ?? this.#table.rows.lookUp(label)
    return entry !== undefined && now < entry.expiresAt ? entry : undefined
  }

  /** Returns a name as the events describe it, even if it has expired or a proved record hides it. */
  withoutProof(label: string): NameEntry | undefined {
    return this.#table.rows.lookUp(label)
  }

  /** Returns the numbers of the last events of edges and of claims, and whether either has skipped one. */
  eventCounts(): { readonly edges: number; readonly claims: number; readonly hasGap: boolean } {
    const { edgeEvents, claimEvents, gapBlock } = this.#table
    return { edges: edgeEvents.last, claims: claimEvents.last, hasGap: gapBlock !== undefined }
  }

  /** Returns a block after which no name, edge or claim has changed: the earliest that the journal can tell. */
  changedAtBlock(): number {
    const { floor, entries } = this.#journal.plain()
    const last = entries.findLast(
      ({ undo }) =>
        undo.rows < this.#table.rows.count || undo.images.length + undo.edges.length + undo.claims.length > 0,
    )
    return (last?.block ?? floor)?.number ?? 0
  }

  /** Returns a number that changes when the state changes otherwise than by a new block. */
  readonly revision = (): number => this.#revision

  /** Returns undefined for a node that was never registered. */
  readonly labelOf = (node: string): string | undefined => {
    const { rows } = this.#table
    const row = rows.ofNode(node)
    return row < 0 ? undefined : rows.label(row) || undefined
  }

  readonly nameCount = (): number => {
    const { rows } = this.#table
    const proved = this.#proved
    let { count } = rows
    for (let row = 0; proved !== undefined && row < proved.count; row++)
      if (rows.ofLabel(proved.label(row)) < 0) count++
    return count
  };

  /** Yields every name, expired ones too, in the order of their first registration. */
  *names(): Iterable<NameEntry> {
    const { rows } = this.#table
    for (let row = 0; row < rows.count; row++) {
      const label = rows.label(row)
      if (label !== '') yield this.#proved?.lookUp(label) ?? rows.entry(row, label)
    }
    const proved = this.#proved
    for (let row = 0; proved !== undefined && row < proved.count; row++)
      if (rows.ofLabel(proved.label(row)) < 0) yield proved.entry(row)
  }

  /** Returns the names whose node begins with this byte, expired ones too. */
  namesInBucket(bucket: number): NameEntry[] {
    const found = new Map<string, NameEntry>()
    for (const rows of [this.#table.rows, this.#proved])
      for (let row = 0; rows !== undefined && row < rows.count; row++)
        if (rows.bucket(row) === bucket) found.set(rows.label(row), rows.entry(row))
    found.delete('')
    return [...found.values()]
  }

  /** Replaces the records that readers see in place of the table's. Events and checkpoints ignore them. */
  setProved(names: readonly NameFacts[]): void {
    const rows = new Rows(this.#options.seed)
    const valid = (hash: string): string => (hashFlaw(hash) ? '0x' : hash)
    for (const { label, node, expiresAt, contenthash, zonehash, ...others } of names) {
      const row = rows.add(node)
      rows.setLabel(row, label)
      const hashes = { contenthash: valid(contenthash), zonehash: valid(zonehash) }
      rows.write(row, { ...others, ...hashes, expiresAt: expiresAt / 1000 })
    }
    this.#proved = names.length > 0 ? rows : undefined
  }

  /** Fills in the renewal of the entry with this `edgeKey`, unless an event has told it meanwhile. */
  setRenewed(key: string, renewedBlock: number): void {
    const entry = this.#table.edges.get(key)
    if (entry === undefined || entry.renewedBlock !== undefined) return
    this.#table.edges.putBack([[key, { ...entry, renewedBlock }]])
    this.#revision++
  }

  /** Returns the blocks to which a rewind can return, newest first. */
  known(): readonly BlockRef[] {
    return this.#journal.known()
  }

  /** Returns the last invalid events, oldest first. */
  rejectedEvents(): readonly RefusedEvent[] {
    return [...this.#refused]
  }

  /** `block` must be above the head, and its child if it is the next one: the caller compares hashes. */
  apply(block: Block): Changes {
    const head = this.head()
    assert(!head || block.number > head.number, `block ${block.number} on head ${head?.number}`)
    assert(head?.number !== block.number - 1 || block.parentHash === head.hash, `parent of ${block.number}`)
    let gaps = 0
    let teams = false
    for (const log of block.logs) {
      const isOfTeam = log.address === this.#options.teamRegistry
      teams ||= isOfTeam
      const outcome = isOfTeam ? undefined : this.#applyLog(log, log.blockNumber ?? block.number)
      if (outcome?.gap) gaps++
      if (outcome?.gap && this.#sources.get(log.address) !== 'NameRegistry')
        this.#table.gapBlock ??= block.number
      if (outcome) this.#count(block.number, log, outcome)
    }
    const undo = this.#table.takeUndo()
    gaps += unlabelled(this.#table, undo)
    if (gaps > 0) this.#meter.count('registry.gap', gaps)
    this.#journal.push({ number: block.number, hash: block.hash }, undo)
    const labels = this.#table.labelsOf(undo)
    const edges = undo.edges.length > 0
    const claims = undo.claims.length > 0
    return { block: block.number, labels, edges, claims, gaps, ...(teams && { teams }) }
  }

  /** Undoes every block above `number`. Returns undefined and changes nothing if the journal is too short. */
  rewindTo(number: number): Changes | undefined {
    const undos = this.#journal.rewindTo(number)
    if (!undos) return undefined
    if (undos.length > 0) this.#revision++
    if ((this.#table.gapBlock ?? 0) > number) this.#table.gapBlock = undefined
    this.#refused = this.#refused.filter(({ block }) => block <= number)
    const labels = new Set<string>()
    for (const undo of undos) {
      for (const label of this.#table.labelsOf(undo)) labels.add(label)
      this.#table.undo(undo)
    }
    const edges = undos.some(undo => undo.edges.length > 0)
    const claims = undos.some(undo => undo.claims.length > 0)
    return { labels: [...labels], edges, claims, gaps: 0, ...(undos.length > 0 && this.#anyTeam()) }
  }

  /** Yields the whole state in parts that are not copied. Write them before the next change. */
  checkpoint(): Iterable<Uint8Array> {
    return encodeCheckpoint(this.#options, { table: this.#table, journal: this.#journal })
  }

  /** Replaces everything by a checkpoint. If that is invalid, it throws `state/broken` and changes nothing. */
  restore(bytes: Uint8Array, { isForeign = false } = {}): void {
    const { table, journal } = parseCheckpoint(bytes, { ...this.#options, isForeign })
    this.#table = table
    this.#journal = createUndoLog(this.#options.depthMax, journal)
  }

  /** Returns an empty registry for the same contracts, which can replace this one. */
  draft(): Draft {
    const draft = new Registry({ ...this.#options, claimsAt: undefined })
    const install = (): Changes => {
      const changes = differences(this.#table, draft.#table)
      this.#table = draft.#table
      this.#journal = draft.#journal
      this.#refused = draft.#refused
      this.#revision++
      return { ...changes, ...this.#anyTeam() }
    }
    return Object.assign(draft, { install, lacksEvents: () => lacksEvents(draft.#table, this.#table) })
  }

  /** The journal does not say which blocks have changed a team. */
  #anyTeam(): Pick<Changes, 'teams'> {
    return this.#options.teamRegistry === undefined ? {} : { teams: true }
  }

  /** Returns undefined for an event that the registry does not use. */
  #applyLog(log: Log, block: number): Outcome | undefined {
    const source = this.#sources.get(log.address)
    if (!source) return { refused: 'foreign', why: `a log of ${log.address}` }
    try {
      const event = decodeEvent(source, log)
      return event && applyEvent(this.#table, this.#edgeContract, event, block)
    } catch (error) {
      if (!isFault(error)) throw error
      const rest = source === 'NameRegistry' ? decodePartial(log) : undefined
      if (rest) applyPartialEvent(this.#table, rest)
      // Anybody can have the contract emit an invalid signature of an owner.
      if (source === 'EdgeRegistry' && decodeSequence(source, log) === this.#table.edgeEvents.last + 1)
        this.#table.edgeEvents.last++
      return { refused: 'malformed', why: error.message }
    }
  }

  #count(block: number, log: Log, { refused: refusal, why = '' }: Outcome): void {
    this.#meter.count(refusal ? `registry.refused.${refusal}` : 'registry.folded')
    if (!refusal) return
    const source = this.#sources.get(log.address)
    const event = source ? eventName(source, log) : 'unknown'
    const of = printable(subjectOf(this.#table, log))
    this.#refused.push({ block, event, refusal, of, why: printable(why) })
    if (this.#refused.length > refusedMax) this.#refused.shift()
  }
}
