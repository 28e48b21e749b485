// Edges take turns at reading a public chain, so that ten of them need no more requests than one.
//
// An edge tells its neighbours when it takes a turn, which postpones theirs, and when it has found a change, which they
// then read from their own endpoints. A report is never believed: it only decides when an edge reads. An edge that
// hears nothing takes every turn itself, so dead edges need no special case.
// An edge whose endpoints fail or have an old block gives its turn back.

import type { Random } from '../../base/random.ts'
import type { Pace } from './chain-pace.ts'

/** The newest change of the contracts that an edge knows. */
export interface ChainMark {
  /** Block that changed a name, an edge or a claim. */
  readonly block: number
  /** Change counter of the text records contract. */
  readonly records: number
}

export interface TurnReport extends ChainMark {
  /** The sender begins to read the chain now. */
  readonly isTurn: boolean
  /** The sender's turn cannot find a change. It counts only for edges whose endpoints have stalled too. */
  readonly isFutile?: boolean
}

export interface TurnOptions {
  /** Approximate interval at which one of the edges reads the chain. */
  readonly turnMs: number
  /** Minimum interval between reads by this edge. */
  readonly pollMs: number
  readonly random: Random
  readonly send: (report: TurnReport) => void
}

/** Turns after which an edge reads the chain itself, whatever others report. */
export const turnsMax = 12
/** The edge whose last turn is oldest comes first. The others wait up to this share of a turn longer. */
const orderShare = 0.25
const jitterShare = 0.02
/** The endpoint of this edge may be some blocks behind that of the reporter. */
const attemptsMax = 3
/** How long a sender is ignored after a false report, which wastes requests. */
const ignoreMs = 3_600_000

export class PollTurns {
  readonly #options: TurnOptions
  #mark: ChainMark | undefined
  #height = 0
  #readAt = Number.NEGATIVE_INFINITY
  #ownTurnAt = Number.NEGATIVE_INFINITY
  #nextTurnAt = 0
  #pace: Pace = 'fresh'
  /** Whether other edges rely on the running read. */
  #isAnnounced = false
  /** Sender of the last report of a turn, and when this edge's turn was due before it. */
  #lastTurn: { readonly peer: string; readonly dueAt: number } | undefined
  /** Reported changes that this edge has not read yet. */
  readonly #unread = new Map<string, { readonly mark: ChainMark; attempts: number }>()
  /** Senders of false reports, with the block that they named. */
  readonly #ignored = new Map<string, { readonly block: number; readonly until: number }>()

  constructor(options: TurnOptions) {
    this.#options = options
  }

  /** Returns when this edge should read the chain next. A report can change it. */
  dueAt(): number {
    const { turnMs, pollMs } = this.#options
    const dueAt = this.#unread.size > 0 ? 0 : Math.min(this.#nextTurnAt, this.#readAt + turnsMax * turnMs)
    return Math.max(dueAt, this.#readAt + pollMs)
  }

  /** Call it before a read that was due. */
  begin(now: number): void {
    if (this.#unread.size > 0 || this.#mark === undefined) return
    this.#ownTurnAt = now
    this.#postpone(now)
    this.#isAnnounced = this.#pace === 'fresh'
    this.#options.send({ ...this.#mark, isTurn: this.#isAnnounced, isFutile: !this.#isAnnounced })
  }

  /** Call it when a read has failed. */
  giveBack(): void {
    if (this.#isAnnounced) this.#options.send({ ...this.#mark!, isTurn: false, isFutile: true })
    this.#isAnnounced = false
  }

  /** Call it for each block with a change. A report of it was true, although the endpoints did not show it then. */
  confirm(block: number): void {
    for (const [peer, report] of this.#ignored) if (report.block === block) this.#ignored.delete(peer)
  }

  /** Call it when the edge has read the chain up to the block `height`. */
  end(height: number, mark: ChainMark, now: number, pace: Pace = 'fresh'): void {
    if (pace !== 'fresh') this.giveBack()
    // Reports seemed false because the endpoints lacked their blocks.
    else if (this.#pace !== 'fresh') this.#ignored.clear()
    this.#pace = pace
    this.#isAnnounced = false
    const before = this.#mark
    const isNew = before !== undefined && (mark.block > before.block || mark.records > before.records)
    this.#mark = mark
    this.#height = height
    this.#readAt = now
    if (before === undefined) this.#postpone(now)
    for (const [peer, report] of this.#unread) {
      if (this.#isUnread(report.mark) && ++report.attempts < attemptsMax) continue
      this.#unread.delete(peer)
      if (!isNew) this.#ignored.set(peer, { block: report.mark.block, until: now + ignoreMs })
    }
    for (const [peer, { until }] of this.#ignored) if (until <= now) this.#ignored.delete(peer)
    if (isNew) this.#options.send({ ...mark, isTurn: false })
  }

  /** `peer` is a registered edge, which bounds the maps. */
  receive(report: TurnReport, peer: string, now: number): void {
    if (this.#ignored.has(peer)) return
    // An edge with a late block takes every turn, to learn soon whether its endpoints have stalled.
    if (
      this.#pace === 'stalled' ? report.isTurn || report.isFutile : report.isTurn && this.#pace === 'fresh'
    ) {
      const dueAt = this.#nextTurnAt
      this.#postpone(now)
      this.#lastTurn = { peer, dueAt }
    } else if (report.isFutile && this.#lastTurn?.peer === peer) {
      this.#nextTurnAt = Math.max(this.#lastTurn.dueAt, now + this.#orderMs(now))
      this.#lastTurn = undefined
    }
    if (this.#isUnread(report) && !this.#unread.has(peer))
      this.#unread.set(peer, { mark: report, attempts: 0 })
  }

  #isUnread({ block, records }: ChainMark): boolean {
    return this.#mark !== undefined && (block > this.#height || records > this.#mark.records)
  }

  #postpone(now: number): void {
    this.#nextTurnAt = now + this.#options.turnMs + this.#orderMs(now)
    this.#lastTurn = undefined
  }

  #orderMs(now: number): number {
    const { turnMs, random } = this.#options
    const recency = Math.max(0, 1 - (now - this.#ownTurnAt) / (turnsMax * turnMs))
    return turnMs * (orderShare * recency + jitterShare * random.next())
  }
}
