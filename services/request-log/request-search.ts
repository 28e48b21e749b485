// Filters the stored lines of a site, and counts its top clients, user agents and paths in bounded memory.

import type { LoggedRequest, RequestFilter, RequestSummary } from '../../base/api/request-log.ts'
import { type IpNetwork, isInNetworks, networkOf, parseIpNetwork } from '../../base/ip-address.ts'
import type { CountedLine } from './request-sampler.ts'

interface SearchTerms extends RequestFilter {
  readonly sinceAt: number
  readonly untilAt: number
  readonly limit: number
}

/** More than clients show, because they add up the lists of all edges. */
const rankedMax = 50
const countedMax = 4000

class Ranking {
  #counts = new Map<string, number>()

  add(value: string, count: number): void {
    this.#counts.set(value, (this.#counts.get(value) ?? 0) + count)
    if (this.#counts.size > countedMax) this.#counts = new Map(this.#largest(countedMax / 4))
  }

  top(): { value: string; count: number }[] {
    return this.#largest(rankedMax).map(([value, count]) => ({ value, count }))
  }

  #largest(length: number): [string, number][] {
    return [...this.#counts].sort((a, b) => b[1] - a[1]).slice(0, length)
  }
}

export class RequestSearch {
  readonly #terms: SearchTerms
  readonly #networks: readonly IpNetwork[] | undefined
  readonly #clients = new Ranking()
  readonly #agents = new Ranking()
  readonly #paths = new Ranking()
  #lines: LoggedRequest[] = []
  #total = 0
  #isSampled = false

  constructor(terms: SearchTerms) {
    this.#terms = terms
    this.#networks = terms.client === undefined ? undefined : [parseIpNetwork(terms.client)!]
  }

  /** Takes the text of a batch. */
  add(text: string): void {
    const { sinceAt, untilAt, limit, id, status, path: prefix = '' } = this.#terms
    const digits = status?.replace('xx', '') ?? ''
    for (const [count, line] of JSON.parse(text) as CountedLine[]) {
      if (line.at < sinceAt || line.at > untilAt) continue
      // A skipped request may have matched although its line does not. Errors are sampled apart from successes.
      const isOtherStratum =
        line.status < 400 ? id !== undefined || digits >= '4' : digits >= '5' && line.status < 500
      if (count > 1 && !isOtherStratum) this.#isSampled = true
      if ((id !== undefined && line.id !== id) || !`${line.status}`.startsWith(digits)) continue
      const path = line.url.replace(/^\w+:\/\/[^/]*/, '')
      if (!path.startsWith(prefix) || (this.#networks && !isInNetworks(line.client, this.#networks))) continue
      const weight = id === undefined ? count : 1
      this.#total += weight
      this.#clients.add(networkOf(line.client, 32), weight)
      this.#agents.add(line.agent ?? '', weight)
      this.#paths.add(path, weight)
      this.#lines.push(weight > 1 ? { ...line, count } : line)
    }
    if (this.#lines.length > 2 * limit) this.#lines = this.lines()
  }

  /** Returns the newest matching lines, the oldest of them first. */
  lines(): LoggedRequest[] {
    return this.#lines.sort((a, b) => a.at - b.at).slice(Math.max(0, this.#lines.length - this.#terms.limit))
  }

  summary(): Pick<RequestSummary, 'total' | 'isSampled' | 'top'> {
    const top = { clients: this.#clients.top(), agents: this.#agents.top(), paths: this.#paths.top() }
    return { total: this.#total, isSampled: this.#isSampled, top }
  }
}
