// Requests the start page of a new version as a visitor does.

import { atBrowserPorts } from '../../base/browser-ports.ts'
import { printableLines } from '../../base/text/printable-text.ts'
import type { CheckResult } from '../checks/check-result.ts'
import { type FrontFault, findFrontFault, hasNoFront } from '../checks/front-fault.ts'
import { checkFunctionRuntime } from '../checks/function-runtime.ts'
import { edgeReports, quickestEdge } from '../edges/status.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { type PageAnswer, requestPage } from '../smoke-test/request-page.ts'
import type { Publication, PublishRequest } from './publish.ts'

export interface RequestedPages {
  readonly startPage?: PageAnswer
  /** The start page, if it is a guarded file. No other one is requested, because its function could act on that. */
  readonly guardedPage?: PageAnswer & { readonly path: string }
  /** Warning that the version has functions, and no edge runs them. */
  readonly noRuntime?: CheckResult
}

type Version = Pick<Publication, 'urls' | 'holders' | 'serverCode'> &
  Partial<Pick<Publication, 'unnamedEdges'>> & {
    /** Addresses of the edges that serve the version as the live one. */
    readonly liveAt?: ReadonlySet<string>
  }

export async function requestPages({ network }: PublishRequest, version: Version): Promise<RequestedPages> {
  const { serverCode } = version
  const url = version.urls[0]
  const edge = await edgeToAsk(network.edges, version)
  if (edge === undefined || url === undefined) return {}
  const { hostname, search } = new URL(url)
  const startPage = await requestPage(edge, hostname, '/', search.slice(1))
  const noRuntime = serverCode && (await findNoRuntime(network.edges, edge))
  const guardedPage = serverCode?.guardedPath === '/' && { path: '/', ...startPage }
  return { startPage, ...(guardedPage && { guardedPage }), ...(noRuntime && { noRuntime }) }
}

/** Returns what the publisher must know about these pages. */
export function pageWarnings({ startPage: page, noRuntime }: RequestedPages): string[] {
  const warnings = noRuntime ? [`${noRuntime.what}\n  ${noRuntime.hint}`] : []
  if (page === undefined || page.isUnrouted || (page.status !== null && page.status < 400)) return warnings
  const what = page.status === null ? 'does not answer' : `answers ${page.status}`
  const about = printableLines(page.about).trim()
  return [...warnings, `the start page ${what}${about && `: ${about}`}`]
}

/**
 * Returns an edge that stores the version, so that no other one fetches the site for this request. A live function may
 * make its edge the site's home edge, so that is the one which answers the publisher first.
 */
async function edgeToAsk(all: readonly NetworkEdge[], version: Version): Promise<NetworkEdge | undefined> {
  const { holders, serverCode, liveAt, unnamedEdges = [] } = version
  const holder = holders.find(address => !unnamedEdges.includes(address)) ?? holders[0]
  const candidates = serverCode ? all.filter(({ address }) => liveAt?.has(address)) : []
  return (await quickestEdge(candidates)) ?? all.find(({ address }) => address === holder)
}

export function servingAddresses(done: Publication): Set<string> {
  const addresses = new Set(done.edges.map(({ address }) => address))
  return addresses.difference(new Set([...done.refusedBy, ...done.unnamedEdges]))
}

/** Asks one edge first, so that a dead one delays no publication in a network that runs functions. */
async function findNoRuntime(edges: readonly NetworkEdge[], first: NetworkEdge) {
  const check = async (edges: readonly NetworkEdge[]) => checkFunctionRuntime(await edgeReports({ edges }))
  return (await check([first])) && check(edges)
}

export interface FaultyFront {
  readonly address: string
  readonly fault: FrontFault
}

/**
 * Starts to look for proxies in front of the edges. Call the result after the publication: it returns the edges that
 * have the version and are named by DNS, but at which browsers do not get it.
 */
export function watchFronts({ network }: PublishRequest): (done: Publication) => Promise<FaultyFront[]> {
  const fronts = atBrowserPorts(network.edges).map((front, i) => {
    const edge = network.edges[i]!
    return { edge, front, isAbsent: hasNoFront(edge, front, network.suffix) }
  })
  return async done => {
    const serving = servingAddresses(done)
    const found = fronts.map(async ({ edge, front, isAbsent }) => {
      const { address } = front
      if (!serving.has(address) || (await isAbsent)) return []
      const fault = await findFrontFault(edge, front, done.name, network.suffix)
      return fault ? { address, fault } : []
    })
    return (await Promise.all(found)).flat()
  }
}
