// The member table: every known member, including dead ones.
//
// Dead members are kept for a while for two reasons: an old update must not revive them, and after a partition
// they are the only known addresses of the other side. The table is bounded. When it is full, the member that
// has been dead longest is removed; if no member is dead, new members are rejected.

import { firstIndex } from '../../base/binary-search.ts'
import { type Address, sameAddress } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'
import type { Verify } from '../signature.ts'
import { hasValidSignature, isLive, type Member, overrides } from './member.ts'

/** `forged`: invalid signature. `full`: no room for another member. `known`: nothing new. */
export type ApplyResult = { before: Member | undefined; member: Member } | 'known' | 'forged' | 'full'

export class MemberTable {
  readonly #members = new Map<PeerId, Member>()
  /** Dead and departed members, oldest first. */
  readonly #lostAt = new Map<PeerId, number>()
  /** Members that answered a request at their current address, which is therefore not spoofed. */
  readonly #verified = new Map<PeerId, string>()
  /** Several verified members can run behind one address, so they are counted. */
  readonly #verifiedAddresses = new Map<string, number>()
  readonly #membersMax: number
  readonly #verify: Verify
  readonly #onForgotten: (id: PeerId) => void
  #sorted: PeerId[] | undefined
  #live: Member[] | undefined

  constructor(membersMax: number, verify: Verify, onForgotten: (id: PeerId) => void = () => {}) {
    this.#membersMax = membersMax
    this.#onForgotten = onForgotten
    this.#verify = verify
  }

  get(id: PeerId): Member | undefined {
    return this.#members.get(id)
  }

  isLive(id: PeerId): boolean {
    const member = this.#members.get(id)
    return member !== undefined && isLive(member)
  }

  isVerified(id: PeerId): boolean {
    return this.#verified.has(id)
  }

  isVerifiedAddress(address: Address): boolean {
    return this.#verifiedAddresses.has(addressKey(address))
  }

  markVerified(id: PeerId): void {
    const member = this.#members.get(id)
    if (member === undefined || this.#verified.has(id)) return
    const key = addressKey(member)
    this.#verified.set(id, key)
    this.#verifiedAddresses.set(key, (this.#verifiedAddresses.get(key) ?? 0) + 1)
  }

  all(): Member[] {
    return [...this.#members.values()]
  }

  /** Returns the dead and departed members. */
  lost(): Member[] {
    return [...this.#lostAt.keys()].map(id => this.#members.get(id)!)
  }

  /** Returns the alive and suspected members. The array stays the same until something changes. */
  live(): readonly Member[] {
    return (this.#live ??= this.all().filter(isLive))
  }

  get liveCount(): number {
    return this.#members.size - this.#lostAt.size
  }

  /** Applies an update if it overrides the known state, is signed by its subject, and there is room. */
  apply(claim: Member, now: number): ApplyResult {
    const before = this.#members.get(claim.id)
    if (before === undefined) return isLive(claim) ? this.#admit(claim) : 'known'
    if (!overrides(claim, before)) return 'known'
    // Within one incarnation the signature was checked before; only leaving has its own signature.
    const sameSeal = claim.incarnation === before.incarnation && claim.status !== 'left'
    if (!sameSeal && !hasValidSignature(claim, this.#verify)) return 'forged'
    const member = sameSeal ? { ...before, status: claim.status } : memberOf(claim)
    if (!sameAddress(member, before)) this.#unverify(claim.id)
    this.#members.set(claim.id, member)
    this.#lostAt.delete(claim.id)
    if (!isLive(member)) this.#lostAt.set(claim.id, now)
    this.#live = undefined
    return { before, member }
  }

  /**
   * Adds a live member whose signature was checked before. Returns false if it is known or there is no room.
   */
  restore(member: Member): boolean {
    if (!isLive(member) || this.#members.has(member.id) || this.#members.size >= this.#membersMax)
      return false
    this.#insert(member)
    return true
  }

  /** Returns the members after `after` in the order of ids, and whether more follow. */
  slice(after: PeerId | '', countMax: number): { members: Member[]; more: boolean } {
    this.#sorted ??= [...this.#members.keys()].sort()
    const sorted = this.#sorted
    const start = firstIndex(sorted.length, i => sorted[i]! > after)
    const ids = this.#sorted.slice(start, start + countMax)
    const members = ids.map(id => this.#members.get(id)!)
    return { members, more: start + countMax < this.#sorted.length }
  }

  /**
   * Returns the start of a random slice of `count` members. Each member is in it with a probability of at least count /
   * (size + count - 1). `chance` is in [0, 1).
   */
  randomStart(count: number, chance: number): PeerId | '' {
    this.#sorted ??= [...this.#members.keys()].sort()
    const index = Math.floor(chance * (this.#sorted.length + count - 1)) - (count - 1)
    return this.#sorted[index - 1] ?? ''
  }

  /** Removes members that were lost before `beforeAt`. */
  forget(beforeAt: number): void {
    for (const [id, lostAt] of this.#lostAt) {
      if (lostAt >= beforeAt) break
      this.#drop(id)
    }
  }

  get size(): number {
    return this.#members.size
  }

  #admit(claim: Member): ApplyResult {
    if (!hasValidSignature(claim, this.#verify)) return 'forged'
    if (this.#members.size >= this.#membersMax) {
      const [longestLost] = this.#lostAt.keys()
      if (longestLost === undefined) return 'full'
      this.#drop(longestLost)
    }
    const member = memberOf(claim)
    this.#insert(member)
    return { before: undefined, member }
  }

  #unverify(id: PeerId): void {
    const key = this.#verified.get(id)
    if (key === undefined) return
    this.#verified.delete(id)
    const count = this.#verifiedAddresses.get(key)! - 1
    if (count > 0) this.#verifiedAddresses.set(key, count)
    else this.#verifiedAddresses.delete(key)
  }

  #insert(member: Member): void {
    this.#members.set(member.id, member)
    this.#sorted = undefined
    this.#live = undefined
  }

  #drop(id: PeerId): void {
    this.#members.delete(id)
    this.#lostAt.delete(id)
    this.#unverify(id)
    this.#sorted = undefined
    this.#live = undefined
    this.#onForgotten(id)
  }
}

function addressKey({ host, port }: Address): string {
  return `${host}:${port}`
}

/** Drops fields that belong to the update only, such as its accusers. */
function memberOf({ id, host, port, incarnation, status, signature }: Member): Member {
  return { id, host, port, incarnation, status, signature }
}
