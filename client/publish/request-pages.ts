// Requests the start page of a new version as a visitor does.

import { atBrowserPorts } from '../../base/browser-ports.ts'
import type { CheckResult } from '../checks/check-result.ts'
import { type FrontFault, findFrontFault, hasNoFront } from '../checks/front-fault.ts'
import { checkFunctionRuntime } from '../checks/function-runtime.ts'
import { edgeReports } from '../edges/status.ts'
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
  Partial<Pick<Publication, 'unnamedEdges'>>

/** An edge that stores the version is asked, so that no other one fetches the site for these requests. */
export async function requestPages(
  { network }: PublishRequest,
  { urls: [url], holders, serverCode, unnamedEdges = [] }: Version,
): Promise<RequestedPages> {
  const holder = holders.find(address => !unnamedEdges.includes(address)) ?? holders[0]
  const edge = network.edges.find(({ address }) => address === holder)
  if (edge === undefined || url === undefined) return {}
  const { hostname, search } = new URL(url)
  const startPage = await requestPage(edge, hostname, '/', search.slice(1))
  const noRuntime = serverCode && (await findNoRuntime(network.edges, edge))
  const guardedPage = serverCode?.guardedPath === '/' && { path: '/', ...startPage }
  return { startPage, ...(guardedPage && { guardedPage }), ...(noRuntime && { noRuntime }) }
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
  return async ({ name, edges, refusedBy, unnamedEdges }) => {
    const serving = new Set(edges.map(({ address }) => address)).difference(
      new Set([...refusedBy, ...unnamedEdges]),
    )
    const found = fronts.map(async ({ edge, front, isAbsent }) => {
      const { address } = front
      if (!serving.has(address) || (await isAbsent)) return []
      const fault = await findFrontFault(edge, front, name, network.suffix)
      return fault ? { address, fault } : []
    })
    return (await Promise.all(found)).flat()
  }
}
