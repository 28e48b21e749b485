// One request and its response, whatever the version of HTTP: the parts that both connections share.
//
// Two events end a request early: the client leaves, or no response is ready in time. Both abort the same signal, with
// a Fault as its reason. An error of a handler that is no Fault is a bug in this code: it is counted, logged and
// answered with 500, and no request can stop the process.

import { probePath } from '../../base/api/edge.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { BodyPart, FileRun } from '../../base/file-part.ts'
import { failedStatuses, isEndlessType, pageFailures } from '../../base/pages/page-failure.ts'
import { cacheResultOf } from '../cache/cache-result.ts'
import { errorPage, withRequestId } from '../error-page.ts'
import { isProbeResponse } from '../pipeline/page-probes.ts'
import { hungStatus, leftStatus } from '../request-log.ts'
import { noBody } from '../semantics/body.ts'
import { CancellableRequest, type Cancellation, Canceller } from '../semantics/cancellation.ts'
import { areValid } from '../semantics/header-validation.ts'
import { memoized } from '../semantics/memoized.ts'
import type { Field, IngressRequest, IngressResponse, RequestTrace } from '../semantics/message.ts'
import { emptyTrace, fieldValue, isNamed, preparedPart } from '../semantics/message.ts'
import { type Client, forwardedClient, type ServerContext } from './client-limits.ts'
import { requestIdOf } from './request-id.ts'

export type ReceivedRequest = Required<
  Pick<IngressRequest, 'method' | 'target' | 'version' | 'fields' | 'body' | 'trailers' | 'interim'>
>

/** An origin may take minutes to time out, and its visitors leave before that. */
const hangingMs = 4000

export class Exchange {
  readonly #context: ServerContext
  readonly #host: string
  readonly #client: Client
  readonly #request: ReceivedRequest
  readonly #trace = emptyTrace()
  /** Taken as early as possible, so that the next owner of a name gets no request that began before the sale. */
  #logKey: string | undefined
  #answeredAt: number | undefined
  /** Status for the log if the client does not get the handler's response. */
  #otherStatus: number | undefined
  #isCounted = true
  #hasFailed = false
  /** An interim response after the final one would be read as that of the next request. */
  #isAnswered = false
  #dueAt: number
  readonly #canceller = new Canceller<Fault>()
  #chunks: Chunks | undefined
  #final: IngressResponse | undefined
  readonly begunAt: number
  /** A promise only if the handler has to wait. Never rejects. */
  readonly response: IngressResponse | Promise<IngressResponse>

  constructor(context: ServerContext, remote: Client, request: ReceivedRequest) {
    const { limits, clock } = context
    const client = remote.isForwarder ? forwardedClient(context, remote, request.fields) : remote
    const now = clock.now()
    this.#context = context
    this.begunAt = now
    this.#host = hostOf(request.fields)
    this.#client = client
    this.#request = request
    this.#logKey = context.requestLog?.keyOf(this.#host)
    const hasDeadline = request.method === 'GET' || request.method === 'HEAD'
    this.#dueAt = hasDeadline ? now + limits.answerTimeoutMs : Number.POSITIVE_INFINITY
    this.#final = this.#overload(client, now)
    this.response = this.#final ? this.#identified(this.#final) : this.#answer(request, client, now)
  }

  /** Why the response is no longer needed; undefined while it is needed. */
  get reason(): Fault | undefined {
    return this.#canceller.reason
  }

  /** Aborts the request if its response is overdue. */
  checkTimeouts(now: number): void {
    if (this.#final === undefined && now - this.begunAt >= hangingMs) this.#reportFailure()
    if (now < this.#dueAt) return
    const { answerTimeoutMs } = this.#context.limits
    this.#abort(new Fault('net/unreachable', `There was no response within ${answerTimeoutMs} ms.`))
  }

  /** Handles the client's disconnection, or the reset of its stream for `reason`. */
  abandon(reason?: Fault): void {
    const trace = this.#trace
    if (this.#final === undefined && trace.departure === undefined) {
      const waitedMs = this.#context.clock.now() - this.begunAt
      const hasHung = waitedMs >= hangingMs && !trace.wasQueued && isForPage(this.#request)
      trace.departure = hasHung ? 'failed' : 'early'
      this.#otherStatus = hasHung ? hungStatus : leftStatus
      trace.failure = hasHung
        ? `The visitor left after waiting ${Math.floor(waitedMs / 1000)} s for the page.`
        : (reason?.message ?? 'The client closed the connection before the response.')
    }
    this.#abort(reason ?? clientLeft())
  }

  /** Returns the error page to send in place of the handler's response. */
  refuse(page: IngressResponse): IngressResponse {
    this.#otherStatus = page.status
    this.#trace.failure = page.failure
    return this.#identified(page)
  }

  /** Notes why the body was not sent completely. */
  cut(error: unknown): void {
    const cause = this.reason ?? error
    const isExpected = isFault(cause) || cause instanceof BodySizeError
    this.#trace.failure ??= `The response was cut off: ${isExpected ? cause.message : 'its stream failed.'}`
  }

  /** The body of the response, until the client leaves. Call at most once. */
  chunks(response: IngressResponse): Chunks {
    this.#answeredAt = this.#context.clock.now()
    this.#chunks = new Chunks(response, this.#context.clock.now)
    if (this.reason !== undefined) this.#chunks.stop(this.reason)
    return this.#chunks
  }

  /** Counts what a tunnel sends to the client. */
  async *counted(parts: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const path = withoutQuery(this.#request.target)
    for await (const part of parts) {
      this.#context.onTunnelBytes?.(this.#host, path, part.length)
      yield part
    }
  }

  /** The response is sent or abandoned. Call exactly once. */
  end(): void {
    this.#chunks?.stop()
    if (this.#isCounted) this.#context.responses.release(this.#host)
    if (this.#final === undefined || isProbeResponse(this.#final)) return
    this.#noteFailedPage(this.#final)
    if ((this.#trace.failedStatus ?? this.#final.status) >= 500 && this.#isCounted) this.#reportFailure()
    const path = withoutQuery(this.#request.target)
    this.#context.onResponse?.(
      this.#host,
      this.#final,
      this.#sentBytes(),
      this.#client.network,
      path,
      this.#request,
      this.#trace,
    )
    if (path !== probePath && this.#isLogged()) this.#log(this.#final)
  }

  #noteFailedPage(response: IngressResponse): void {
    if (this.#otherStatus !== undefined || response.status >= 500) return
    const isLoop = this.#context.redirects.closesLoop(this.#request, response, this.#client, this.begunAt)
    const failure = isLoop ? 'redirect-loop' : this.#failureOfBody(response)
    if (failure === undefined) return
    this.#otherStatus = this.#trace.failedStatus = failedStatuses[failure]
    const cause = failure === 'cut-body' ? ` ${this.#trace.failure}` : ''
    this.#trace.failure = `Status ${response.status} was sent, but the page ${pageFailures[failure]}.${cause}`
  }

  #failureOfBody({ sizeBytes, fields }: IngressResponse): 'cut-body' | 'hanging-body' | undefined {
    const chunks = this.#chunks
    if (chunks === undefined || (!chunks.isCut && chunks.stalledMs < hangingMs)) return undefined
    const type = sizeBytes === undefined ? fieldValue(fields, 'content-type') : undefined
    if (isEndlessType(type)) return undefined
    // An origin may give up on a client that holds it up.
    if (chunks.isCut) return chunks.heldUpMs < hangingMs ? 'cut-body' : undefined
    // The response to an upload may wait for the client.
    const isDue = this.#request.method === 'GET' && (sizeBytes !== undefined || isForPage(this.#request))
    return isDue ? 'hanging-body' : undefined
  }

  #reportFailure(): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    this.#context.onFailure?.(this.#host)
  }

  #isLogged(): boolean {
    return (this.#logKey ??= this.#context.requestLog?.keyOf(this.#host)) !== undefined
  }

  #log(response: IngressResponse): void {
    this.#context.requestLog!.add(this.#logKey!, {
      request: this.#request,
      client: this.#client,
      response,
      status: this.#otherStatus ?? response.status,
      trace: this.#trace,
      begunAt: this.begunAt,
      answeredAt: this.#answeredAt,
    })
  }

  /** Adds the id of the line in the log. Files and cache hits have none, because it would slow them down. */
  #identified(response: IngressResponse): IngressResponse {
    const trace = this.#trace
    const needsId =
      (response.failure ?? trace.origin ?? trace.id) !== undefined ||
      // A miss has no origin of its own if it has waited for the response to another request.
      (trace.waitedMs !== undefined && cacheResultOf(response) === 'miss')
    return needsId && this.#isLogged() ? withRequestId(response, requestIdOf(trace)) : response
  }

  #sentBytes(): number {
    if (this.#chunks !== undefined) return this.#chunks.sentBytes
    const body = this.#final?.body
    return body instanceof Uint8Array ? body.length : 0
  }

  #abort(reason: Fault): void {
    this.#canceller.cancel(reason)
    this.#chunks?.stop(this.reason)
  }

  /** 429 for a client above its rate, 503 for a site above its share of responses; otherwise undefined. */
  #overload({ requests, network }: Client, now: number): IngressResponse | undefined {
    const { responses, meter } = this.#context
    this.#isCounted = false
    if (!requests.take(network, now)) {
      meter.count('http.limited.rate')
      return rejection(429, 'Too many requests', 'This client exceeds the request rate of this edge.')
    }
    if (!responses.acquire(this.#host)) {
      meter.count('http.limited.site')
      return rejection(503, 'Overloaded', 'This edge is sending its maximum number of responses.')
    }
    this.#isCounted = true
    return undefined
  }

  #answer(
    received: ReceivedRequest,
    client: Client,
    now: number,
  ): IngressResponse | Promise<IngressResponse> {
    const interim: ReceivedRequest['interim'] = (status, fields) => {
      if (!this.#isAnswered) received.interim(status, fields)
    }
    const request = new ClientRequest(received, client, now, interim, this.#canceller, this.#trace)
    try {
      const response = this.#context.ingress(request)
      if (!(response instanceof Promise)) return this.#checked(response, request)
      return response.then(
        later => this.#checked(this.#timed(later), request),
        (error: unknown) => this.#timed(this.#serverError(error, request)),
      )
    } catch (error) {
      return this.#serverError(error, request)
    }
  }

  #timed(response: IngressResponse): IngressResponse {
    this.#trace.waitedMs = this.#context.clock.now() - this.begunAt
    return response
  }

  #settle(): void {
    this.#isAnswered = true
    this.#dueAt = Number.POSITIVE_INFINITY
  }

  #checked(response: IngressResponse, request: IngressRequest): IngressResponse {
    this.#settle()
    this.#final = response
    if (!areValid(response.fields, preparedPart(response)?.fields.length))
      return this.#serverError(new Error('a header field of the response is not valid'), request)
    if (response.tunnel !== undefined) this.#answeredAt = this.#context.clock.now()
    const sent = this.#identified(response)
    const { http3Port } = this.#context.limits
    if (http3Port === 0 || !request.secure) return sent
    // RFC 7838. Browsers forget the offer within an hour after the front has ended.
    return { ...sent, fields: [...sent.fields, ['Alt-Svc', `h3=":${http3Port}"; ma=3600`]] }
  }

  #serverError(error: unknown, { target }: IngressRequest): IngressResponse {
    this.#settle()
    // After the client has disconnected, the error of its aborted request is not a bug.
    if (this.reason === undefined) {
      this.#context.meter.count('http.bugs')
      this.#context.log.error({ err: error, target }, 'a request failed because of a bug')
    }
    this.#final = rejection(500, 'Internal error', 'An error in the software of this edge ended the request.')
    return this.#identified(this.#final)
  }
}

class ClientRequest extends CancellableRequest implements IngressRequest {
  readonly method: string
  readonly target: string
  readonly version: IngressRequest['version']
  readonly fields: readonly Field[]
  readonly body: AsyncIterable<Uint8Array>
  readonly trailers: () => readonly Field[]
  readonly interim: ReceivedRequest['interim']
  readonly acceptsFiles = true
  readonly secure: boolean
  readonly peer: string | undefined
  readonly client: string
  readonly receivedAt: number
  readonly trace: RequestTrace

  constructor(
    { method, target, version, fields, body, trailers }: ReceivedRequest,
    { isSecure, address, peer }: Client,
    receivedAt: number,
    interim: ReceivedRequest['interim'],
    cancellation: Cancellation,
    trace: RequestTrace,
  ) {
    super(cancellation)
    this.method = method
    this.target = target
    this.version = version
    this.fields = fields
    this.body = body
    this.trailers = trailers
    this.interim = interim
    this.secure = isSecure
    this.peer = peer
    this.client = address
    this.receivedAt = receivedAt
    this.trace = trace
  }
}

/** Whether a person waits for the response. Any other request may be a long poll or a stream with long pauses. */
function isForPage({ method, target, fields, body }: ReceivedRequest): boolean {
  if (method !== 'GET' || body !== noBody) return false
  return target === '/' || fieldValue(fields, 'sec-fetch-dest') === 'document'
}

function withoutQuery(target: string): string {
  const queryAt = target.indexOf('?')
  return queryAt < 0 ? target : target.slice(0, queryAt)
}

function hostOf(fields: readonly Field[]): string {
  for (const field of fields) if (isNamed(field[0], 'host')) return lowerCaseHost(field[1])
  return ''
}

const lowerCaseHost = memoized(text => text.slice(0, 260).toLowerCase())

export function clientLeft(): Fault {
  return new Fault('net/unreachable', 'The client closed the connection.')
}

/** The body has more or fewer bytes than announced. A cache that stores the response must discard it. */
export class BodySizeError extends Error {}

async function* once(bytes: Uint8Array): AsyncGenerator<BodyPart> {
  yield bytes
}

/** The body of a response, whose size is compared with the announced one. */
export class Chunks {
  /** Whether the source has failed, or had the wrong size, while the client still wanted the body. */
  isCut = false
  /** How long the source had been silent when the client left. */
  stalledMs = 0
  /** Total time for which the source had to wait for the client. */
  heldUpMs = 0
  readonly #now: () => number
  /** When the present wait began, for the source or for the client. */
  #turnAt: number
  #awaitsSource = false
  readonly #source: AsyncIterator<BodyPart>
  readonly #sizeBytes: number | undefined
  #totalBytes = 0
  #files: FileRun | undefined
  #state: 'open' | 'ended' | { error: Error } = 'open'
  #reject: ((error: Error) => void) | undefined

  constructor({ body, sizeBytes }: IngressResponse, now: () => number) {
    this.#now = now
    this.#turnAt = now()
    this.#source = (body instanceof Uint8Array ? once(body) : (body ?? noBody))[Symbol.asyncIterator]()
    this.#sizeBytes = sizeBytes
  }

  get sentBytes(): number {
    return this.#totalBytes + (this.#files?.sentBytes ?? 0)
  }

  /** Undefined at the end. Rejects with BodySizeError, with what the source throws, or with the reason of `stop`. */
  async next(): Promise<BodyPart | undefined> {
    this.heldUpMs += this.#passTurn()
    try {
      return await this.#nextPart()
    } catch (error) {
      this.isCut = typeof this.#state !== 'object'
      throw error
    } finally {
      this.#passTurn()
    }
  }

  /** Returns the duration of the wait that ends. */
  #passTurn(): number {
    const beganAt = this.#turnAt
    this.#turnAt = this.#now()
    this.#awaitsSource = !this.#awaitsSource
    return this.#turnAt - beganAt
  }

  async #nextPart(): Promise<BodyPart | undefined> {
    for (;;) {
      // Of files, only what was sent counts: the source continues after it.
      this.#totalBytes += this.#files?.sentBytes ?? 0
      this.#files = undefined
      const { done, value } = await this.#pull()
      if (done) this.#state = 'ended'
      const total = this.#totalBytes + (done ? 0 : value.length)
      const sizeBytes = this.#sizeBytes ?? total
      if (total > sizeBytes || (done && total !== sizeBytes))
        throw new BodySizeError(`the body has ${total} bytes instead of ${sizeBytes}`)
      if (done) return undefined
      if (value instanceof Uint8Array) this.#totalBytes = total
      else this.#files = value
      if (value.length > 0) return value
    }
  }

  /** The response is no longer needed: a pending `next` rejects at once, whatever the source does. */
  stop(reason?: Error): void {
    if (this.#state !== 'open') return
    if (this.#awaitsSource) this.stalledMs = this.#now() - this.#turnAt
    this.#state = { error: reason ?? clientLeft() }
    this.#reject?.(this.#state.error)
    this.#source.return?.().catch(() => {})
  }

  #pull(): Promise<IteratorResult<BodyPart>> {
    if (typeof this.#state === 'object') return Promise.reject(this.#state.error)
    return new Promise((resolve, reject) => {
      this.#reject = reject
      this.#source.next().then(resolve, reject)
    })
  }
}

/** An error response from the server itself. It does not pass the steps of the pipeline, which add fields. */
export function rejection(status: number, title: string, what: string): IngressResponse {
  const meaning =
    status < 500 ? 'The request was not processed.' : 'The cause is neither your request nor the site.'
  const hint = status < 500 ? 'Send a valid HTTP request, less often.' : 'Try again: another edge may answer.'
  const response = errorPage({ status, title, what, meaning, hint })
  const fields: Field[] = [
    ['Content-Length', String(response.sizeBytes ?? 0)],
    ['X-Content-Type-Options', 'nosniff'],
  ]
  if (status === 429 || status === 503) fields.push(['Retry-After', '1'])
  return { ...response, fields: [...response.fields, ...fields] }
}
