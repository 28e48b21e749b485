// Selects the stored lines that match a search, and notices when sampling may have hidden others.

import { type IpNetwork, isInNetworks, parseIpNetwork } from '../../base/ip-address.ts'
import type { LoggedRequest, RequestFilter } from './api.ts'
import type { CountedLine } from './request-sampler.ts'

export interface FilterTerms extends RequestFilter {
  readonly sinceAt: number
  readonly untilAt: number
  readonly countryOf?: (client: string) => string | undefined
}

export const pathOf = ({ url }: LoggedRequest): string => url.replace(/^\w+:\/\/[^/]*/, '')

export class LineFilter {
  readonly #terms: FilterTerms
  readonly #networks: readonly IpNetwork[] | undefined
  isSampled = false

  constructor(terms: FilterTerms) {
    this.#terms = terms
    this.#networks = terms.client === undefined ? undefined : [parseIpNetwork(terms.client)!]
  }

  /** Takes the text of a batch. A line that stands for several requests gets a `count`. */
  select(text: string): LoggedRequest[] {
    const { sinceAt, untilAt, id, status, country, countryOf, slowerThanMs = -1 } = this.#terms
    // Lines have no query, and a prefix needs no wildcard.
    const path = this.#terms.path?.replace(/\*$|[?#;].*/s, '') ?? ''
    const digits = status?.replace('xx', '') ?? ''
    const lines: LoggedRequest[] = []
    for (const [count, line] of JSON.parse(text) as CountedLine[]) {
      if (line.at < sinceAt || line.at > untilAt) continue
      // A skipped request may have matched although its line does not. Errors are sampled apart from successes.
      const isOtherStratum = line.status < 400 ? digits >= '4' : digits >= '5' && line.status < 500
      if (count > 1 && !isOtherStratum) this.isSampled = true
      if ((id !== undefined && line.id !== id) || !`${line.status}`.startsWith(digits)) continue
      if (!pathOf(line).startsWith(path) || line.ms <= slowerThanMs) continue
      if (country !== undefined && countryOf?.(line.client) !== country.toUpperCase()) continue
      if (this.#networks && !isInNetworks(line.client, this.#networks)) continue
      lines.push(id === undefined && count > 1 ? { ...line, count } : line)
    }
    return lines
  }
}
