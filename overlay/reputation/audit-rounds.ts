// Counts the results of audits, so that an auditor cannot copy those of others.
//
// A commitment against a peer opens a round, in which its auditors request data of it. Each publishes a hash of its
// result first, and the result when all have done so, or after a time. A result counts only if its hash was seen in
// time. A majority of results "wrong data" excludes the peer for as long as they stand.
//
// Every edge judges by its own clock. An edge that reads reports so rarely that it sees the results of a round at once
// cannot tell their order, and counts them all.

import { hash } from 'node:crypto'
import { toHex } from '../../base/bytes.ts'
import { type Draw, drawOrder } from '../daily-draw.ts'
import type { PeerId } from '../peer-id.ts'
import { type AuditResult, auditBytes, type PeerReport } from '../records/value-formats.ts'

/** From the start of a round, commitments count for `commitMs`. After `revealMs`, results no longer wait for them. */
export const commitMs = 12_000
const revealMs = 16_000
/** Time after which a new commitment opens another round. */
export const roundMs = 32_000

export const auditorsMax = 7

export interface AuditReport extends Pick<PeerReport, 'audit'> {
  readonly publisher: PeerId
  readonly about: PeerId
}

/** The edges that check an accusation against `peer`. The key of an edge that is newer than the draw has no effect. */
export function auditorsOf(peer: PeerId, edges: readonly PeerId[], draw: Draw): readonly PeerId[] {
  const others = edges.filter(edge => edge !== peer)
  const purpose = `audit/${draw.entrants.has(peer) ? peer : 'new'}`
  return drawOrder(draw, purpose, others, auditorsMax).slice(0, auditorsMax)
}

/** Hides a result until its nonce is known. */
export function commitmentOf(
  { publisher, about }: AuditReport,
  isWrong: boolean,
  nonce: Uint8Array,
): AuditResult {
  const text = ['INXT audit', publisher, about, isWrong ? 'wrong' : 'right', toHex(nonce)].join('\n')
  return { kind: 'commitment', bytes: hash('sha256', text, 'buffer').subarray(0, auditBytes) }
}

interface Round {
  openedAt: number
  /** Only the first commitment of each edge is kept, in hexadecimal digits. */
  commitments: Map<PeerId, string>
  /** Only results that count are kept. */
  results: Map<PeerId, 'wrong' | 'right'>
}

export class AuditRounds {
  readonly #rounds = new Map<PeerId, Round>()
  readonly #draw: () => Draw

  constructor(draw: () => Draw) {
    this.#draw = draw
  }

  /** Reads the latest report of each edge about each other. */
  update(reports: readonly AuditReport[], now: number): void {
    const audits = Map.groupBy(
      reports.filter(({ audit }) => audit !== undefined),
      ({ about }) => about,
    )
    for (const [about, round] of this.#rounds) {
      if (audits.has(about)) continue
      if (now - round.openedAt > roundMs) this.#rounds.delete(about)
      else round.results = new Map()
    }
    for (const [about, all] of audits) {
      const before = this.#rounds.get(about)
      const round = before ?? {
        openedAt: Number.NEGATIVE_INFINITY,
        commitments: new Map(),
        results: new Map(),
      }
      this.#rounds.set(about, round)
      for (const { publisher, audit } of all)
        if (audit!.kind === 'commitment') addCommitment(round, publisher, toHex(audit!.bytes), now)
      round.results = new Map(
        all.flatMap(report => {
          const { kind, bytes } = report.audit!
          if (kind === 'commitment') return []
          const commitment = toHex(commitmentOf(report, kind === 'wrong', bytes).bytes)
          const counts =
            before === undefined ||
            round.results.get(report.publisher) === kind ||
            round.commitments.get(report.publisher) === commitment
          return counts ? [[report.publisher, kind] as const] : []
        }),
      )
    }
  }

  /** Returns whether the result of this publisher counts. */
  counts(publisher: PeerId, about: PeerId): boolean {
    return this.#rounds.get(about)?.results.has(publisher) ?? false
  }

  /** Returns whether auditors should request data of the peer now. */
  isOpen(peer: PeerId, now: number): boolean {
    return now - (this.#rounds.get(peer)?.openedAt ?? Number.NEGATIVE_INFINITY) < commitMs
  }

  /** A result may be revealed when it is too late for others to copy it. */
  mayReveal(peer: PeerId, edges: readonly PeerId[], now: number): boolean {
    const round = this.#rounds.get(peer)
    if (round === undefined) return false
    const hasAnswered = (auditor: PeerId): boolean =>
      round.commitments.has(auditor) || round.results.has(auditor)
    return now - round.openedAt >= revealMs || auditorsOf(peer, edges, this.#draw()).every(hasAnswered)
  }

  /** A peer is excluded if most of its auditors received wrong data. */
  isExcluded(peer: PeerId, edges: readonly PeerId[]): boolean {
    const results = this.#rounds.get(peer)?.results
    if (results === undefined || results.size === 0) return false
    const auditors = auditorsOf(peer, edges, this.#draw())
    const agreeing = auditors.filter(auditor => results.get(auditor) === 'wrong').length
    return agreeing > auditors.length / 2
  }
}

function addCommitment(round: Round, publisher: PeerId, commitment: string, now: number): void {
  if (round.commitments.get(publisher) === commitment) return
  if (now - round.openedAt >= roundMs) {
    round.openedAt = now
    round.commitments = new Map()
  }
  if (now - round.openedAt <= commitMs && !round.commitments.has(publisher))
    round.commitments.set(publisher, commitment)
}
