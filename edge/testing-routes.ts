// Calls served routes without a socket, as the pipeline does.

import type { RouteDefinition } from '../base/api/route.ts'
import { fromUtf8, utf8 } from '../base/bytes.ts'
import type { Routes } from './dependencies.ts'

export interface TestRequest {
  readonly params?: Readonly<Record<string, string>>
  readonly query?: string
  readonly body?: string | Uint8Array
  readonly authorization?: string
  readonly client?: string
  readonly peer?: string
  readonly receivedAt?: number
}

/** Returns the JSON, the text, the stream or the tunnel of the response. */
export async function callRoute(
  routes: Routes,
  row: RouteDefinition,
  request: TestRequest = {},
): Promise<unknown> {
  const { params = {}, query = '', body = '', authorization, client = '192.0.2.1', receivedAt = 0 } = request
  async function* chunks(): AsyncIterable<Uint8Array> {
    yield typeof body === 'string' ? utf8(body) : body
  }
  const answer = await routes[`${row.method} ${row.path}`]!.answer({
    params,
    query: new URLSearchParams(query),
    fields: authorization === undefined ? [] : [['authorization', authorization]],
    body: chunks(),
    client,
    peer: request.peer,
    receivedAt,
    signal: new AbortController().signal,
  })
  if ('json' in answer) return answer.json
  if ('text' in answer) return answer.text
  if ('encoded' in answer) return JSON.parse(fromUtf8(answer.encoded)!)
  return 'stream' in answer ? answer.stream : answer.tunnel
}
