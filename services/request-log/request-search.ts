// Finds the newest matching lines of a site, and counts its top clients, user agents and paths in bounded memory.

import { networkOf } from '../../base/ip-address.ts'
import type { LoggedRequest, RequestSummary } from './api.ts'
import { type FilterTerms, LineFilter, pathOf } from './line-filter.ts'

interface SearchTerms extends FilterTerms {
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
  readonly #filter: LineFilter
  readonly #clients = new Ranking()
  readonly #agents = new Ranking()
  readonly #paths = new Ranking()
  #lines: LoggedRequest[] = []
  #total = 0

  constructor(terms: SearchTerms) {
    this.#terms = terms
    this.#filter = new LineFilter(terms)
  }

  /** Takes the text of a batch. */
  add(text: string): void {
    for (const line of this.#filter.select(text)) {
      const weight = line.count ?? 1
      this.#total += weight
      this.#clients.add(networkOf(line.client, 32), weight)
      this.#agents.add(line.agent ?? '', weight)
      this.#paths.add(pathOf(line), weight)
      this.#lines.push(line)
    }
    if (this.#lines.length > 2 * this.#terms.limit) this.#lines = this.lines()
  }

  /** Returns the newest matching lines, the oldest of them first. */
  lines(): LoggedRequest[] {
    return this.#lines.sort((a, b) => a.at - b.at).slice(Math.max(0, this.#lines.length - this.#terms.limit))
  }

  summary(): Pick<RequestSummary, 'total' | 'isSampled' | 'top'> {
    const top = { clients: this.#clients.top(), agents: this.#agents.top(), paths: this.#paths.top() }
    return { total: this.#total, isSampled: this.#filter.isSampled, top }
  }
}
