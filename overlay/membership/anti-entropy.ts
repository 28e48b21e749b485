// Anti-entropy: joins the group and periodically compares member tables with one random member (Demers 1987).
//
// Gossip reaches nearly every member; comparing tables finds what it missed. A new peer reads a whole table,
// and again after 1, 2, 4 … join intervals. Later it reads one random slice at a time. A part of the
// comparisons goes to dead members, because after a partition each side considers the other dead.

import { sample } from '../../base/random.ts'
import { type Address, sameAddress } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'
import type { FrameBuilder, MembershipEffect } from './frame-builder.ts'
import { type Message, membersPerFrameMax, type SyncedFrame, type SyncFrame } from './frame-format.ts'
import type { MemberState } from './member-state.ts'
import type { MembershipOptions, MembershipTuning } from './membership-options.ts'
import { MemberSync } from './read-member-table.ts'

export class AntiEntropy {
  readonly #state: MemberState
  readonly #frames: FrameBuilder
  readonly #options: MembershipOptions
  readonly #tuning: MembershipTuning
  readonly #requests = new MemberSync()
  #bootstraps: Address[] = []
  #syncAt: number
  /** The interval doubles from `joinRetryMs` to `syncIntervalMs`, because most members are learnt early. */
  #syncGapMs: number

  constructor(options: MembershipOptions, state: MemberState, frames: FrameBuilder, now: number) {
    this.#options = options
    this.#tuning = options.tuning
    this.#state = state
    this.#frames = frames
    this.#syncGapMs = options.tuning.joinRetryMs
    this.#syncAt = now + options.tuning.joinRetryMs
  }

  /** Skips the frequent first comparisons if the members are already known. */
  slowDown(now: number): void {
    this.#syncGapMs = this.#tuning.syncIntervalMs
    this.#syncAt = now + this.#syncGapMs * this.#options.random.next()
  }

  join(addresses: readonly Address[], now: number): MembershipEffect[] {
    this.#bootstraps = addresses
      .filter(address => !sameAddress(address, this.#state.self))
      .slice(0, this.#tuning.bootstrapsMax)
    if (this.#state.table.liveCount > 0) return []
    return this.#bootstraps.map(address => this.#request(address, '', this.#slicesMax(), now))
  }

  wakeAt(): number {
    return this.#syncAt
  }

  wake(now: number): MembershipEffect[] {
    const { syncIntervalMs, syncLostShare, joinRetryMs } = this.#tuning
    const { table } = this.#state
    // A long gap would keep a peer apart after its link is repaired, because the others rarely ask the dead.
    const hasLostAll = table.liveCount === 0 && this.#syncGapMs > joinRetryMs
    if (this.#syncAt > now && !hasLostAll) return []
    this.#requests.expire(now)
    const { random } = this.#options
    const live = table.live()
    const isNew = this.#syncGapMs < syncIntervalMs
    this.#syncGapMs = live.length === 0 ? joinRetryMs : Math.min(2 * this.#syncGapMs, syncIntervalMs)
    this.#syncAt = now + this.#syncGapMs * (0.75 + random.next() / 2)
    const known = (a: Address): boolean => live.some(member => sameAddress(member, a))
    const dead = table.lost().filter(member => member.status === 'dead')
    if (live.length === 0) {
      const others = dead.filter(member => !this.#bootstraps.some(address => sameAddress(member, address)))
      const asked = [...this.#bootstraps, ...sample(random, others, 1)]
      return asked.map(to => this.#request(to, '', this.#slicesMax(), now))
    }
    const lost = [...dead, ...this.#bootstraps.filter(address => !known(address))]
    const pool: readonly Address[] = lost.length > 0 && random.next() < syncLostShare ? lost : live
    const after = isNew ? '' : table.randomStart(membersPerFrameMax, random.next())
    const slices = isNew ? this.#slicesMax() : 1
    return sample(random, pool, 1).map(to => this.#request(to, after, slices, now))
  }

  /** Returns the requested slice. It has `spared` fewer members if another frame is sent with it. */
  answer(message: SyncFrame, from: Address, spared = 0): MembershipEffect {
    const { sequence, sender, after } = message
    const room = Math.max(0, message.room - spared)
    const first = this.#state.suspicionAbout(sender.id).slice(0, room)
    const { members, more } = this.#state.table.slice(after, room - first.length)
    return this.#frames.send(from, { kind: 'synced', sequence, more }, [...first, ...members])
  }

  /** Returns whether this frame answers a request of this peer. */
  expects({ kind, sequence }: Message, from: Address): boolean {
    return kind === 'synced' && this.#requests.isOpen(sequence, from)
  }

  /** Applies an answer and requests the next slice. */
  onAnswer(message: SyncedFrame, from: Address, now: number): MembershipEffect[] {
    const request = this.#requests.onAnswer(message.sequence, from)
    if (!request) return []
    this.#state.table.markVerified(message.sender.id)
    const last = message.updates.at(-1)?.id
    if (!message.more || last === undefined || request.slicesLeft <= 1) return []
    return [this.#request(from, last, request.slicesLeft - 1, now)]
  }

  #request(address: Address, after: PeerId | '', slicesLeft: number, now: number): MembershipEffect {
    const sequence = this.#frames.nextSequence()
    const endsAt = now + Math.max(this.#tuning.joinRetryMs, this.#tuning.probeIntervalMs)
    this.#requests.begin(sequence, { address, slicesLeft, endsAt })
    const { table } = this.#state
    const dead = table.lost().find(m => m.status === 'dead' && sameAddress(m, address))
    const first = dead ? [dead] : []
    const { members } = table.slice(after, membersPerFrameMax - first.length)
    const body = { kind: 'sync' as const, sequence, after, room: membersPerFrameMax }
    return this.#frames.send(address, body, [...first, ...members])
  }

  #slicesMax(): number {
    return Math.ceil(this.#tuning.membersMax / membersPerFrameMax)
  }
}
