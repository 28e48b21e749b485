// The partnerships of a team, as a kind of the table of statements.
//
// They have no signatures: only private networks have this kind, where every edge is an administrator. An ended
// partnership stays for good, so that no edge with an older table brings it back.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { type Infer, wholeNumber } from '../../base/schema.ts'
import type { BaseHost } from '../host.ts'
import type { SharedStatements } from '../statement-exchange.ts'
import { amounts, partnerEdges, partnerWebhook } from './api.ts'
import { PartnerKey, seedText } from './partner-key.ts'

export const invitationMs = 7 * 86_400_000

const common = { id: v.string(), version: wholeNumber }
const partnership = {
  ...common,
  name: v.string(),
  endedBy: v.optional(v.picklist(['host', 'owner'])),
  /** Whether an administrator of this team has run `inxt partner remove`. */
  isRemoved: v.optional(v.boolean()),
}

export const partnerStatement = v.variant('type', [
  v.object({
    type: v.literal('host'),
    ...partnership,
    quota: amounts,
    invitationKey: v.string(),
    expiresAt: wholeNumber,
    replacedKeys: v.optional(v.array(v.object({ key: v.string(), isRevoked: v.boolean() }))),
    ownerKey: v.optional(v.string()),
  }),
  v.object({
    type: v.literal('owner'),
    ...partnership,
    seed: seedText,
    edges: partnerEdges,
    domains: v.array(v.string()),
    webhook: v.optional(partnerWebhook),
    /** Whether the host knows of the end. */
    isTold: v.optional(v.boolean()),
  }),
  /** What the owner has last offered of a zone or a site. The version is the number in the note of the copy. */
  v.object({ type: v.literal('sent'), ...common, item: v.string(), content: v.string() }),
  /** What one edge of the host has sent to visitors. */
  v.object({
    type: v.literal('traffic'),
    ...common,
    item: v.string(),
    month: v.string(),
    bytes: wholeNumber,
  }),
])

type Statement = Infer<typeof partnerStatement>
type Of<Type> = Extract<Statement, { readonly type: Type }>
type Draft<S> = S extends Statement ? Omit<S, 'version'> & { readonly version?: number } : never

/** A partnership in which this team keeps the copies. */
export type Hosted = Of<'host'>
/** A partnership in which this team owns the copies. */
export type Owned = Of<'owner'>
export type Sent = Pick<Of<'sent'>, 'version' | 'content'>

/** `all domains` has `*` and the domains. It lapses when the partnership gets others. */
type ListName =
  | 'held zones'
  | 'all domains'
  | `holders ${string}`
  | 'former holders'
  | 'first seed'
  | 'new key'
  | 'restored from'
  | 'paused at'
  | 'last backup'
  | `rules ${string}`

const keysItem = 'keys of the '

/** No name can have these labels. */
const labelOf = ({ type, id }: Pick<Statement, 'type' | 'id'>): string =>
  type === 'host' || type === 'owner' ? '*' : `*${type} ${id}`
const subjectOf = (one: Draft<Statement>): string => ('item' in one ? one.item : `${one.type} ${one.id}`)
const hasEnded = (one: Statement): boolean => 'endedBy' in one && one.endedBy !== undefined
const isInForce = (one: Hosted, date: number): boolean => one.ownerKey !== undefined || date < one.expiresAt

/** Replaced keys also have a row of their own, so a change by an edge that missed them does not undo them. */
export function withLatestKeys<One extends Hosted | Owned>(one: One, rowOf: Partnerships['sent']): One {
  const row = rowOf(one.id, keysItem + one.type)
  return row === undefined ? one : { ...one, ...JSON.parse(row.content) }
}

function replaces(one: Statement, known: Statement): boolean {
  if (hasEnded(one) !== hasEnded(known)) return hasEnded(one)
  return one.version === known.version
    ? JSON.stringify(one) > JSON.stringify(known)
    : one.version > known.version
}

export class Partnerships {
  onFirstUse = (): void => {}
  readonly #host: BaseHost
  #table!: SharedStatements<Statement>
  /** Timers that wait for the first partnership or invitation. Undefined once they run. */
  #deferred: Parameters<BaseHost['every']>[] | undefined = []

  private constructor(host: BaseHost) {
    this.#host = host
  }

  static async open(host: BaseHost): Promise<Partnerships> {
    const all = new Partnerships(host)
    all.#table = await host.statements.open<Statement>({
      name: 'partners',
      schema: partnerStatement,
      subjectOf,
      judge: (_, one, known) => (all.#isNeeded(one) && (!known || replaces(one, known)) ? 'new' : 'old'),
      isNeeded: (_, one) => all.#isNeeded(one),
      onAdded: () => all.startTimers(),
    })
    if (all.#table.labels().length > 0) all.startTimers()
    return all
  }

  /** Whether the table has had a row. */
  get isUsed(): boolean {
    return this.#deferred === undefined
  }

  /** Like `BaseHost.every`, but a network that has never had a partner runs no timer. */
  every(...timer: Parameters<BaseHost['every']>): void {
    if (this.#deferred !== undefined) this.#deferred.push(timer)
    else if (!this.#host.stack.disposed) this.#host.every(...timer)
  }

  startTimers(): void {
    const timers = this.#deferred ?? []
    this.#deferred = undefined
    this.onFirstUse()
    for (const timer of timers) this.every(...timer)
  }

  /** Leaves out invitations that have expired. */
  hosted(): Hosted[] {
    return this.#table
      .of('*')
      .filter((one): one is Hosted => one.type === 'host' && isInForce(one, this.#host.date()))
      .map(one => withLatestKeys(one, this.sent.bind(this)))
  }

  hostedById(id: string): Hosted | undefined {
    return this.hosted().find(one => one.id === id)
  }

  owned(): Owned[] {
    return this.#table
      .of('*')
      .filter((one): one is Owned => one.type === 'owner')
      .map(one => withLatestKeys(one, this.sent.bind(this)))
  }

  /** Takes a name or an id. Fault input/invalid. */
  find<Found extends Hosted | Owned>(typed: string, among: readonly Found[]): Found {
    this.#table.requireIntact()
    const named = among.filter(({ id, name }) => typed !== '' && (id === typed || name === typed))
    const present = named.filter(({ isRemoved }) => !isRemoved)
    const found = present.length > 0 ? present : named.sort((a, b) => b.version - a.version).slice(0, 1)
    if (found.length === 1) return found[0]!
    const ids = found.map(
      ({ id, type }) => `${id} (${type === 'host' ? 'their copies here' : 'your copies there'})`,
    )
    throw new Fault(
      'input/invalid',
      found.length === 0
        ? 'there is no such partner'
        : `${typed} has several partnerships: ${ids.join(', ')}`,
      { hint: 'Use a name or an id from `inxt partner list`.' },
    )
  }

  keyOf({ id, seed }: Owned): PartnerKey {
    return new PartnerKey(seed, this.sent(id, 'first seed')?.content)
  }

  setKeys(one: Hosted | Owned, keys: Pick<Owned, 'seed'> | Pick<Hosted, 'ownerKey' | 'replacedKeys'>) {
    const row = { id: one.id, item: keysItem + one.type, content: JSON.stringify(keys) }
    return this.put({ ...one, ...keys }, { type: 'sent', ...row })
  }

  isIntact(): boolean {
    return this.#table.isIntact()
  }

  sent(id: string, item: string): Sent | undefined {
    return this.#table.get(labelOf({ type: 'sent', id }), item) as Of<'sent'> | undefined
  }

  list(id: string, name: ListName): string[] {
    return this.sent(id, name)?.content.split(' ').filter(Boolean) ?? []
  }

  async setList(id: string, name: ListName, words: readonly string[]): Promise<void> {
    if (`${words}` !== `${this.list(id, name)}`)
      await this.put({ type: 'sent', id, item: name, content: words.join(' ') })
  }

  /** Returns the bytes of a month by edge. */
  traffic(id: string, month: string): Map<string, number> {
    const rows = this.#table.of(labelOf({ type: 'traffic', id })) as Of<'traffic'>[]
    return new Map(rows.filter(row => row.month === month).map(({ item, bytes }) => [item, bytes]))
  }

  /** Resolves when the statements are on the disk, and the other edges were given them. Faults of the disk. */
  async put(...drafts: readonly Draft<Statement>[]): Promise<void> {
    const spreading = drafts.map(draft => {
      const known = this.#table.get(labelOf(draft), subjectOf(draft))
      const version = Math.max(Math.floor(this.#host.date()), (known?.version ?? 0) + 1, draft.version ?? 0)
      const one = { ...draft, version }
      this.#table.add(labelOf(one), one)
      return this.#table.spread(labelOf(one), one)
    })
    await Promise.all([this.#table.saved(), ...spreading])
  }

  #isNeeded(one: Statement): boolean {
    if (one.type === 'host') return isInForce(one, this.#host.clockHistory.dateForAge(invitationMs))
    if (one.type === 'owner' || one.item.startsWith(keysItem)) return true
    const parent = this.#table.get('*', `${one.type === 'sent' ? 'owner' : 'host'} ${one.id}`)
    return parent === undefined || !hasEnded(parent)
  }
}
