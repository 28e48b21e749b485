// The requests for a site, from all its edges.

import { type LoggedRequest, proxyApi } from '../../base/api/proxy.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { type LogRequest, openEdgeLogs } from '../edge-logs.ts'

export interface RequestLogOptions extends LogRequest {
  readonly addresses: 'short' | 'full'
  /** Is called if an edge had more requests between two calls than it keeps. */
  readonly onDropped: (edge: string, count: number) => void
}

/** The first call of the result starts the recording. Each further one returns the requests since the last. */
export function openRequestLog(
  options: RequestLogOptions,
): () => Promise<(LoggedRequest & { edge: string })[]> {
  const { name, addresses, onDropped } = options
  return openEdgeLogs(options, async (edge, after, call) => {
    const query = { after, addresses }
    const { last, dropped, requests } = await callEdge(edge, proxyApi.requests, {
      ...call,
      params: { name },
      query,
    })
    if (dropped > 0) onDropped(edge.address, dropped)
    return { last, lines: requests }
  })
}
