// Chooses the pages of a smoke test: those that the owner has named, or the start page and the busiest public ones.

import { withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { isAsset } from '../../edge/sites/smoke-test-paths.ts'
import { byRequests, type SiteVisits, smokeTestApi } from '../../services/publish/api/smoke-test.ts'

export interface Page {
  readonly host: string
  readonly path: string
  /** Set if visitors have chosen the page, which therefore must not pass an access rule. */
  readonly isLearned?: true
}

export interface VisitsRequest {
  /** The edges on the channel of the grant's holder. */
  readonly edges: readonly EdgeEndpoint[]
  readonly label: string
  readonly suffix: string
  /** A grant for the statistics, the stored values or a smoke test of the site. Without one, no edge is asked. */
  readonly authorization: string | undefined
  readonly signal?: AbortSignal
}

const edgesAsked = 8
const timeoutMs = 5000
/** How long the other edges may take when the first one has answered. */
const stragglerMs = 1000
const pagesMax = 10

/** Sums what the edges have counted. Silent ones add nothing. Throws no Fault. */
export async function readVisits(request: VisitsRequest): Promise<SiteVisits> {
  const { label, suffix, authorization } = request
  const host = `${label}.${suffix}`
  if (authorization === undefined) return { host, named: [], visited: [], seen: [] }
  const answers = (await askEdges(request, authorization)).flatMap(answer => answer ?? [])
  const visited = answers.flatMap(answer => answer.visited)
  const publicUrls = new Set(visited.map(urlOf))
  const all = [...Map.groupBy([...visited, ...answers.flatMap(answer => answer.seen)], urlOf).values()]
    .map(alike => ({ ...alike[0]!, requests: alike.reduce((sum, { requests }) => sum + requests, 0) }))
    .sort(byRequests)
  return {
    host,
    named: answers.find(answer => answer.named.length > 0)?.named ?? [],
    visited: all.filter(page => publicUrls.has(urlOf(page))),
    seen: all.filter(page => !publicUrls.has(urlOf(page))),
  }
}

export const urlOf = ({ host, path }: Page): string => host + path

async function askEdges({ edges, label, signal }: VisitsRequest, authorization: string) {
  const late = new AbortController()
  const ended = AbortSignal.any([late.signal, ...(signal ? [signal] : [])])
  const call = { params: { name: label }, authorization, timeoutMs, signal: ended }
  let timer: NodeJS.Timeout | undefined
  const ask = async (edge: EdgeEndpoint): Promise<SiteVisits | undefined> => {
    try {
      const answer = await callEdge(edge, smokeTestApi.visitsOfSite, call)
      // An edge that has counted nothing must not cut off the one that has.
      if (answer.visited.length > 0 || answer.seen.length > 0)
        timer ??= setTimeout(() => late.abort(), stragglerMs)
      return answer
    } catch (error) {
      return ended.aborted ? undefined : withoutFault(error)
    }
  }
  return Promise.all(edges.slice(0, edgesAsked).map(ask)).finally(() => clearTimeout(timer))
}

/** A site with a domain of its own may only redirect at its host under the suffix, so the busiest host counts too. */
export function choosePages({ host, named, visited, seen }: SiteVisits): Page[] {
  const busiest = (visited[0] ?? seen[0])?.host ?? host
  if (named.length > 0) return named.map(path => ({ host: busiest, path }))
  const pagesFirst = visited.toSorted((a, b) => Number(isAsset(a.path)) - Number(isAsset(b.path)))
  const starts = [...new Set([host, busiest])].map(host => ({ host, path: '/' }))
  const others = pagesFirst
    .filter(page => !starts.some(start => urlOf(start) === urlOf(page)))
    .map(({ host, path }) => ({ host, path, ...(path !== '/' && { isLearned: true as const }) }))
  return [...starts, ...others].slice(0, pagesMax)
}

/** Returns the pages of one site. Throws no Fault. */
export async function pagesOfSite(request: VisitsRequest): Promise<Page[]> {
  return choosePages(await readVisits(request))
}

/** Returns the pages of an edge's busiest sites, or none if it does not answer. It needs `offerEdgeSecret`. */
export async function pagesOfEdge(edge: EdgeEndpoint): Promise<Page[]> {
  const answer = await callEdge(edge, smokeTestApi.visitsOfEdge, { timeoutMs: 60_000 }).catch(withoutFault)
  return pagesOfSites(answer?.sites ?? [])
}

/** Returns the first page of every site before the second of any. */
export function pagesOfSites(sites: readonly SiteVisits[]): Page[] {
  return sites
    .flatMap(site => choosePages(site).map((page, rank) => ({ page, rank })))
    .sort((a, b) => a.rank - b.rank)
    .map(({ page }) => page)
}
