// Serves a row of the API table (base/api/route.ts).
//
// The handler runs only after the rate limit, the check of the caller, and the schemas of query and body. A row that is
// not open to everybody cannot be served without a check for its kind of caller. If the row names an action, that
// check must yield a permit, which is asked again when the body has arrived.

import type { Caller, OpenCaller, ParamsOf, QueryOf, ResponseOf, RouteDefinition } from '../base/api/route.ts'
import { fromUtf8 } from '../base/bytes.ts'
import { assert, Fault, type FaultCode, isFault } from '../base/fault.ts'
import { networkOf } from '../base/ip-address.ts'
import { RateLimiter } from '../base/limits/rate-limiter.ts'
import { type Infer, parse, parseJson, type Schema } from '../base/schema.ts'
import type { RouteAnswer, RouteRequest, Routes, TextAnswer } from './dependencies.ts'
import { atMost, collect } from './semantics/body.ts'
import type { Tunnel } from './semantics/message.ts'

/** What the check of a caller sees. */
export interface UncheckedRequest
  extends Pick<RouteRequest, 'params' | 'query' | 'fields' | 'client' | 'peer'> {
  readonly route: RouteDefinition
  /** Reads the whole body, for a signature that covers it. */
  readonly bytes: () => Promise<Uint8Array>
}

/** Says whether the caller still has the right. */
export interface Permit {
  readonly isValid: () => boolean
}

export interface CallerCheck<Kind extends Caller, Identity> {
  readonly caller: Kind
  /** Returns who is calling, or throws a Fault. */
  check(request: UncheckedRequest): Identity | Promise<Identity>
  /** For callers that send large bodies. Resolves when this much memory is free, or throws a Fault. */
  readonly untilMemory?: (bytes: number) => Promise<void>
}

export interface CheckedRequest<R extends RouteDefinition, Identity = undefined>
  extends Pick<RouteRequest, 'fields' | 'client' | 'peer' | 'secure' | 'signal'>,
    Pick<UncheckedRequest, 'bytes'> {
  readonly params: ParamsOf<R>
  readonly query: QueryOf<R>
  /** A body that is not JSON arrives as a stream. */
  readonly body: R extends { body: infer S extends Schema } ? Infer<S> : AsyncIterable<Uint8Array>
  readonly caller: Identity
}

/** A Uint8Array is pre-encoded JSON. */
type Result<R> =
  | (R extends { response: Schema } ? ResponseOf<R> | Uint8Array : never)
  | (R extends { response: 'text/plain' }
      ? TextAnswer
      : R extends { response: string }
        ? AsyncIterable<Uint8Array>
        : never)
  | (R extends { upgrade: string } ? Tunnel : never)

export type RouteHandler<R extends RouteDefinition, Identity = undefined> = (
  request: CheckedRequest<R, Identity>,
) => Result<R> | Promise<Result<R>>

type AnyHandler = (request: never) => unknown

const clientsMax = 8192
const memoryCheckBytes = 1024 * 1024
/** Copies of a body besides its chunks: the joined bytes, their text, the parsed value, and what that encodes. */
const bodyCopies = 4

export function serve<R extends RouteDefinition & { caller: OpenCaller }>(
  route: R,
  handler: RouteHandler<R>,
): Routes
export function serve<
  R extends RouteDefinition,
  Identity extends R extends { action: string } ? Permit : unknown,
>(route: R, callers: CallerCheck<NoInfer<R['caller']>, Identity>, handler: RouteHandler<R, Identity>): Routes
export function serve(
  route: RouteDefinition,
  ...rest: [AnyHandler] | [CallerCheck<Caller, unknown>, AnyHandler]
): Routes {
  const [callers, handler] = rest.length === 2 ? rest : [undefined, rest[0]]
  const isOpen = route.caller === 'page' || route.caller === 'anybody'
  assert(isOpen || callers?.caller === route.caller, `${route.path} needs a check of its caller`)
  const limiter = route.rate && new RateLimiter({ ...route.rate, clientsMax })
  const bytesMax = route.bytesMax ?? 0
  async function answer(request: RouteRequest): Promise<RouteAnswer> {
    const { params, fields, client, peer, secure, signal } = request
    if (limiter?.take(networkOf(client, 32), request.receivedAt) === false)
      throw new Fault('net/limited', `this client sent too many requests to ${route.path}`)
    let collected: Promise<Uint8Array> | undefined
    const bytes = (): Promise<Uint8Array> =>
      (collected ??= collect(
        callers?.untilMemory
          ? whileMemoryLasts(atMost(request.body, bytesMax), callers.untilMemory)
          : request.body,
        bytesMax,
      ))
    const caller =
      callers &&
      (await identify(callers, { route, params, query: request.query, fields, client, peer, bytes }))
    const query = readQuery(route, request.query)
    const body =
      typeof route.body === 'object'
        ? parseJson(route.body, fromUtf8(await bytes()) ?? '', 'bytes/malformed', 'the body of the request')
        : request.body
    const requireRight = (): void => {
      if (route.action !== undefined) requireValid(caller as Permit, route.refusal)
    }
    requireRight()
    const checked = { params, query, body, caller, fields, client, peer, secure, signal }
    return answerOf(route, await handler({ ...checked, bytes: () => bytes().finally(requireRight) } as never))
  }
  return { [`${route.method} ${route.path}`]: { definition: route, answer } }
}

/** A handler calls it during long work. */
export function requireValid({ isValid }: Permit, code: FaultCode = 'access/denied'): void {
  if (!isValid()) throw new Fault(code, 'the signer has lost the right during this request')
}

/** Reserves nothing, so a slow sender holds only what it has sent. */
async function* whileMemoryLasts(
  body: AsyncIterable<Uint8Array>,
  untilMemory: (bytes: number) => Promise<void>,
): AsyncGenerator<Uint8Array> {
  let [bytes, checkedBytes] = [0, 0]
  let refusal: unknown
  for await (const chunk of body) {
    // A client that is still sending would see a broken connection instead of the refusal.
    if (refusal !== undefined) continue
    yield chunk
    bytes += chunk.length
    if (bytes - checkedBytes < memoryCheckBytes) continue
    checkedBytes = bytes
    refusal = await untilMemory(bodyCopies * bytes).catch(error => error)
  }
  if (refusal !== undefined) throw refusal
}

async function identify(callers: CallerCheck<Caller, unknown>, request: UncheckedRequest): Promise<unknown> {
  try {
    return await callers.check(request)
  } catch (error) {
    const { refusal } = request.route
    if (refusal === undefined || !isFault(error, 'access/denied')) throw error
    throw new Fault(refusal, error.message, { hint: error.hint })
  }
}

function readQuery({ query: schema }: RouteDefinition, query: URLSearchParams): unknown {
  if (schema === undefined) return undefined
  const values = Object.entries(schema.entries).map(([name, { type }]) => {
    const isList = type === 'array'
    return [name, isList ? query.getAll(name) : (query.get(name) ?? undefined)]
  })
  return parse(schema, Object.fromEntries(values), 'input/invalid', 'the query')
}

function answerOf({ response, upgrade }: RouteDefinition, result: unknown): RouteAnswer {
  if (typeof result === 'function') return { status: 101, protocol: upgrade!, tunnel: result as Tunnel }
  if (response === 'text/plain') return result as TextAnswer
  if (typeof response === 'string')
    return { status: 200, type: response, stream: result as AsyncIterable<Uint8Array> }
  return result instanceof Uint8Array ? { status: 200, encoded: result } : { status: 200, json: result }
}
