// The settings of notifications, and what the webhook has been told, as a kind of the table of statements.
//
// They have no signatures: only private networks have this kind, where every edge is an administrator, and the table
// is exchanged only with registered edges over the encrypted channel.

import * as v from 'valibot'
import { type Infer, wholeNumber } from '../../base/schema.ts'
import type { SharedStatements } from '../statement-exchange.ts'
import type { StatementKind } from '../statement-table.ts'
import { webhookFormats } from './api.ts'
import { keyOf } from './facts.ts'
import { type Told, targetPace, toldSubjectsMax } from './incidents.ts'

const version = wholeNumber
const notice = v.variant('type', [
  v.object({
    type: v.literal('webhook'),
    version,
    target: v.nullable(v.object({ url: v.string(), format: v.picklist(webhookFormats) })),
  }),
  v.object({ type: v.literal('heartbeat'), version, target: v.nullable(v.object({ url: v.string() })) }),
  v.object({
    type: v.literal('told'),
    version,
    /** Version of the webhook that was notified. */
    to: version,
    told: v.object({
      kind: v.string(),
      edge: v.optional(v.string()),
      what: v.string(),
      hint: v.string(),
      subjects: v.array(v.string()),
      isOpen: v.boolean(),
      at: wholeNumber,
      returns: wholeNumber,
    }),
  }),
])

export type Notice = Infer<typeof notice>
type Of<Type> = Extract<Notice, { type: Type }>
export type Webhook = NonNullable<Of<'webhook'>['target']>
type Row = Of<'told'>['told']
type Unversioned<N> = N extends Notice ? Omit<N, 'version'> : never

/** No name can have this label. */
const label = '*'
/** Label of the incidents of targets. Each row is one of a fixed number of slots, so none is ever deleted. */
const targetsLabel = '*targets'
const slotCount = targetPace.openMax + 100
const textMax = 1000
/** Each pushed notice costs a request to every edge. The rest arrive with the next comparison of the tables. */
const spreadMax = 32
const subjectOf = (one: Unversioned<Notice>): string => (one.type === 'told' ? keyOf(one.told) : one.type)

export const noticeKind: StatementKind<Notice> = {
  name: 'notifications',
  schema: notice,
  subjectOf,
  judge(_, one, known) {
    if (known === undefined || one.version > known.version) return 'new'
    return one.version === known.version && JSON.stringify(one) > JSON.stringify(known) ? 'new' : 'old'
  },
  isNeeded: () => true,
}

type Table = Pick<
  SharedStatements<Notice>,
  'get' | 'of' | 'add' | 'spread' | 'saved' | 'fetch' | 'requireIntact'
>

export class Notices {
  readonly #table: Table
  readonly #date: () => number

  constructor(table: Table, date: () => number) {
    this.#table = table
    this.#date = date
  }

  get webhook(): (Webhook & { readonly version: number }) | undefined {
    const found = this.#table.get(label, 'webhook') as Of<'webhook'> | undefined
    return found?.target ? { ...found.target, version: found.version } : undefined
  }

  get heartbeat(): { readonly url: string; readonly version: number } | undefined {
    const found = this.#table.get(label, 'heartbeat') as Of<'heartbeat'> | undefined
    return found?.target ? { ...found.target, version: found.version } : undefined
  }

  /** Counter that every change raises, so an edge that missed one has a lower value than the others. */
  get knowledge(): number {
    return this.#sumOfVersions(label)
  }

  /** Like `knowledge`, for the incidents of targets. */
  get targetKnowledge(): number {
    return this.#sumOfVersions(targetsLabel)
  }

  #sumOfVersions(of: string): number {
    return this.#table.of(of).reduce((sum, one) => sum + one.version, 0)
  }

  /** Returns the notifications sent. Empty for a new webhook, which is thus notified of all current problems. */
  told(): Map<string, Told> {
    return new Map(this.#rows(label).map(one => [keyOf(one), one]))
  }

  /** Like `told`, for the incidents of targets. */
  toldTargets(): Map<string, Told> {
    return new Map([...this.#slots().values()].map(one => [keyOf(one), one]))
  }

  /** Returns the rows for the present webhook, oldest first. */
  #rows(of: string): Row[] {
    const to = this.webhook?.version
    const all = this.#table.of(of).sort((a, b) => a.version - b.version)
    return all.flatMap(one => (one.type === 'told' && one.to === to ? one.told : []))
  }

  #slots(): Map<number, Told> {
    return new Map(this.#rows(targetsLabel).map(row => [Number(row.edge), fromSlot(row)]))
  }

  /**
   * Reads the notices of other edges, so that a change that follows replaces them. Fault net/unreachable while the
   * notices are damaged.
   */
  async fetch(): Promise<void> {
    this.#table.requireIntact()
    await this.#table.fetch(label)
  }

  /** Resolves when the other edges were given the notices, and this one has stored them. Faults of the disk. */
  async put(changes: readonly Unversioned<Notice>[]): Promise<void> {
    await Promise.all([this.#share(changes, label), this.#table.saved()])
  }

  async #share(changes: readonly Unversioned<Notice>[], under: string): Promise<void> {
    const all = changes.map(one => {
      const known = this.#table.get(under, subjectOf(one))
      return { ...one, version: Math.max(this.#date(), (known?.version ?? 0) + 1) }
    })
    for (const one of all) this.#table.add(under, one)
    await Promise.all(all.slice(0, spreadMax).map(one => this.#table.spread(under, one)))
  }

  /** Like `put`, but does not wait for the disk: one that hangs must not hold up the next message. */
  async putTold(to: number, all: readonly Told[]): Promise<void> {
    const bounded = (told: Row): Row => ({
      ...told,
      what: told.what.slice(0, textMax),
      hint: '',
      subjects: told.subjects.slice(0, toldSubjectsMax),
    })
    const put = (rows: readonly Row[], under: string) =>
      this.#share(
        rows.map(told => ({ type: 'told', to, told: bounded(told) })),
        under,
      )
    const slots = this.#slots()
    const ofTargets = all.filter(({ target }) => target !== undefined)
    const inSlots = ofTargets.map(told => {
      const slot = slotFor(told, slots)
      slots.set(slot, told)
      return toSlot(told, slot)
    })
    await Promise.all([
      put(
        all.filter(({ target }) => target === undefined),
        label,
      ),
      put(inSlots, targetsLabel),
    ])
  }
}

/**
 * Returns the slot that the incident has, a free one, or that of the oldest ended incident. The search begins at a slot
 * that follows from the target, so that the senders of a partitioned network rarely overwrite each other.
 */
function slotFor(told: Told, slots: ReadonlyMap<number, Told>): number {
  const own = [...slots].findLast(([, { target }]) => target?.id === told.target?.id)
  if (own !== undefined) return own[0]
  const first = Number.parseInt(told.target!.id.slice(0, 8), 16)
  for (let i = 0; i < slotCount; i++) if (!slots.has((first + i) % slotCount)) return (first + i) % slotCount
  return [...slots].sort(([, a], [, b]) => Number(a.isOpen) - Number(b.isOpen) || a.at - b.at)[0]![0]
}

function toSlot({ kind, target, what, subjects, isOpen, at, returns }: Told, slot: number): Row {
  const fields = [kind, target!.id, target!.title, ...subjects]
  return { kind: 'slot', edge: `${slot}`, what, hint: '', subjects: fields, isOpen, at, returns }
}

function fromSlot({ edge: _, subjects: [kind = '', id = '', title = '', ...subjects], ...row }: Row): Told {
  return { ...row, kind, target: { id, title }, subjects }
}
