// Which edges served the visitors of each country, and how far away these edges were.

export interface CountryTraffic {
  /** Two-letter code (ISO 3166-1). */
  readonly country: string
  readonly requests: number
  /** Largest share first. */
  readonly edges: readonly CountryEdge[]
}

export interface CountryEdge {
  readonly address: string
  readonly requests: number
  /** Part of the country's requests, from 0 to 1. */
  readonly share: number
  /** Median over the edge's visitors from the country, of all sites. Absent if the edge reports none. */
  readonly roundTripMs?: number
}

interface EdgeCountries {
  readonly address: string
  readonly countries: readonly (readonly [country: string, requests: number])[]
  readonly roundTripsMs: Readonly<Record<string, number>> | undefined
}

const byRequests = (a: { requests: number }, b: { requests: number }): number => b.requests - a.requests

/** Returns the country with most requests first. */
export function trafficByCountry(edges: readonly EdgeCountries[]): CountryTraffic[] {
  const pairs = edges
    .flatMap(edge => edge.countries.map(([country, requests]) => ({ edge, country, requests })))
    .filter(({ requests }) => requests > 0)
    .sort(byRequests)
  return Array.from(
    Map.groupBy(pairs, ({ country }) => country),
    ([country, served]) => {
      const total = served.reduce((sum, { requests }) => sum + requests, 0)
      const shares = served.map(({ edge: { address, roundTripsMs }, requests }) => {
        const roundTripMs = roundTripsMs?.[country]
        return {
          address,
          requests,
          share: requests / total,
          ...(roundTripMs !== undefined && { roundTripMs }),
        }
      })
      return { country, requests: total, edges: shares }
    },
  ).sort(byRequests)
}
