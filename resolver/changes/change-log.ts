// The signed changes of one domain, and the zone that follows from them. A log is immutable.
//
// The zone depends only on which changes a log has, not on the order in which they arrived. So edges that exchange
// their changes agree, also after a partition, and an old change that is sent again has no effect.
//
// A record set has the value of its newest write. Writes that this one had not seen were concurrent, and their
// differences are applied on top. A log forgets changes that neither the zone nor the recent history needs.

import { hash } from 'node:crypto'
import type { SignedChange } from '../../base/api/domains.ts'
import { Fault } from '../../base/fault.ts'
import { matchesParts } from '../../base/text/wildcard.ts'
import type { Work } from '../../base/work-in-steps.ts'
import { type Name, parseName } from '../wire/name.ts'
import {
  type Change,
  certificateText,
  changeText,
  type Grant,
  idOf,
  type LogId,
  readChange,
  seenMax,
  settingNames,
  stampOf,
  type Write,
  type ZoneSettings,
} from './change.ts'
import { isSignedByKey } from './change-key.ts'
import { type RecordSet, requireWellFormed, setKey, withDifference } from './record-sets.ts'

/** A set whose records were all removed stays, without entries. */
export interface LoggedSet extends RecordSet {
  /** The next write names these stamps as seen. */
  readonly stamps: readonly string[]
}

/** Returns the account that signed a text (EIP-191), or undefined for an invalid signature. */
export type SignerOf = (text: string, signature: string) => string | undefined

/** Whether the signature of an account counts as that of the owner. */
export type IsOwner = (account: string) => boolean

/** The latest changes stay for `inxt dns history`, up to this number and size. */
const historyMax = 100
const historyBytesMax = 512 * 1024

/** Two valid changes of one name can make an invalid zone if one has such a type. */
const exclusiveTypes = ['CNAME', 'SITE']

/** Finding a signer takes a millisecond, and the makers of keys are needed for each TSIG. */
const accounts = new WeakMap<Change, string | undefined>()

interface LoggedWrite {
  readonly change: Change
  readonly write: Write
}

export class ChangeLog {
  readonly id: LogId
  readonly apex: Name
  /** The oldest change comes first. */
  readonly changes: readonly Change[]
  readonly sets: ReadonlyMap<string, LoggedSet>
  readonly settings: ZoneSettings
  /** These keys are not revoked. */
  readonly keys: readonly Grant[]
  /** It grows with every change, also with a concurrent one. The next change has a higher sequence. */
  readonly count: number
  readonly bytes: number
  /** Logs with the same changes have the same digest. */
  readonly digest: string
  readonly #rights: Rights
  readonly #ids: ReadonlySet<string>

  /** The signatures of `changes` must have been verified. */
  constructor(id: LogId, changes: readonly Change[] = []) {
    const sorted = [...new Map(changes.map(change => [change.id, change])).values()].sort(inOrder)
    const rights = new Rights(sorted)
    const valid = sorted.filter(change => rights.refusalOf(change) === undefined)
    const needed = new Set([...recentOf(valid), ...valid.filter(({ grant, revoke }) => grant ?? revoke)])
    const sets = new Map<string, LoggedSet>()
    for (const [key, writes] of writesBySet(valid)) sets.set(key, mergeWrites(writes, needed))
    const settings: Record<string, unknown> = {}
    for (const name of settingNames) {
      const last = valid.findLast(change => change[name] !== undefined)
      if (last === undefined) continue
      needed.add(last)
      settings[name] = last[name]
    }
    const complete = valid.findLast(({ isComplete }) => isComplete)
    this.id = id
    this.apex = parseName(id.domain)
    this.changes = valid.filter(change => needed.has(change) || change === complete)
    this.sets = sets
    this.settings = settings
    this.keys = rights.keys()
    this.count = this.changes.reduce((count, { sequence }) => Math.max(count + 1, sequence), 0)
    this.bytes = this.changes.reduce((sum, { signed }) => sum + signed.body.length, 0)
    this.digest = hash('sha256', this.ids().join())
    this.#rights = rights
    this.#ids = new Set(this.ids())
  }

  /** Whether the edges build the zone from the record sets. */
  get hasZone(): boolean {
    return this.entriesOf('@', 'SOA').length > 0 && !this.settings.published
  }

  entriesOf(name: string, type: string): RecordSet['entries'] {
    return this.sets.get(setKey({ name, type }))?.entries ?? []
  }

  /** Returns the sets that have records. */
  recordSets(): RecordSet[] {
    const filled = [...this.sets.values()].filter(({ entries }) => entries.length > 0)
    return filled.map(({ name, type, entries }) => ({ name, type, entries }))
  }

  ids(): string[] {
    return this.changes.map(({ id }) => id)
  }

  has(id: string): boolean {
    return this.#ids.has(id)
  }

  /** Returns the changes that somebody with the changes `known` lacks. */
  beyond(known: Iterable<string>): SignedChange[] {
    const ids = new Set(known)
    return this.changes.filter(({ id }) => !ids.has(id)).map(({ signed }) => signed)
  }

  /** Whether the owner trusts the edge at this IPv4 address with the secrets of the zone. */
  admits(address: string): boolean {
    const { edges = [] } = this.settings
    return edges === 'all' || edges.includes(address)
  }

  /** Says why the author of a change may not make it, or returns undefined. */
  refusalOf(change: Pick<Change, 'by' | 'id' | 'writes'> & Partial<Change>): string | undefined {
    return this.#rights.refusalOf(change)
  }

  /** Returns the account that signed a change of the owner, or the certificate of a key. */
  accountOf(change: Change, signerOf: SignerOf): string | undefined {
    const { by, id, signed, certificate } = change
    if (accounts.has(change)) return accounts.get(change)
    const account =
      by === 'owner'
        ? signerOf(changeText(this.id, id), signed.signature)
        : certificate && signerOf(certificateText(this.id.network, by), certificate)
    accounts.set(change, account)
    return account
  }

  /** Returns the account that made a key, and after it those that adopted the key. */
  makersOf(keyId: string, signerOf: SignerOf): string[] {
    return this.changes.flatMap(one => (one.grant?.id === keyId ? (this.accountOf(one, signerOf) ?? []) : []))
  }

  /** Returns what `change` touches, and what has changed since its author read the log. */
  conflictOf(change: Change): string | undefined {
    const isStale = (write: Write): boolean =>
      this.sets.get(setKey(write))?.stamps.some(stamp => !hasSeen(write, stamp)) ?? false
    const later = this.changes.filter(({ sequence }) => sequence >= change.sequence)
    // A complete change ends all writes with a lower sequence, also those that arrive after it.
    if (later.some(one => one.isComplete || change.isComplete)) return 'the zone'
    const stale = change.writes.find(isStale)
    if (stale !== undefined) return setKey(stale)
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
    const fresh = signed.filter(({ body }) => !this.has(idOf(body))).map(readChange)
    const added: Change[] = []
    let rights: Rights | undefined
    // The owner's changes come first, because they decide which keys count.
    for (const change of fresh.sort((a, b) => Number(b.by === 'owner') - Number(a.by === 'owner'))) {
      if (change.by !== 'owner') rights ??= new Rights([...this.changes, ...added])
      if (rights?.refusalOf(change) !== undefined) continue
      this.#requireValid(change, signerOf, date, isOwner)
      added.push(change)
      yield
    }
    const next = added.length === 0 ? this : new ChangeLog(this.id, [...this.changes, ...added])
    return next.digest === this.digest ? this : next
  }

  #requireValid(change: Change, signerOf: SignerOf, date: number, isOwner: IsOwner): void {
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
      throw new Fault('access/denied', `this change is signed by nobody who may change ${this.id.domain}`)
    // The limit grows with time, so that no key can take the last sequence and block the others.
    if (sequence > date) throw new Fault('bytes/malformed', `the sequence ${sequence} is too high`)
    if (new Set(writes.map(setKey)).size < writes.length)
      throw new Fault('bytes/malformed', 'the change writes a record set twice')
    for (const { name, type, before = [], after } of writes)
      requireWellFormed({ name, type, entries: [...before, ...after] }, this.apex)
  }
}

const certified = { name: 'of a program', names: ['*'], types: ['*'] }

/** The keys of a log, and what each may change. */
class Rights {
  readonly #grants = new Map<string, Grant>()
  readonly #kept = new Map<string, ReadonlySet<string>>()

  constructor(changes: readonly Change[]) {
    for (const { by, grant, revoke } of changes) {
      if (by !== 'owner') continue
      if (grant !== undefined && !this.#grants.has(grant.id)) this.#grants.set(grant.id, grant)
      if (revoke !== undefined)
        this.#kept.set(revoke.id, new Set(revoke.kept).union(this.#kept.get(revoke.id) ?? new Set()))
    }
  }

  keys(): Grant[] {
    return [...this.#grants.values()].filter(({ id }) => !this.#kept.has(id))
  }

  refusalOf(change: Parameters<ChangeLog['refusalOf']>[0]): string | undefined {
    if (change.by === 'owner') return undefined
    const grant = change.certificate === undefined ? this.#grants.get(change.by) : certified
    if (grant === undefined) return 'the key is not a key of this domain'
    const { name, names, types } = grant
    if (this.#kept.get(change.by)?.has(change.id) === false) return `the key ${name} is revoked`
    const isSetting = settingNames.some(setting => change[setting] !== undefined)
    if (isSetting || change.grant || change.revoke || change.isComplete)
      return `the key ${name} may change records only`
    const isIn = (patterns: readonly string[], text: string): boolean =>
      patterns.some(pattern => matchesParts(pattern.split('*'), text))
    const outside = change.writes.find(write => !isIn(names, write.name) || !isIn(types, write.type))
    return outside && `the key ${name} may not change ${setKey(outside)}`
  }
}

function inOrder(a: Change, b: Change): number {
  return a.sequence - b.sequence || (a.id < b.id ? -1 : 1)
}

function recentOf(changes: readonly Change[]): Change[] {
  let bytes = 0
  const latest = changes.slice(-historyMax).reverse()
  return latest.filter(({ signed }) => (bytes += signed.body.length) <= historyBytesMax)
}

function writesBySet(changes: readonly Change[]): Map<string, LoggedWrite[]> {
  const from = changes.findLast(({ isComplete }) => isComplete)?.sequence ?? 0
  const writes = changes
    .filter(({ sequence }) => sequence >= from)
    .flatMap(change => change.writes.map(write => ({ change, write })))
  return Map.groupBy(writes, ({ write }) => setKey(write))
}

const sequenceOf = (stamp: string): number => Number.parseInt(stamp, 10)

/** A full list of stamps stands for all earlier writes too. */
function hasSeen({ seen }: Write, stamp: string): boolean {
  return seen.includes(stamp) || (seen.length === seenMax && sequenceOf(stamp) <= sequenceOf(seen[0]!))
}

export function latestStamps(stamps: readonly string[]): string[] {
  return [...new Set(stamps)]
    .sort((a, b) => sequenceOf(a) - sequenceOf(b) || (a < b ? -1 : 1))
    .slice(-seenMax)
}

/** Adds the changes to `needed` that a later merge may have to apply. */
function mergeWrites(writes: readonly LoggedWrite[], needed: Set<Change>): LoggedSet {
  const newest = writes.at(-1)!.write
  const concurrent = writes.slice(0, -1).filter(({ change }) => !hasSeen(newest, stampOf(change)))
  let entries = newest.after
  for (const { write } of concurrent) {
    const { after, before = after, isWhole } = write
    if (write.before !== undefined) entries = isWhole ? after : withDifference(entries, { before, after })
  }
  const since = Math.max(
    writes.length - seenMax,
    writes.findLastIndex(({ write }) => write.isWhole),
    0,
  )
  for (const { change } of [...concurrent, ...writes.slice(since)]) needed.add(change)
  const stamps = latestStamps([...newest.seen, ...writes.map(({ change }) => stampOf(change))])
  return { name: newest.name, type: newest.type, entries, stamps }
}
