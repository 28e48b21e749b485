// `_edges`, the file in which the owner of a site says which edges serve it.
//
//   allow DE AT CH    # only edges in these countries are named in DNS answers
//   prefer DE         # these, as long as one of them serves
//   price-max gb=0.02 # only edges with at most this price, in INXT

import { Fault } from '../../base/fault.ts'
import { parseAmount } from '../../base/text/token-amount.ts'

export const policyFile = '_edges'
export const policyBytesMax = 4096

/** Prices are INXT wei by name, such as `gb`. */
type Prices = Readonly<Record<string, bigint>>

export interface EdgePolicy {
  /** Countries are two-letter codes of ISO 3166-1. An empty set makes no difference. */
  readonly allow: ReadonlySet<string>
  readonly prefer: ReadonlySet<string>
  /** An absent price has no limit. */
  readonly priceMax: Prices
  /** Keys of the edges that the site trusts, if it needs such edges. The file does not have them. */
  readonly trusted?: ReadonlySet<string>
}

/** Throws Fault `config/invalid` with a line `_edges:<line>: <error>` for each error. */
export function parseEdgePolicy(text: string): EdgePolicy {
  const policy = { allow: new Set<string>(), prefer: new Set<string>() }
  const priceMax: Record<string, bigint> = {}
  const errors: string[] = []
  for (const [i, line] of text.split(/\r\n?|\n/).entries()) {
    const [word = '', ...countries] = line.replace(/#.*/, '').trim().split(/\s+/)
    if (word === '') continue
    if (word === 'price-max') {
      const prices = parsePrices(countries)
      if (prices === undefined)
        errors.push(`${policyFile}:${i + 1}: expected prices in INXT, such as gb=0.02`)
      Object.assign(priceMax, prices)
      continue
    }
    const invalid = countries.find(country => !/^[A-Z]{2}$/.test(country))
    if (word !== 'allow' && word !== 'prefer')
      errors.push(`${policyFile}:${i + 1}: expected "allow", "prefer" or "price-max"`)
    else if (countries.length === 0 || invalid !== undefined)
      errors.push(`${policyFile}:${i + 1}: expected countries as two capital letters, such as DE`)
    else for (const country of countries) policy[word].add(country)
  }
  if (errors.length === 0) return { ...policy, priceMax }
  throw new Fault('config/invalid', errors.slice(0, 20).join('\n'))
}

/** Parses texts such as `gb=0.02`. Returns undefined for anything else, and for none. */
function parsePrices(texts: readonly string[]): Prices | undefined {
  const prices: [string, bigint][] = []
  for (const text of texts) {
    const [, name, amount = ''] = /^([a-z-]{1,20})=(.*)$/.exec(text) ?? []
    const wei = parseAmount(amount)
    if (name === undefined || wei === undefined) return undefined
    prices.push([name, wei])
  }
  return prices.length === 0 ? undefined : Object.fromEntries(prices)
}

/**
 * Returns the edges that a policy admits; of these the preferred ones, if there are any. An edge without prices is
 * free.
 */
export function admittedEdges<Edge>(
  { allow, prefer, priceMax }: EdgePolicy,
  edges: readonly Edge[],
  countryOf: (edge: Edge) => string | undefined,
  pricesOf: (edge: Edge) => Partial<Prices> | undefined = () => undefined,
): readonly Edge[] {
  const isIn = (countries: ReadonlySet<string>, edge: Edge) => countries.has(countryOf(edge) ?? '')
  const limits = Object.entries(priceMax)
  const isCheap = (edge: Edge): boolean =>
    limits.every(([name, most]) => (pricesOf(edge)?.[name] ?? 0n) <= most)
  const allowed = allow.size === 0 ? edges : edges.filter(edge => isIn(allow, edge))
  const admitted = limits.length === 0 ? allowed : allowed.filter(isCheap)
  const preferred = admitted.filter(edge => isIn(prefer, edge))
  return preferred.length > 0 ? preferred : admitted
}

/** Typical maximum between edges in one country. Beyond it, a claimed location is doubted. */
const countryMsMax = 80
const comparedPeersMin = 3
const comparedPeersMax = 16

/**
 * Removes implausible countries: those of edges that are far from most others that state the same one. With less than
 * three others nothing can be checked.
 */
export function plausibleCountries<Peer>(
  stated: ReadonlyMap<Peer, string>,
  distanceMs: (a: Peer, b: Peer) => number | undefined,
): ReadonlyMap<Peer, string> {
  const byCountry = Map.groupBy(stated.keys(), peer => stated.get(peer)!)
  const isPlausible = (peer: Peer, country: string): boolean => {
    const others = byCountry.get(country)!.filter(other => other !== peer)
    const distances = others.slice(0, comparedPeersMax).flatMap(other => distanceMs(peer, other) ?? [])
    const far = distances.filter(ms => ms > countryMsMax).length
    return distances.length < comparedPeersMin || far <= distances.length / 2
  }
  return new Map([...stated].filter(([peer, country]) => isPlausible(peer, country)))
}
