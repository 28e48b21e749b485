// The table of signed statements about names: notes of versions, pins, rules of sites, and more.
//
// A name has one statement for each kind and subject. The kind checks signatures and decides which statement wins. The
// table bounds the statements, stores them, and keeps the digests that edges compare (statement-exchange.ts).
// What a later release has stored stays in the file as it is.

import { hash } from 'node:crypto'
import * as v from 'valibot'
import { Fault } from '../base/fault.ts'
import type { DamagedFiles } from '../base/io/damaged-files.ts'
import type { StateCodec, StateFile } from '../base/io/state-file.ts'
import { parse } from '../base/schema.ts'

/** `unproven`: the statement would be new, but its signer has lost the right to make it. */
export type Verdict = 'new' | 'old' | 'unproven'

export type Labelled<S> = readonly [label: string, statement: S]

export interface StatementKind<S> {
  readonly name: string
  readonly schema: v.GenericSchema<unknown, S>
  /** Size limit of one statement. Default: `statementBytesMax`. */
  readonly bytesMax?: number
  /** Whether this edge has all statements of the kind. Only such an edge repairs the damage of another one. */
  isCurrent?(): boolean
  subjectOf(statement: S): string
  /** `known` has the same name and subject. Throws a Fault for an invalid statement. */
  judge(label: string, statement: S, known: S | undefined): Verdict
  /** Returns false for a statement that will never count again. */
  isNeeded(label: string, statement: S): boolean
  /** Whether the edge `peer` may get the statement. Default: every edge may. */
  isFor?(label: string, statement: S, peer: string): boolean
  onAdded?(label: string, statement: S, replaced?: S): void
  /** Called for a valid, new statement of another edge that does not fit into the table. */
  onNoRoom?(label: string, statement: S): void
}

/**
 * The statements of one kind. Callers check the rights of a signer at each use. While the kind is damaged, `get` and
 * `of` lack statements, so a caller that answers from them or acts on an absence calls `requireIntact` first.
 */
export interface Statements<S> {
  get(label: string, subject: string): S | undefined
  of(label: string): S[]
  labels(): string[]
  /** Whether the name has stored statements that the schema refuses. `get` and `of` leave them out. */
  hasUnreadable(label: string): boolean
  /**
   * Stores a statement that is new, or that is unproven and that other edges vouch for. Faults: those of the kind,
   * bytes/malformed, bytes/too-large, store/full.
   */
  add(label: string, statement: S, isVouched?: boolean): Verdict
  delete(label: string, statement: S): void
  /** Resolves when the added statements are on the disk. Faults: store/full, state/unwritten. */
  saved(): Promise<void>
  isIntact(): boolean
  /** Throws Fault net/unreachable while the file of this kind is damaged. `add` does so too. */
  requireIntact(): void
}

export interface Row {
  readonly id: string
  readonly kind: string
  readonly label: string
  readonly statement: unknown
  /** The label and the statement as JSON, including the fields of later releases. */
  readonly text: string
}

export type OpenTableFile = <T>(name: string, codec: StateCodec<T>) => Promise<StateFile<T>>

export interface TableOptions {
  readonly openFile: OpenTableFile
  readonly damage?: DamagedFiles
  readonly isRegistered: (label: string) => boolean
  /** Size limit per kind. Names with few statements may together use as much again. */
  readonly bytesMax?: number
}

export const bucketCount = 256
export const statementBytesMax = 48 * 1024
const kindBytesMax = 64 * 1024 * 1024
/** A name that stays below this size is not refused because other names have filled the table. */
const shareBytes = 8 * 1024
const savedFile = v.object({ version: v.literal(1), statements: v.array(v.tuple([v.string(), v.unknown()])) })

export const parseSaved = (json: unknown) => (v.is(savedFile, json) ? json.statements : undefined)
export const fileOf = (kind: string): string => `statements/${kind}.json`
const digestOf = (text: string): string => hash('sha256', text).slice(0, 24)
const bucketOf = (id: string): number => Number.parseInt(id.slice(0, 2), 16)

export function rowOf(kind: string, label: string, statement: unknown, original = statement): Row {
  const text = JSON.stringify([label, statement])
  const kept = original === statement ? text : JSON.stringify([label, original])
  return { id: digestOf(kind + text), kind, label, statement, text: kept }
}

/** Finds the rows of all kinds by their ids. A digest is computed again only after a change in its bucket. */
class RowIndex {
  readonly #buckets = Array.from({ length: bucketCount }, () => new Map<string, Row>())
  readonly #digests: (string | undefined)[] = []
  #digest: string | undefined

  get(id: string): Row | undefined {
    return this.#buckets[bucketOf(id)]?.get(id)
  }

  set(id: string, row: Row | undefined): void {
    const bucket = bucketOf(id)
    if (row === undefined) this.#buckets[bucket]!.delete(id)
    else this.#buckets[bucket]!.set(id, row)
    this.#digests[bucket] = undefined
    this.#digest = undefined
  }

  idsIn(bucket: number): string[] {
    return [...this.#buckets[bucket]!.keys()]
  }

  digests(): string[] {
    return this.#buckets.map((_, i) => (this.#digests[i] ??= digestOf(this.idsIn(i).sort().join())))
  }

  digest(): string {
    return (this.#digest ??= digestOf(this.digests().join()))
  }
}

class KindRows<S> implements Statements<S> {
  readonly path: string
  readonly #kind: StatementKind<S>
  readonly #index: RowIndex
  readonly #options: TableOptions
  readonly #names = new Map<string, Map<string, Row>>()
  #unreadable = new Map<string, Labelled<unknown>[]>()
  #bytes = 0
  #file: StateFile<Labelled<unknown>> | undefined

  constructor(kind: StatementKind<S>, index: RowIndex, options: TableOptions) {
    this.path = fileOf(kind.name)
    this.#kind = kind
    this.#index = index
    this.#options = options
  }

  async restore(): Promise<void> {
    this.#file = await this.#options.openFile(this.path, { parse: parseSaved, text: () => this.#text() })
    const unreadable = this.#file.restored.filter(one => !this.#load(one))
    this.#unreadable = Map.groupBy(unreadable, ([label]) => label)
  }

  /** Returns false if the schema refuses the statement. */
  #load([label, json]: Labelled<unknown>): boolean {
    const { success, output } = v.safeParse(this.#kind.schema, json)
    if (success) this.#put(label, this.#kind.subjectOf(output), rowOf(this.#kind.name, label, output, json))
    return success
  }

  get(label: string, subject: string): S | undefined {
    return this.#names.get(label)?.get(subject)?.statement as S | undefined
  }

  of(label: string): S[] {
    return this.rowsOf(label).map(({ statement }) => statement as S)
  }

  rowsOf(label: string): Row[] {
    return [...(this.#names.get(label)?.values() ?? [])]
  }

  isFor({ label, statement }: Pick<Row, 'label' | 'statement'>, peer: string): boolean {
    return this.#kind.isFor?.(label, statement as S, peer) ?? true
  }

  labels(): string[] {
    return [...this.#names.keys()]
  }

  hasUnreadable(label: string): boolean {
    return this.#unreadable.has(label)
  }

  isIntact(): boolean {
    return !this.#options.damage?.has(this.path)
  }

  /** Undefined for a kind that does not keep track. */
  isCurrent(): boolean | undefined {
    return this.#kind.isCurrent?.() && this.isIntact()
  }

  requireIntact(): void {
    this.#options.damage?.requireIntact(this.path, `the list of ${this.#kind.name}`)
  }

  add(label: string, json: unknown, isVouched = false): Verdict {
    this.requireIntact()
    return this.#add(label, json, isVouched)
  }

  addFromEdge(label: string, json: unknown, isVouched: boolean): Verdict {
    return this.#add(label, json, isVouched, this.#kind.onNoRoom)
  }

  #add(label: string, json: unknown, isVouched: boolean, onNoRoom?: StatementKind<S>['onNoRoom']): Verdict {
    const kind = this.#kind
    const statement = parse(kind.schema, json, 'bytes/malformed', 'the statement') as S
    // No signature covers unknown fields, so anybody else could fill the table with them.
    const row = rowOf(kind.name, label, statement, isVouched ? json : statement)
    if (this.#index.get(row.id) !== undefined) return 'old'
    const subject = kind.subjectOf(statement)
    const hasRoom = this.#hasRoom(row, this.#names.get(label)?.get(subject))
    const full = () => new Fault('store/full', `this edge has no room for more ${kind.name} of ${label}`)
    if (!hasRoom && onNoRoom === undefined) throw full()
    const known = this.get(label, subject)
    const verdict = kind.judge(label, statement, known)
    if (verdict === 'old' || (verdict === 'unproven' && !isVouched)) return verdict
    if (!hasRoom) {
      onNoRoom?.(label, statement)
      throw full()
    }
    this.#change(label, subject, row)
    kind.onAdded?.(label, statement, known)
    return this.#index.get(row.id) === undefined ? 'old' : 'new'
  }

  delete(label: string, statement: S): void {
    this.#change(label, this.#kind.subjectOf(statement), undefined)
  }

  saved(): Promise<void> {
    return this.#file!.saved()
  }

  #change(label: string, subject: string, row: Row | undefined): void {
    this.#put(label, subject, row)
    this.#file!.write()
  }

  /** An expired name may be renewed, so its statements go only when the room is needed. */
  *prune(): Generator<void, void> {
    const { isRegistered, bytesMax = kindBytesMax } = this.#options
    for (const label of this.labels()) {
      const isGone = this.#bytes > bytesMax && !isRegistered(label)
      for (const statement of this.of(label))
        if (isGone || !this.#kind.isNeeded(label, statement)) this.delete(label, statement)
      yield
    }
  }

  /** Fault bytes/too-large. */
  #hasRoom({ label, text }: Row, replaced: Row | undefined): boolean {
    const { bytesMax = kindBytesMax } = this.#options
    const { bytesMax: ownBytesMax = statementBytesMax } = this.#kind
    if (Buffer.byteLength(text) > ownBytesMax)
      throw new Fault('bytes/too-large', `a statement may have ${ownBytesMax} bytes`)
    const growth = text.length - (replaced?.text.length ?? 0)
    if (growth <= 0 || this.#bytes + growth <= bytesMax) return true
    const bytes = this.rowsOf(label).reduce((sum, row) => sum + row.text.length, growth)
    return bytes <= shareBytes && this.#bytes + growth <= 2 * bytesMax
  }

  #put(label: string, subject: string, row: Row | undefined): void {
    const rows = this.#names.get(label) ?? new Map<string, Row>()
    const before = rows.get(subject)
    if (before !== undefined) this.#index.set(before.id, undefined)
    this.#bytes += (row?.text.length ?? 0) - (before?.text.length ?? 0)
    if (row === undefined) rows.delete(subject)
    else {
      rows.set(subject, row)
      this.#index.set(row.id, row)
    }
    if (rows.size === 0) this.#names.delete(label)
    else this.#names.set(label, rows)
  }

  /** Unreadable statements come first, so that a later release replaces them with those that were made since. */
  #text(): string {
    const unreadable = [...this.#unreadable.values()].flat().map(one => JSON.stringify(one))
    const rows = this.labels().flatMap(label => this.rowsOf(label).map(({ text }) => text))
    return `{"version":1,"statements":[${[...unreadable, ...rows]}]}`
  }
}

export class StatementTable {
  readonly #index = new RowIndex()
  readonly index: Omit<RowIndex, 'set'> = this.#index
  readonly #options: TableOptions
  readonly #kinds = new Map<
    string,
    Pick<
      KindRows<unknown>,
      'addFromEdge' | 'saved' | 'rowsOf' | 'prune' | 'isCurrent' | 'isIntact' | 'path' | 'isFor'
    >
  >()

  constructor(options: TableOptions) {
    this.#options = options
  }

  async open<S>(kind: StatementKind<S>): Promise<Statements<S>> {
    const rows = new KindRows(kind, this.#index, this.#options)
    await rows.restore()
    this.#kinds.set(kind.name, rows)
    return rows
  }

  /** Faults: those of `Statements.add`, and bytes/malformed for a kind of a later release. */
  add(kind: string, label: string, statement: unknown, isVouched: boolean): Verdict {
    const rows = this.#kinds.get(kind)
    if (rows === undefined)
      throw new Fault('bytes/malformed', 'this edge does not know the kind of statement')
    return rows.addFromEdge(label, statement, isVouched)
  }

  damagedKinds(): string[] {
    return [...this.#kinds].flatMap(([kind, rows]) => (rows.isIntact() ? [] : kind))
  }

  currentKinds(): string[] {
    return [...this.#kinds].flatMap(([kind, rows]) => (rows.isCurrent() ? kind : []))
  }

  /** Ends the damage after a full sync with another edge, except for the kinds `damagedThere`. */
  async caughtUp(damagedThere: readonly string[], currentThere: readonly string[] = []): Promise<void> {
    const { damage } = this.#options
    for (const [kind, rows] of this.#kinds) {
      if (damagedThere.includes(kind) || !damage?.list(rows.path).some(one => one.hadPeers)) continue
      if (rows.isCurrent() !== undefined && !currentThere.includes(kind)) continue
      await rows.saved()
      damage.resolve(rows.path)
    }
  }

  rowsOf(kind: string, label: string): Row[] {
    return this.#kinds.get(kind)?.rowsOf(label) ?? []
  }

  isFor(row: Omit<Row, 'id' | 'text'>, peer: string): boolean {
    return this.#kinds.get(row.kind)?.isFor(row, peer) === true
  }

  *prune(): Generator<void, void> {
    for (const rows of this.#kinds.values()) yield* rows.prune()
  }
}
