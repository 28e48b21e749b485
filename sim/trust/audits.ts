// One accused edge, its auditors, and some of them that repeat the results of others instead of requesting data.
//
// Each edge reads the reports of all others every few seconds, as in the product. Without commitments every result
// counts; with them the rules of overlay/reputation apply. The accuser of an honest edge is one of its auditors, lies,
// and shows its result at once, so that others can copy it.

import { integerBelow, type Random, seededRandom, shuffle } from '../../base/random.ts'
import { noDraw } from '../../overlay/daily-draw.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { type AuditResult, auditBytes, encodeReport } from '../../overlay/records/value-formats.ts'
import {
  type AuditReport,
  AuditRounds,
  auditorsOf,
  commitmentOf,
} from '../../overlay/reputation/audit-rounds.ts'
import { createOwnResults, type OwnResults } from '../../overlay/reputation/own-audit-results.ts'

const edgeCount = 20
const edges = Array.from({ length: edgeCount }, (_, i) => `edge-${i}` as PeerId)
const target = edges[0]!
const auditors = auditorsOf(target, edges, noDraw)
const stepMs = 500
const readMs = 4000
const auditReadMs = 1000
const endMs = 60_000
/** The chance to find a wrong answer among 300, if one in a hundred is wrong. */
const findsLie = 1 - 0.99 ** 300
const auditMsMax = 8000

export interface AuditOutcome {
  /** Time until most edges excluded the accused one; undefined if they did not. */
  readonly excludedAfterS: number | undefined
  /** Records published by all edges, and the size of their values. */
  readonly records: number
  readonly bytes: number
}

export interface AuditScenario {
  /** The accused edge falsifies one answer in a hundred. */
  readonly isLiar: boolean
  readonly lazyShare: number
  readonly hasCommitments: boolean
}

interface Edge {
  readonly id: PeerId
  readonly rounds: AuditRounds
  readonly results: OwnResults
  readonly isLazy: boolean
  /** Undefined until the edge has a result. */
  isWrong: boolean | undefined
  readAt: number
  /** When the edge's audit finishes. */
  readyAt: number | undefined
}

/** Published results by edge. */
type Board = Map<PeerId, AuditReport>

const reveals = (report: AuditReport): boolean =>
  report.audit !== undefined && report.audit.kind !== 'commitment'

export function simulateAudit(
  { isLiar, lazyShare, hasCommitments }: AuditScenario,
  seed: number,
): AuditOutcome {
  const random = seededRandom(seed)
  const accuser = auditors[integerBelow(random, auditors.length)]!
  const others = shuffle(
    random,
    auditors.filter(edge => edge !== accuser),
  )
  const lazy = new Set(others.slice(0, Math.round(lazyShare * auditors.length)))
  const all = edges.slice(1).map(id => createEdge(id, lazy.has(id), random))
  const board: Board = new Map()
  let records = 0
  let bytes = 0
  const publish = (edge: Edge, audit: AuditResult | undefined): void => {
    const before = board.get(edge.id)?.audit
    if (audit === undefined || (before?.kind === audit.kind && !Buffer.compare(before.bytes, audit.bytes)))
      return
    board.set(edge.id, { publisher: edge.id, about: target, audit })
    records++
    bytes += encodeReport({ verified: 0, unanswered: 0, wrong: 0, audit }).length
  }
  const isExcludedBy = ({ rounds }: Edge): boolean => {
    if (hasCommitments) return rounds.isExcluded(target, edges)
    return auditors.filter(id => board.get(id)?.audit?.kind === 'wrong').length > auditors.length / 2
  }
  const excluding = new Set<Edge>()
  decide(all.find(({ id }) => id === accuser)!, true, 0)
  for (let now = 0; now <= endMs; now += stepMs) {
    for (const edge of all) {
      if (now < edge.readAt) continue
      const reports = [...board.values()]
      edge.rounds.update(reports, now)
      if (isExcludedBy(edge)) excluding.add(edge)
      act(edge, reports, isLiar, now, random)
      const isFalse = edge.id === accuser && !isLiar
      publish(
        edge,
        hasCommitments && !isFalse ? hidden(edge, now) : shown(edge, hasCommitments && !board.has(edge.id)),
      )
      edge.readAt = now + (edge.results.isPending() ? auditReadMs : readMs)
    }
    if (excluding.size > all.length / 2) return { excludedAfterS: now / 1000, records, bytes }
  }
  return { excludedAfterS: undefined, records, bytes }
}

function createEdge(id: PeerId, isLazy: boolean, random: Random): Edge {
  const rounds = new AuditRounds(() => noDraw)
  const results = createOwnResults(id, rounds, random)
  return {
    id,
    rounds,
    results,
    isLazy,
    isWrong: undefined,
    readAt: integerBelow(random, readMs),
    readyAt: undefined,
  }
}

/** Requests data as an auditor should, or repeats the first result of another one. */
function act(
  edge: Edge,
  reports: readonly AuditReport[],
  isLiar: boolean,
  now: number,
  random: Random,
): void {
  if (edge.isWrong !== undefined || !auditors.includes(edge.id)) return
  const seen = reports.find(reveals)
  if (edge.isLazy) {
    if (seen !== undefined) decide(edge, seen.audit!.kind === 'wrong', now)
    return
  }
  if (reports.length > 0) edge.readyAt ??= now + integerBelow(random, auditMsMax)
  if (edge.readyAt !== undefined && now >= edge.readyAt) decide(edge, isLiar && random.next() < findsLie, now)
}

function decide(edge: Edge, isWrong: boolean, now: number): void {
  edge.isWrong = isWrong
  edge.results.add(target, isWrong, now)
}

/** Hides the result at first, as the product does. */
function hidden({ results }: Edge, now: number): AuditResult | undefined {
  return results.published(target, 1, edges, now).audit
}

const nonce = new Uint8Array(auditBytes)

/** Shows the result at once, so that others can copy it. A commitment comes first, so that the result counts. */
function shown({ id, isWrong }: Edge, isFirst: boolean): AuditResult | undefined {
  if (isWrong === undefined) return undefined
  if (isFirst) return commitmentOf({ publisher: id, about: target }, isWrong, nonce)
  return { kind: isWrong ? 'wrong' : 'right', bytes: nonce }
}
