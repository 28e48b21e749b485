// Exchanges reports (edge-report.ts) with the serving edges. A request carries the own report, and its response the
// other one. An edge is asked when it is new, when the own report has changed, and when its report is old.

import { isFault } from '../../base/fault.ts'
import { TokenBucket } from '../../base/limits/token-bucket.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { EdgeReport } from './edge-report.ts'

type Answer = (report: EdgeReport, from: PeerId) => EdgeReport

/** Answers other edges with `answer`, and returns the function that asks them, which rejects with a Fault. */
export type OpenReportRequests = (answer: Answer) => (peer: PeerId, own: EdgeReport) => Promise<EdgeReport>

interface ExchangeOptions {
  readonly self: PeerId
  readonly serving: () => readonly LiveEdge[]
  readonly own: () => EdgeReport
  readonly openReportRequests: OpenReportRequests
  readonly now: () => number
  readonly ageMsMax: number
}

interface Contact {
  readonly report: EdgeReport | undefined
  /** The own report that the edge has. */
  readonly delivered: EdgeReport | undefined
  readonly at: number
}

/** Limits the traffic of a large network, in which news then takes longer. */
const burst = 256
const requestsPerS = 0.25
const concurrentMax = 16
/** An edge that did not answer may be starting. */
const retryMs = 30_000

export class ReportExchange {
  /** The reports of other edges, as the same map until a round changes it. */
  reports: ReadonlyMap<PeerId, EdgeReport> = new Map()
  readonly #options: ExchangeOptions
  readonly #ask: ReturnType<OpenReportRequests>
  readonly #contacts = new Map<PeerId, Contact>()
  readonly #allowance: TokenBucket

  constructor(options: ExchangeOptions) {
    this.#options = options
    this.#allowance = new TokenBucket(requestsPerS, options.now(), burst)
    this.#ask = options.openReportRequests((report, from) => {
      const delivered = options.own()
      this.#contacts.set(from, { report, delivered, at: options.now() })
      return delivered
    })
  }

  /** Asks the edges that are due, those that have waited longest first. */
  async round(): Promise<void> {
    const { self, serving, now } = this.#options
    const others = serving().flatMap(({ peer }) => (peer === self ? [] : peer))
    const isServing = new Set(others)
    for (const peer of this.#contacts.keys()) if (!isServing.has(peer)) this.#contacts.delete(peer)
    const askedAt = (peer: PeerId): number => this.#contacts.get(peer)?.at ?? 0
    const due = others.filter(peer => this.#isDue(peer)).sort((a, b) => askedAt(a) - askedAt(b))
    const asked = due.slice(0, concurrentMax).filter(() => this.#allowance.take(now()))
    await Promise.all(asked.map(peer => this.#exchange(peer)))
    const reports = others.flatMap(peer => {
      const report = this.#contacts.get(peer)?.report
      return report === undefined ? [] : [[peer, report] as const]
    })
    if (reports.some(([peer, report]) => this.reports.get(peer) !== report)) this.reports = new Map(reports)
  }

  #isDue(peer: PeerId): boolean {
    const { own, now, ageMsMax } = this.#options
    const contact = this.#contacts.get(peer)
    if (contact === undefined) return true
    if (contact.delivered === undefined) return now() - contact.at >= retryMs
    return contact.delivered !== own() || now() - contact.at >= ageMsMax
  }

  async #exchange(peer: PeerId): Promise<void> {
    const { own, now } = this.#options
    const delivered = own()
    try {
      this.#contacts.set(peer, { report: await this.#ask(peer, delivered), delivered, at: now() })
    } catch (error) {
      if (!isFault(error)) throw error
      this.#contacts.set(peer, { report: this.#contacts.get(peer)?.report, delivered: undefined, at: now() })
    }
  }
}
