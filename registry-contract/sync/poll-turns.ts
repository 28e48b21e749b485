// Edges take turns at reading a public chain, so that ten of them need no more requests than one.
//
// An edge tells its neighbours when it takes a turn, which postpones theirs, and when it has found a change, which they
// then read from their own endpoints. A report is never believed: it only decides when an edge reads. An edge that
// hears nothing takes every turn itself, so dead edges and those of an earlier version need no special case.

import type { Random } from '../../base/random.ts'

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
  /** Reported changes that this edge has not read yet. */
  readonly #unread = new Map<string, { readonly mark: ChainMark; attempts: number }>()
  readonly #ignoredUntil = new Map<string, number>()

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
    this.#options.send({ ...this.#mark, isTurn: true })
  }

  /** Call it when the edge has read the chain up to the block `height`. */
  end(height: number, mark: ChainMark, now: number): void {
    const before = this.#mark
    const isNew = before !== undefined && (mark.block > before.block || mark.records > before.records)
    this.#mark = mark
    this.#height = height
    this.#readAt = now
    if (before === undefined) this.#postpone(now)
    for (const [peer, report] of this.#unread) {
      if (this.#isUnread(report.mark) && ++report.attempts < attemptsMax) continue
      this.#unread.delete(peer)
      if (!isNew) this.#ignoredUntil.set(peer, now + ignoreMs)
    }
    for (const [peer, until] of this.#ignoredUntil) if (until <= now) this.#ignoredUntil.delete(peer)
    if (isNew) this.#options.send({ ...mark, isTurn: false })
  }

  /** `peer` is a registered edge, which bounds the maps. */
  receive(report: TurnReport, peer: string, now: number): void {
    if (this.#ignoredUntil.has(peer)) return
    if (report.isTurn) this.#postpone(now)
    if (this.#isUnread(report) && !this.#unread.has(peer))
      this.#unread.set(peer, { mark: report, attempts: 0 })
  }

  #isUnread({ block, records }: ChainMark): boolean {
    return this.#mark !== undefined && (block > this.#height || records > this.#mark.records)
  }

  #postpone(now: number): void {
    const { turnMs, random } = this.#options
    const recency = Math.max(0, 1 - (now - this.#ownTurnAt) / (turnsMax * turnMs))
    this.#nextTurnAt = now + turnMs * (1 + orderShare * recency + jitterShare * random.next())
  }
}
