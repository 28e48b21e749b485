// The signed changes of one domain, and the zone that follows from them. A log is immutable.
//
// The zone depends only on which changes a log has, not on the order in which they arrived. So edges that exchange
// their changes agree, also after a partition, and an old change that is sent again has no effect.

import { createHash } from 'node:crypto'
import { isListed, type ListableEdge } from '../../base/edge-list.ts'
import { Fault } from '../../base/fault.ts'
import { runToEnd, type Work } from '../../base/work-in-steps.ts'
import { type Name, parseName } from '../wire/name.ts'
import {
  admittedList,
  type Change,
  certificateText,
  changeText,
  commonSeries,
  type Grant,
  idOfSigned,
  inOrder,
  type LogId,
  readChangeInSteps,
  seenMax,
  seriesOf,
  settingNames,
  type Write,
  type ZoneSettings,
} from './change.ts'
import { isSignedByKey } from './change-key.ts'
import { type Authored, isAboutKeys, KeyRights } from './key-rights.ts'
import { emptyState, isEnded, type LogState, startOf, stateWith } from './log-state.ts'
import { hasSeen, type LoggedSet, stampsOf } from './merge-writes.ts'
import type { NameIndex } from './name-index.ts'
import { pageBytes } from './read-pages.ts'
import { type RecordSet, requireWellFormed, setKey } from './record-sets.ts'
import type { Referrers } from './referrers.ts'
import type { SignedChange } from './signed-change.ts'

/** Returns the account that signed a text (EIP-191), or undefined for an invalid signature. */
export type SignerOf = (text: string, signature: string) => string | undefined

/** Whether the signature of an account counts as that of the owner. */
export type IsOwner = (account: string) => boolean

/** Two valid changes of one name can make an invalid zone if one has such a type. */
const exclusiveTypes = ['CNAME', 'SITE']

/** Records that replace others may be this much longer. */
const replacementBytes = 1024

/** Finding a signer takes a millisecond, and the makers of keys are needed for each TSIG. */
const accounts = new WeakMap<Change, string | undefined>()

/** The part of a log that answers are made from. */
export type LogContent = Pick<ChangeLog, 'apex' | 'names' | 'settings' | 'count' | 'entriesOf'>

export class ChangeLog {
  readonly id: LogId
  readonly apex: Name
  /** Oldest first. */
  readonly changes: readonly Change[]
  readonly names: NameIndex
  readonly settings: ZoneSettings
  /** Keys that are not revoked. */
  readonly keys: readonly Grant[]
  /** Grows with every change, including concurrent ones. The next change has a higher sequence number. */
  readonly count: number
  readonly bytes: number
  readonly #state: LogState
  #digest: string | undefined

  /** Without `state`, the log is empty. */
  constructor(id: LogId, state?: LogState, count?: number) {
    this.id = id
    this.apex = parseName(id.domain)
    this.#state = state ?? emptyState(this.apex)
    const { changes, names, settings, rights, bytes } = this.#state
    this.changes = changes
    this.names = names
    this.settings = settings
    this.keys = rights.keys()
    this.count = count ?? changes.reduce((sum, { sequence }) => Math.max(sum + 1, sequence), 0)
    this.bytes = bytes
  }

  /** Gives an excerpt the count of its whole log. */
  withCount(count: number): ChangeLog {
    return new ChangeLog(this.id, this.#state, count)
  }

  get referrers(): Referrers {
    return this.#state.referrers
  }

  /** The size of the record sets as JSON, without their history. */
  get zoneBytes(): number {
    return this.#state.zoneBytes
  }

  /** The changes that gave the settings their values. */
  get setters(): Change[] {
    return Object.values(this.#state.setters)
  }

  /** The changes that grant or revoke a key. */
  get keyChanges(): readonly Change[] {
    return this.#state.rights.changes
  }

  /** Logs with the same changes have the same digest. */
  get digest(): string {
    return runToEnd(this.digestInSteps())
  }

  *digestInSteps(): Work<string> {
    if (this.#digest !== undefined) return this.#digest
    const digest = createHash('sha256')
    for (const [i, { id }] of this.changes.entries()) {
      digest.update(i === 0 ? id : `,${id}`)
      yield
    }
    return (this.#digest = digest.digest('hex'))
  }

  /** Whether the edges build the zone from the record sets. */
  get hasZone(): boolean {
    return this.entriesOf('@', 'SOA').length > 0 && !this.settings.published
  }

  entriesOf(name: string, type: string): RecordSet['entries'] {
    return this.#state.sets.get(setKey({ name, type }))?.entries ?? []
  }

  /** First sequence number that is kept for the history. */
  get historyFrom(): number {
    return this.#state.recent.at(-1)?.sequence ?? this.count + 1
  }

  loggedSet(set: Pick<RecordSet, 'name' | 'type'>): LoggedSet | undefined {
    return this.#state.sets.get(setKey(set))
  }

  /** Includes the sets whose records were all removed. */
  loggedSetsAt(name: string): LoggedSet[] {
    return [...this.#state.sets.values(setKey({ name, type: '' }))]
  }

  lastCompactionOf(series: string): Change | undefined {
    return this.#state.compactions.get(series)
  }

  /** Returns the stamps that the next write to a set lists as seen. */
  stampsOf(set: Pick<RecordSet, 'name' | 'type'>): string[] {
    const found = this.loggedSet(set)
    return found === undefined ? [] : stampsOf(found)
  }

  /** Returns the other series whose writes to a set would still count if an edge brought them back. */
  overOf(set: Pick<RecordSet, 'name' | 'type'>, own: string): NonNullable<Write['over']> {
    const last = new Map<string, number>()
    for (const { change, write } of this.loggedSet(set)?.writes ?? []) {
      for (const [series, sequence] of [[seriesOf(change), change.sequence] as const, ...(write.over ?? [])])
        if (series !== own && sequence >= startOf(this.#state, series))
          last.set(series, Math.max(sequence, last.get(series) ?? 0))
    }
    return last.size <= seenMax ? [...last] : [[commonSeries, this.count]]
  }

  /** Returns the sets that have records, in the order of their first writes. */
  recordSets(): RecordSet[] {
    return this.changes.flatMap(({ writes }) =>
      writes.flatMap(write => {
        const set = this.#state.sets.get(setKey(write))
        const isFirst = set?.writes[0]?.write === write && set.entries.length > 0
        return isFirst ? { name: set.name, type: set.type, entries: set.entries } : []
      }),
    )
  }

  ids(): string[] {
    return this.changes.map(({ id }) => id)
  }

  has(id: string): boolean {
    return this.#state.needs.get(id) !== undefined
  }

  /** Returns the changes that somebody with the changes `known` lacks. */
  beyond(known: Iterable<string>): SignedChange[] {
    const ids = new Set(known)
    return this.changes.filter(({ id }) => !ids.has(id)).map(({ signed }) => signed)
  }

  /** Returns a part of `beyond` that begins with the sequence `from`, and the sequence that begins the next part. */
  page(known: Iterable<string>, from: number, size = pageBytes): { changes: SignedChange[]; next?: number } {
    const ids = new Set(known)
    const changes: SignedChange[] = []
    let bytes = 0
    let last = 0
    for (const { id, sequence, signed } of this.changes) {
      if (sequence < from || ids.has(id)) continue
      if (bytes >= size && sequence > last) return { changes, next: sequence }
      changes.push(signed)
      bytes += signed.body.length
      last = sequence
    }
    return { changes }
  }

  /** Compares this log with another version of it. */
  since({ changes: old }: ChangeLog): { added: Change[]; forgotten: Change[] } {
    const added: Change[] = []
    const forgotten: Change[] = []
    let at = 0
    for (const change of this.changes) {
      while (at < old.length && old[at] !== change && inOrder(old[at]!, change) < 0)
        forgotten.push(old[at++]!)
      if (old[at] === change || old[at]?.id === change.id) at++
      else added.push(change)
    }
    return { added, forgotten: forgotten.concat(old.slice(at)) }
  }

  /** Whether the zone has grown. The log also grows by a change that only removes or replaces records. */
  hasMoreRecordsThan({ names, zoneBytes }: ChangeLog): boolean {
    return this.names.recordCount > names.recordCount || this.zoneBytes > zoneBytes + replacementBytes
  }

  /** Whether the owner trusts an edge with the secrets of the zone. */
  admits(edge: ListableEdge): boolean {
    return this.settings.edges === 'all' || isListed(admittedList(this.settings) ?? [], edge)
  }

  /** Says why the author of a change may not make it, or returns undefined. */
  refusalOf(change: Authored): string | undefined {
    return this.#state.rights.refusalOf(change)
  }

  /** Returns the account that signed a change of the owner, or the certificate of a key. */
  accountOf(change: Change, signerOf: SignerOf): string | undefined {
    return accountOfChange(this.id, change, signerOf)
  }

  /** Returns the account that made a key, and after it those that adopted the key. */
  makersOf(keyId: string, signerOf: SignerOf): string[] {
    return this.#state.rights.changes.flatMap(one =>
      one.grant?.id === keyId ? (this.accountOf(one, signerOf) ?? []) : [],
    )
  }

  /** Returns what `change` touches, and what has changed since its author read the log. */
  *conflictOf(change: Change): Work<string | undefined> {
    const isStale = (write: Write): boolean => this.stampsOf(write).some(stamp => !hasSeen(write, stamp))
    const later = this.changes.slice(
      this.changes.findLastIndex(({ sequence }) => sequence < change.sequence) + 1,
    )
    // A complete change ends all writes with a lower sequence, also those that arrive after it.
    if (later.some(one => one.isComplete || change.isComplete)) return 'the zone'
    if (isEnded(this.#state, change)) return 'the zone'
    // A restatement changes no set, whatever came in between.
    if (change.compaction !== undefined) return undefined
    for (const write of change.writes) {
      if (isStale(write)) return setKey(write)
      yield
    }
    const written = Map.groupBy(
      later.flatMap(({ writes }) => writes),
      ({ name }) => name,
    )
    const rival = change.writes.find(own =>
      written.get(own.name)?.some(other => [own, other].some(({ type }) => exclusiveTypes.includes(type))),
    )
    if (rival !== undefined) return rival.name
    if (change.grant && later.some(({ grant }) => grant?.name === change.grant!.name))
      return `the key ${change.grant.name}`
    return settingNames.find(name => change[name] !== undefined && later.some(one => one[name] !== undefined))
  }

  /**
   * Returns the log with further changes. Those of an unknown or revoked key are left out, because their sender may be
   * behind. Faults: access/denied for a wrong signature, bytes/*.
   */
  *add(
    signed: readonly SignedChange[],
    signerOf: SignerOf,
    date: number,
    isOwner: IsOwner = account => account === this.id.owner,
  ): Work<ChangeLog> {
    const fresh: Change[] = []
    for (const one of signed) {
      if (!this.has(idOfSigned(one))) fresh.push(yield* readChangeInSteps(one))
      yield
    }
    return yield* this.addRead(fresh, signerOf, date, isOwner)
  }

  /** Works like `add` for changes whose format has been checked. */
  *addRead(fresh: readonly Change[], signerOf: SignerOf, date: number, isOwner: IsOwner): Work<ChangeLog> {
    // The owner's changes come first, because they decide which keys count.
    const added = fresh.filter(({ by }) => by === 'owner')
    for (const change of added) yield* this.#requireValid(change, signerOf, date, isOwner)
    const known = this.#state.rights
    const rights = added.some(isAboutKeys) ? new KeyRights([...known.changes, ...added]) : known
    for (const change of fresh) {
      if (change.by === 'owner' || isEnded(this.#state, change) || rights.refusalOf(change) !== undefined)
        continue
      yield* this.#requireValid(change, signerOf, date, isOwner)
      added.push(change)
    }
    return yield* this.withVerified(added)
  }

  /** Works like `add` for changes whose signatures and records have been checked. */
  *withVerified(changes: readonly Change[]): Work<ChangeLog> {
    const fresh = new Map<string, Change>()
    for (const change of changes) {
      if (!this.has(change.id)) fresh.set(change.id, change)
      yield
    }
    if (fresh.size === 0) return this
    const state = yield* stateWith(this.#state, [...fresh.values()].sort(inOrder), this.apex)
    return state === this.#state ? this : new ChangeLog(this.id, state)
  }

  *#requireValid(change: Change, signerOf: SignerOf, date: number, isOwner: IsOwner): Work<void> {
    const { id, by, signed, sequence, writes, certificate } = change
    const isByOwner = (): boolean => {
      const account = this.accountOf(change, signerOf)
      return account !== undefined && isOwner(account)
    }
    const isSigned =
      by === 'owner'
        ? isByOwner()
        : isSignedByKey(by, changeText(this.id, id), signed.signature) &&
          (certificate === undefined || isByOwner())
    if (!isSigned)
      throw new Fault('access/denied', `this change is not signed by anyone who may change ${this.id.domain}`)
    // The limit grows with time, so that no key can take the last sequence and block the others.
    if (sequence > date) throw new Fault('bytes/malformed', `the sequence ${sequence} is too high`)
    const written = new Set<string>()
    yield
    for (const { name, type, before = [], after } of writes) {
      if (written.size === written.add(setKey({ name, type })).size)
        throw new Fault('bytes/malformed', 'the change writes a record set twice')
      requireWellFormed({ name, type, entries: [...before, ...after] }, this.apex)
      yield
    }
  }
}

/** As `ChangeLog.accountOf`, also for a log that does not exist yet. */
export function accountOfChange(log: LogId, change: Change, signerOf: SignerOf): string | undefined {
  const { by, id, signed, certificate } = change
  if (accounts.has(change)) return accounts.get(change)
  const account =
    by === 'owner'
      ? signerOf(changeText(log, id), signed.signature)
      : certificate && signerOf(certificateText(log.network, by), certificate)
  accounts.set(change, account)
  return account
}
