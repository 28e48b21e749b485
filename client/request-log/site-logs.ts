// Reads and follows what the code of a site prints, and the requests of its visitors, at all edges.

import { Fault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { type LoggedRequest, requestLogApi } from '../../services/request-log/api.ts'
import { type LogRequest, openEdgeLogs } from '../edges/edge-logs.ts'
import { reportMissingEdges } from '../edges/incomplete-list.ts'
import { openWayToEdges } from '../operations/signed-request.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import { type FunctionLogLine, openFunctionLog } from './function-log.ts'

export type RequestLogLine = LoggedRequest & { readonly edge: string }

export interface FollowRequest<Line> extends SiteRequest {
  /** Signal that stops the operation. */
  readonly signal: AbortSignal
  /** Called once when the edges have answered, perhaps without lines, and then with new lines. */
  readonly onLines: (lines: readonly Line[]) => void
}

const pauseMs = 1000

/** Returns the recent output of a site's functions and services. Faults: access/denied, net/*. */
export function readLogs(request: SiteRequest): Promise<FunctionLogLine[]> {
  return withLog(request, async log => {
    const missing: EdgeEndpoint[] = []
    const onMissing: LogRequest['onMissing'] = (fault, edge) => {
      log.onMissing(fault, edge)
      missing.push(edge)
    }
    const lines = await openFunctionLog({ ...log, onMissing })()
    await reportMissingEdges(request, missing, [log.name])
    return lines
  })
}

/** Streams the recent output, then new lines. Faults as `readLogs`. */
export function followLogs(request: FollowRequest<FunctionLogLine>): Promise<void> {
  return withLog(request, async log => {
    const read = openFunctionLog(log)
    request.onLines(await read())
    await follow(read, request)
  })
}

/** Streams visitors' requests as they complete. Faults as `readLogs`. */
export function followRequests(
  request: FollowRequest<RequestLogLine> & { readonly fullAddresses?: boolean },
): Promise<void> {
  return withLog(request, async log => {
    const addresses = request.fullAddresses ? 'full' : 'short'
    const read = openEdgeLogs(log, async (edge, after, call) => {
      const { last, dropped, requests } = await callEdge(edge, requestLogApi.requests, {
        ...call,
        params: { name: log.name },
        query: { after, addresses },
      })
      if (dropped > 0)
        request.onWarning?.(`${dropped} requests at ${edge.address} are missing, because there were too many`)
      return { last, lines: requests }
    })
    await read()
    request.onLines([])
    await follow(read, request)
  })
}

export async function withLog<T>(
  request: SiteRequest & { readonly edge?: string | undefined },
  use: (log: LogRequest) => Promise<T>,
): Promise<T> {
  const name = await siteOf(request)
  await using stack = new AsyncDisposableStack()
  const onMissing = ({ message }: Error): void =>
    request.onWarning?.(`the lines of an edge are missing: ${message}`)
  const way = await openWayToEdges(request, stack)
  const edges = way.edges.filter(({ address }) => address === (request.edge ?? address))
  if (request.edge !== undefined && edges.length === 0)
    throw new Fault('input/invalid', `${request.edge} is not the address of an edge of this network`)
  return await use({ ...way, edges, name, now: Date.now, onMissing })
}

async function follow<Line>(
  read: () => Promise<Line[]>,
  { signal, onLines }: FollowRequest<Line>,
): Promise<void> {
  while (!signal.aborted) {
    await delay(pauseMs, signal)
    const lines = signal.aborted ? [] : await read()
    if (lines.length > 0) onLines(lines)
  }
}
