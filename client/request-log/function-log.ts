// What the functions of a site print, from all its edges.

import { callEdge } from '../../base/io/edge-client.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { type LogRequest, openEdgeLogs } from '../edges/edge-logs.ts'

export interface FunctionLogLine {
  /** IP address of the edge. */
  readonly edge: string
  /** In ms since the epoch. */
  readonly at: number
  readonly level: string
  readonly text: string
  /** Method and path, or a schedule. Absent outside a request. */
  readonly request?: string | undefined
  /** Id shared by all lines of one request. */
  readonly requestId?: string | undefined
}

/** Returns a function that fetches the lines since its last call, oldest first. Fault if no edge answers. */
export function openFunctionLog(request: LogRequest): () => Promise<FunctionLogLine[]> {
  const params = { name: request.name }
  return openEdgeLogs(request, async (edge, after, call) => {
    const { lines } = await callEdge(edge, publisherApi.logs, { ...call, params, query: { after } })
    return {
      last: lines.at(-1)?.id ?? after,
      lines: lines.map(({ id: _, ...line }) => line),
    }
  })
}
