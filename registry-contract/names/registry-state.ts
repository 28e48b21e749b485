// The state of the chain in three parts (names, edges, claims), and the data that undoes the changes of one block.
//
// Names are rows that are changed in place: the first change of a row in a block copies it, and rows that are new in
// the block need no copy, since undoing removes them. Edges are few and claims small (domain-claims.ts): their entries
// are frozen and replaced as a whole, and undoing restores the old ones. The order of entries is not part of the state:
// names have none, the others are sorted.

import { Claim, ClaimIndex, claimKey } from './domain-claims.ts'
import { type RowImage, Rows } from './name-table.ts'

export interface EdgeEntry {
  /** Ed25519 public key, as 0x and 64 hexadecimal digits. */
  readonly peerKey: string
  readonly owner: string
  /** Key that signs the edge's statements (EIP-712). */
  readonly operatorKey: string
  /** Dotted IPv4 address, or empty. */
  readonly address: string
  /** RFC 5952 format, or empty. */
  readonly ipv6: string
  readonly dnsPort: number
  readonly httpPort: number
  /** 0 means that the edge has no HTTPS. */
  readonly httpsPort: number
  readonly overlayPort: number
  readonly stakeWei: bigint
  /** When the stake may be withdrawn; 0 if the edge has not left. */
  readonly withdrawableAt: number
  /** Block of the last renewal (lapse.ts); absent until sync/find-renewals.ts has found it. */
  readonly renewedBlock?: number | undefined
}

/** An entry of one key and one owner. */
export interface EdgeRow extends EdgeEntry {
  /** When the edge signed this owner, in seconds; 0 without a valid signature. */
  readonly ownerSignedAt: number
}

/** Restores the state before one block. */
export interface Undo {
  /** Row count before the block. The next field is the end of the table's labels. */
  readonly rows: number
  readonly labelEnd: number
  readonly images: readonly (readonly [row: number, image: RowImage])[]
  readonly edges: readonly (readonly [key: string, before: EdgeRow | null])[]
  readonly claims: readonly (readonly [key: string, before: Claim | null])[]
  /** Last event sequence numbers before the block. */
  readonly sequences: readonly [edges: number, claims: number]
}

type Index<T> = Pick<Map<string, T>, 'get' | 'size'> & {
  set(key: string, entry: T): unknown
  delete(key: string): unknown
  values(): Iterable<T>
}

/** Frozen entries by key, with the entries that a block replaced. */
export class Entries<T extends object> {
  readonly #entries: Index<T>
  readonly #countMax: number
  readonly #order: (a: T, b: T) => number
  #before: [string, T | null][] = []
  #sorted: readonly T[] | undefined

  constructor(countMax: number, order: (a: T, b: T) => number, entries: Index<T> = new Map()) {
    this.#countMax = countMax
    this.#order = order
    this.#entries = entries
  }

  get(key: string): T | undefined {
    return this.#entries.get(key)
  }

  /** Reads all entries, in no order. */
  find(isWanted: (entry: T) => boolean): T | undefined {
    for (const entry of this.#entries.values()) if (isWanted(entry)) return entry
    return undefined
  }

  /** Returns the entries in order. The frozen array stays the same until an entry changes. */
  list(): readonly T[] {
    return (this.#sorted ??= Object.freeze([...this.#entries.values()].sort(this.#order)))
  }

  /** Returns false and changes nothing if the entry is new and the table is full. */
  set(key: string, entry: T | null): boolean {
    const before = this.#entries.get(key) ?? null
    if (!before && this.#entries.size >= this.#countMax) return false
    this.#before.push([key, before])
    this.#put(key, entry)
    return true
  }

  takeBefore(): readonly [string, T | null][] {
    const taken = this.#before
    this.#before = []
    return taken
  }

  putBack(before: readonly (readonly [string, T | null])[]): void {
    for (const [key, entry] of before.toReversed()) this.#put(key, entry)
  }

  #put(key: string, entry: T | null): void {
    this.#sorted = undefined
    if (entry) this.#entries.set(key, Object.freeze(entry))
    else this.#entries.delete(key)
  }
}

/** Numbers the events of one contract: a jump means that logs are missing. */
export class EventOrder {
  last = 0

  /** `sequence` is undefined in the first deployment, whose events have none. */
  next(sequence: number | undefined): { refused?: 'stale'; why?: string; gap?: boolean } {
    if (sequence === undefined) return {}
    if (sequence <= this.last) {
      return { refused: 'stale', why: `its sequence ${sequence} is not above ${this.last}` }
    }
    const gap = sequence !== this.last + 1
    this.last = sequence
    return { gap }
  }
}

export interface Bounds {
  readonly namesMax: number
  readonly edgesMax: number
  readonly claimsMax: number
}

const byText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

export class RegistryState {
  readonly rows: Rows
  readonly edges: Entries<EdgeRow>
  readonly claims: Entries<Claim>
  readonly edgeEvents = new EventOrder()
  readonly claimEvents = new EventOrder()
  /** First block that showed that an event of an edge or a claim is missing. */
  gapBlock: number | undefined
  /** Sequence number of the last slash in this block. The change that follows a slash is no renewal. */
  slashSequence: number | undefined
  readonly #namesMax: number
  readonly #images = new Map<number, RowImage>()
  /** Sites that have ever had a claim. Most never do, so most transfers have no claim to cancel. */
  readonly #claimedRows = new Set<number>()
  #rows = 0
  #labelEnd = 0
  #sequences: Undo['sequences'] = [0, 0]

  constructor(bounds: Bounds, seed: number) {
    this.rows = new Rows(seed)
    this.#namesMax = bounds.namesMax
    this.edges = new Entries(
      bounds.edgesMax,
      (a, b) => byText(a.peerKey, b.peerKey) || byText(a.owner, b.owner),
    )
    this.claims = new Entries(bounds.claimsMax, Claim.order, new ClaimIndex())
  }

  isFull(): boolean {
    return this.rows.count >= this.#namesMax
  }

  /** Returns false and changes nothing if the claim is new and the table is full. */
  setClaim(key: string, claim: Claim): boolean {
    this.#claimedRows.add(this.rows.ofNode(claim.site))
    return this.claims.set(key, claim)
  }

  /** Adds the row of a new name. In the first deployment a site could be claimed before it was registered. */
  addRow(node: string): number {
    const row = this.rows.add(node)
    if (this.#claimedRows.has(-1)) this.#claimedRows.add(row)
    return row
  }

  /** Ends the claims for a site that has a new owner, because they were made for the earlier one (DomainClaims.sol). */
  endClaims(site: string): void {
    if (!this.#claimedRows.delete(this.rows.ofNode(site))) return
    const ended = this.claims.list().filter(claim => claim.site === site)
    for (const { domain, owner } of ended) this.claims.set(claimKey(domain, owner), null)
  }

  /** Call it before a row is changed. */
  touch(row: number): void {
    if (row < this.#rows && !this.#images.has(row)) this.#images.set(row, this.rows.image(row))
  }

  /** Returns what undoes all changes since the last call. */
  takeUndo(): Undo {
    const images = [...this.#images]
    const undo = { rows: this.#rows, labelEnd: this.#labelEnd, images, sequences: this.#sequences }
    this.#settle()
    return { ...undo, edges: this.edges.takeBefore(), claims: this.claims.takeBefore() }
  }

  undo(undo: Undo): void {
    for (const [row, image] of undo.images) this.rows.putBack(row, image)
    this.rows.cut(undo.rows, undo.labelEnd)
    this.edges.putBack(undo.edges)
    this.claims.putBack(undo.claims)
    for (const [, claim] of undo.claims) if (claim) this.#claimedRows.add(this.rows.ofNode(claim.site))
    ;[this.edgeEvents.last, this.claimEvents.last] = undo.sequences
    this.#settle()
  }

  /** Returns the present labels of the names that an undo changes. */
  labelsOf(undo: Undo): string[] {
    const rows = undo.images.map(([row]) => row)
    for (let row = undo.rows; row < this.rows.count; row++) rows.push(row)
    return rows.map(row => this.rows.label(row)).filter(label => label !== '')
  }

  #settle(): void {
    this.#images.clear()
    this.slashSequence = undefined
    this.#rows = this.rows.count
    this.#labelEnd = this.rows.labelEnd
    this.#sequences = [this.edgeEvents.last, this.claimEvents.last]
  }
}
