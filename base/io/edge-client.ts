// The client of the edge's HTTP API: it sends the request of a row (base/api/route.ts), and checks the response.

import type { Duplex } from 'node:stream'
import { type JsonRoute, readResponse } from '../api/response.ts'
import { type ResponseOf, type Target, targetOf } from '../api/route.ts'
import { Fault } from '../fault.ts'
import type { InferInput, Schema } from '../schema.ts'
import { delay } from './clock.ts'
import { createHttpClient } from './http-client.ts'

export interface EdgeEndpoint {
  readonly address: string
  readonly httpPort: number
  /** Opens an encrypted stream, which is used instead of the HTTP port. */
  readonly connect?: () => Promise<Duplex>
}

interface CallOptions {
  readonly authorization?: string
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
}

type Body<R> = R extends { body: infer Type }
  ? { readonly body: Type extends Schema ? InferInput<Type> : Uint8Array }
  : { readonly body?: undefined }

export type EdgeCall<R extends JsonRoute> = Target<R> & Body<R> & CallOptions

/** The argument may be left out if the route needs neither parameters nor a body. */
type CallArgument<R extends JsonRoute> =
  CallOptions extends EdgeCall<R> ? [call?: EdgeCall<R>] : [call: EdgeCall<R>]

/** Throws the Fault that the edge sent, `net/unreachable`, or `edge/failed` if the response is invalid. */
export async function callEdge<R extends JsonRoute>(
  edge: EdgeEndpoint,
  route: R,
  ...[call = {} as EdgeCall<R>]: CallArgument<R>
): Promise<ResponseOf<R>> {
  const { authorization, timeoutMs = 10_000, signal } = call
  const isJson = typeof route.body === 'object'
  const { status, text } = await (waitingCallers.includes(route.caller) ? sendWithBackoff : send)(edge, {
    method: route.method,
    target: targetOf(route, call),
    headers: {
      ...(authorization !== undefined && { authorization }),
      ...(isJson && { 'content-type': 'application/json' }),
    },
    body: isJson ? JSON.stringify(call.body) : ((call.body as Uint8Array | undefined) ?? ''),
    responseBytesMax: route.responseBytesMax ?? usualResponseBytesMax,
    timeoutMs,
    signal,
  })
  return readResponse(route, edge.address, status, text)
}

interface EdgeRequest {
  readonly method: JsonRoute['method']
  readonly target: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | Uint8Array
  readonly responseBytesMax: number
  readonly timeoutMs: number
  readonly signal: AbortSignal | undefined
}

const usualResponseBytesMax = 16 * 1024 * 1024

/** Idle connections close before the edge would close them, and last from one exchange of load to the next. */
const client = createHttpClient({ connectionsMax: 32, idleConnectionMs: 10_000 })

/** A team that publishes many sites at once shares one address, so a rate limit must slow it, not fail it. */
const waitingCallers: readonly string[] = ['publisher', 'signer', 'member', 'purger', 'account']
const backoffMs = { first: 200, max: 2000, total: 20_000 }

async function sendWithBackoff(edge: EdgeEndpoint, request: EdgeRequest): ReturnType<typeof send> {
  const endAt = performance.now() + Math.min(request.timeoutMs, backoffMs.total)
  for (let pauseMs = backoffMs.first; ; pauseMs = Math.min(2 * pauseMs, backoffMs.max)) {
    const response = await send(edge, request)
    if (response.status !== 429 || performance.now() + pauseMs > endAt || request.signal?.aborted)
      return response
    await delay(pauseMs * (0.5 + Math.random() / 2))
  }
}

/** The transport of all calls. */
async function send(edge: EdgeEndpoint, request: EdgeRequest): Promise<{ status: number; text: string }> {
  const { method, target, headers, body, responseBytesMax, timeoutMs, signal } = request
  const host = edge.address.includes(':') ? `[${edge.address}]` : edge.address
  const url = `http://${host}:${edge.httpPort}${target}`
  const stream = await edge.connect?.()
  const options = { method, headers, body, stream, bytesMax: responseBytesMax, totalMs: timeoutMs, signal }
  const response = await client.request(url, options).catch((cause: Error) => {
    throw new Fault('net/unreachable', `${url}: ${cause.message}`, { cause })
  })
  if (response.body === undefined)
    throw new Fault('edge/failed', `${url}: the response has more than ${responseBytesMax} bytes`)
  return { status: response.status, text: response.body.toString('utf8') }
}
