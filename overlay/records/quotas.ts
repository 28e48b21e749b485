// Quotas: which records are evicted from a full partition store.
//
// As in fair queueing, unused room is free for everyone, and users above their share are evicted when the room
// is needed. Unproved records are evicted first: in the key space that exceeds its share most, from the owner
// with the most bytes, the record renewed longest ago. A flood therefore displaces itself, however many keys it
// uses, and a flood from many identities displaces nothing that is proved. Proved names are only evicted for
// other proved names, and never take more than their share; otherwise a million names would leave no room for
// provider records.
//
// Owners are kept in classes of doubling size, so the largest owner is found in the highest class: correct
// within a factor of two, without a heap that must be maintained at each put.

import { type SpaceName, spaces } from './key-spaces.ts'

/** The accounted fields of a record. The entry itself is used, so that an evicted entry can be returned. */
export type Charged = {
  readonly space: SpaceName
  readonly owner: string
  /** 0 means that only the publisher vouches for the record. */
  readonly proofHeight: number
  readonly bytes: number
}

/**
 * Entries are linked in a list per owner, which takes a fifth of the memory of a Set if owners have one entry
 * each.
 */
export type Linked<Entry> = { older: Entry | undefined; newer: Entry | undefined }

/** The records of one owner in one key space, from the one renewed longest ago to the newest. */
type OwnerRecords<Entry> = { bytes: number; oldest: Entry | undefined; newest: Entry | undefined }
type Pool<Entry> = {
  readonly owners: Map<string, OwnerRecords<Entry>>
  readonly classes: Set<OwnerRecords<Entry>>[]
}
type Account<Entry> = { bytes: number; readonly unproved: Pool<Entry>; readonly proved: Pool<Entry> }

const spaceNames = Object.keys(spaces) as SpaceName[]

export class Quotas<Entry extends Charged & Linked<Entry>> {
  readonly #bytesMax: number
  readonly #accounts = new Map<SpaceName, Account<Entry>>()
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
    for (const name of spaceNames) this.#accounts.set(name, { bytes: 0, unproved: pool(), proved: pool() })
  }

  get bytes(): number {
    return this.#bytes
  }

  bytesOf(space: SpaceName): number {
    return this.#accounts.get(space)!.bytes
  }

  add(entry: Entry): void {
    const account = this.#accounts.get(entry.space)!
    const { owners, classes } = poolOf(account, entry)
    const ownerRecords = owners.getOrInsert(entry.owner, { bytes: 0, oldest: undefined, newest: undefined })
    append(ownerRecords, entry)
    grow(classes, ownerRecords, entry.bytes)
    account.bytes += entry.bytes
    this.#bytes += entry.bytes
  }

  remove(entry: Entry): void {
    const account = this.#accounts.get(entry.space)!
    const { owners, classes } = poolOf(account, entry)
    const ownerRecords = owners.get(entry.owner)!
    unlink(ownerRecords, entry)
    if (ownerRecords.oldest === undefined) owners.delete(entry.owner)
    grow(classes, ownerRecords, -entry.bytes)
    account.bytes -= entry.bytes
    this.#bytes -= entry.bytes
  }

  /**
   * Removes the entries that must be evicted for the new one from the accounts. Returns undefined without
   * changes if the new entry itself would be evicted.
   */
  makeRoom(newcomer: Charged): Entry[] | undefined {
    const gone: Entry[] = []
    const shareMax = this.#bytesMax * spaces[newcomer.space].share
    for (;;) {
      const isOverShare = this.bytesOf(newcomer.space) + newcomer.bytes > shareMax
      const isCapped = spaces[newcomer.space].isProved && isOverShare
      if (!isCapped && this.#bytes + newcomer.bytes <= this.#bytesMax) return gone
      const victim = isCapped ? this.#largest(newcomer.space, true, newcomer) : this.#victim(newcomer)
      if (victim === undefined) break
      this.remove(victim)
      gone.push(victim)
    }
    for (const entry of gone) this.add(entry)
    return undefined
  }

  #victim(newcomer: Charged): Entry | undefined {
    const unproved = this.#mostOver(newcomer, false)
    if (unproved !== undefined) return this.#largest(unproved, false, newcomer)
    const proved = newcomer.proofHeight > 0 ? this.#mostOver(newcomer, true) : undefined
    return proved === undefined ? undefined : this.#largest(proved, true, newcomer)
  }

  /** Returns the key space that exceeds its share most, the new entry included, among those with something to evict. */
  #mostOver(newcomer: Charged, isProved: boolean): SpaceName | undefined {
    let most = 0
    let found: SpaceName | undefined
    for (const [name, account] of this.#accounts) {
      const { owners } = isProved ? account.proved : account.unproved
      const isOurs = name === newcomer.space
      if (spaces[name].isProved || (owners.size === 0 && !(isOurs && newcomer.proofHeight > 0 === isProved)))
        continue
      const over = (account.bytes + (isOurs ? newcomer.bytes : 0)) / spaces[name].share
      if (over > most) {
        most = over
        found = name
      }
    }
    return found
  }

  /**
   * Returns the oldest entry of the largest owner, or undefined if the owner of the new entry would be at least as
   * large.
   */
  #largest(space: SpaceName, isProved: boolean, newcomer: Charged): Entry | undefined {
    const account = this.#accounts.get(space)!
    const { owners, classes } = isProved ? account.proved : account.unproved
    const top = classes.findLastIndex(group => group !== undefined && group.size > 0)
    if (top < 0) return undefined
    const isOneOfThem = newcomer.space === space && newcomer.proofHeight > 0 === isProved
    const own = owners.get(newcomer.owner)?.bytes ?? 0
    if (isOneOfThem && classOf(own + newcomer.bytes) >= top) return undefined
    return classes[top]!.values().next().value!.oldest
  }
}

function pool<Entry>(): Pool<Entry> {
  return { owners: new Map(), classes: [] }
}

function poolOf<Entry>(account: Account<Entry>, { proofHeight }: Charged): Pool<Entry> {
  return proofHeight > 0 ? account.proved : account.unproved
}

function append<Entry extends Linked<Entry>>(ownerRecords: OwnerRecords<Entry>, entry: Entry): void {
  entry.older = ownerRecords.newest
  entry.newer = undefined
  if (ownerRecords.newest) ownerRecords.newest.newer = entry
  else ownerRecords.oldest = entry
  ownerRecords.newest = entry
}

function unlink<Entry extends Linked<Entry>>(
  ownerRecords: OwnerRecords<Entry>,
  { older, newer }: Entry,
): void {
  if (older) older.newer = newer
  else ownerRecords.oldest = newer
  if (newer) newer.older = older
  else ownerRecords.newest = older
}

/** ⌊log2⌋. */
function classOf(bytes: number): number {
  return 31 - Math.clz32(bytes)
}

function grow<Entry>(
  classes: Set<OwnerRecords<Entry>>[],
  ownerRecords: OwnerRecords<Entry>,
  bytes: number,
): void {
  if (ownerRecords.bytes > 0) classes[classOf(ownerRecords.bytes)]!.delete(ownerRecords)
  ownerRecords.bytes += bytes
  if (ownerRecords.bytes > 0) (classes[classOf(ownerRecords.bytes)] ??= new Set()).add(ownerRecords)
}
