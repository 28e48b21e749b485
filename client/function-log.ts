// What the functions of a site print, from all its edges.

import { publisherApi } from '../base/api/publisher.ts'
import { callEdge } from '../base/io/edge-client.ts'
import { type LogRequest, openEdgeLogs } from './edge-logs.ts'

export interface FunctionLogLine {
  /** The edge is named by its IP address. */
  readonly edge: string
  /** The time is in ms since the epoch. */
  readonly at: number
  readonly level: string
  readonly text: string
  /** It is the method and the path, or a schedule. Lines outside a request, and those of release 0.3.0, lack it. */
  readonly request?: string | undefined
  /** All lines of one request have the same id. */
  readonly requestId?: string | undefined
}

/** Each call of the result returns the lines since the last one, in the order of time. Fault if no edge answers. */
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
