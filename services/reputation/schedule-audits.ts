// Audits: this edge requests blocks of other edges that these must have, and verifies them.
//
// The requests are those with which edges fetch content for visitors, so an edge cannot serve auditors well and
// visitors badly. Regular audits have a budget in bytes, and prefer edges from which no real transfer was verified
// lately. An accused edge is asked for many signed blocks, until one is wrong. DNS answers are checked as well
// (`check-dns-answers.ts`).

import { isFault } from '../../base/fault.ts'
import { dateOf, realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { integerBelow } from '../../base/random.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { ContentPart } from '../content/content-part.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import { createAuditor } from './audit-edge.ts'
import { createSampler } from './audit-samples.ts'
import { createAnswerAudit } from './check-dns-answers.ts'
import type { KeepEvidence } from './io/evidence-folder.ts'
import type { Reputation } from './reputation.ts'

/** The list of accused edges is checked at this interval, which costs little. */
const turnMs = 2000
const auditMs = 10_000
/** Sample size. An edge that falsifies 1 % of its answers passes with a probability of 5 %. */
const requestsPerAccusation = 300
const bytesPerAccusation = 16 * 1024 * 1024
/** Distant edges would take too long to answer one request after the other. */
const accusationConcurrency = 8
/** Delay before retrying an accused edge that could not be audited. */
const retryMs = 15_000

export function startAudits(
  context: EdgeContext,
  network: Network,
  { gateway }: Pick<ContentPart, 'gateway'>,
  reputation: Reputation,
  keepEvidence: KeepEvidence,
): void {
  const { settings, meter, log, stack } = context
  const { rttMs, peer: self } = network.overlay
  const stopped = new AbortController()
  const { signal } = stopped
  const answers = createAnswerAudit(context, network)
  const sampler = createSampler(network, settings['content.replicas'])
  const audit = createAuditor({ meter, gateway, rttMs, reputation, keepEvidence, random: realRandom, signal })
  const auditedAt = new Map<PeerId, number>()
  const triedAt = new Map<PeerId, number>()
  /** Time at which the budget has paid for the past audits. */
  let paidAt = 0
  const verifiedAt = ({ peer }: LiveEdge): number =>
    reputation.of(peer).evidence.find(({ kind }) => kind === 'verified-data')?.at ?? 0
  const checkedAt = (edge: LiveEdge): number => Math.max(auditedAt.get(edge.peer) ?? 0, verifiedAt(edge))

  const checkAnswer = async (edge: LiveEdge): Promise<void> => {
    if (await answers.run(edge)) reputation.observe(edge.peer, 'wrong-data')
  }
  const auditAccused = async (edge: LiveEdge): Promise<void> => {
    triedAt.set(edge.peer, realClock.now())
    const [root] = await Promise.all([sampler.of(edge), checkAnswer(edge)])
    if (root === undefined) return
    await audit({
      edge,
      root,
      bytes: bytesPerAccusation,
      requests: requestsPerAccusation,
      concurrency: accusationConcurrency,
      isSigned: true,
    })
    reputation.acquit(edge.peer)
  }
  /** Audits one of the edges, the one that was audited first if possible, and checks the answers of another one. */
  const auditNext = async (edges: readonly LiveEdge[]): Promise<void> => {
    const asked = edges[integerBelow(realRandom, edges.length)]
    await Promise.all(edges.filter(edge => edge === asked || answers.isDoubted(edge.peer)).map(checkAnswer))
    const next = realClock.now() < paidAt ? undefined : await sampler.any(checkedAt)
    if (next === undefined) return
    // Scores and payments need some evidence about each edge soon, and one large block takes minutes of the budget.
    const isRootOnly = checkedAt(next.edge) === 0
    auditedAt.set(next.edge.peer, dateOf(realClock.now()))
    const bytesPerMs = settings['content.auditBytesPerS'] / 1000 / next.auditorsPerHolder
    const limits = { requests: settings['content.auditRequests'], bytes: bytesPerMs * auditMs, isRootOnly }
    const startedAt = realClock.now()
    paidAt = startedAt + (await audit({ ...next, ...limits, concurrency: 1, isSigned: false })) / bytesPerMs
    const peers = new Set(edges.map(({ peer }) => peer))
    for (const times of [auditedAt, triedAt])
      for (const peer of times.keys()) if (!peers.has(peer)) times.delete(peer)
  }
  let nextAt = realClock.now() + integerBelow(realRandom, auditMs)
  const turn = async (): Promise<void> => {
    const now = realClock.now()
    const accused = reputation.accused().find(peer => now - (triedAt.get(peer) ?? 0) > retryMs)
    const isDue = now >= nextAt
    if (!isDue && accused === undefined) return
    const edges = network.members().filter(({ peer }) => peer !== self)
    const edge = edges.find(({ peer }) => peer === accused)
    if (edge !== undefined) return auditAccused(edge)
    nextAt = now + auditMs
    if (edges.length > 0) await auditNext(edges)
  }
  const onError = (error: unknown): void => {
    if (!isFault(error) && !signal.aborted) log.error({ err: error }, 'an audit failed')
  }
  const stop = startInterval(turnMs, turn, onError)
  stack.defer(async () => {
    stop()
    stopped.abort()
  })
}
