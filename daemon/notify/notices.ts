// The settings of notifications, and what the webhook has been told, as a kind of the table of statements.
//
// They have no signatures: only private networks have this kind, where every edge is an administrator, and the table
// is exchanged only with registered edges over the encrypted channel.

import * as v from 'valibot'
import { webhookFormats } from '../../base/api/notifications.ts'
import { type Infer, wholeNumber } from '../../base/schema.ts'
import type { SharedStatements } from '../../services/statement-exchange.ts'
import type { StatementKind } from '../../services/statement-table.ts'
import { keyOf, type Told, toldSubjectsMax } from './incidents.ts'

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
type Unversioned<N> = N extends Notice ? Omit<N, 'version'> : never

/** No name can have this label. */
const label = '*'
const textMax = 1000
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

  get heartbeat(): { readonly url: string } | undefined {
    return (this.#table.get(label, 'heartbeat') as Of<'heartbeat'> | undefined)?.target ?? undefined
  }

  /** Counter that every change raises, so an edge that missed one has a lower value than the others. */
  get knowledge(): number {
    return this.#table.of(label).reduce((sum, one) => sum + one.version, 0)
  }

  /** Returns the notifications sent. Empty for a new webhook, which is thus notified of all current problems. */
  told(): Map<string, Told> {
    const to = this.webhook?.version
    const rows = this.#table.of(label).flatMap(one => (one.type === 'told' && one.to === to ? one.told : []))
    return new Map(rows.map(one => [keyOf(one), one]))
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
    const all = changes.map(one => {
      const known = this.#table.get(label, subjectOf(one))
      return { ...one, version: Math.max(this.#date(), (known?.version ?? 0) + 1) }
    })
    for (const one of all) this.#table.add(label, one)
    await Promise.all([this.#table.saved(), ...all.map(one => this.#table.spread(label, one))])
  }

  /** As `put`. */
  putTold(to: number, all: readonly Told[]): Promise<void> {
    const bounded = (told: Told) => ({
      ...told,
      what: told.what.slice(0, textMax),
      hint: '',
      subjects: told.subjects.slice(0, toldSubjectsMax),
    })
    return this.put(all.map(told => ({ type: 'told', to, told: bounded(told) })))
  }
}
