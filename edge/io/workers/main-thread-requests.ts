// The main thread's side of requests that reached another thread: calls the handler and sends its response back.

import { Fault } from '../../../base/fault.ts'
import type { BodyPart } from '../../../base/file-part.ts'
import type { Link } from '../../../base/io/threads/link.ts'
import { receivedError, sentError } from '../../../base/io/threads/sent-error.ts'
import { TransientMap } from '../../../base/transient-map.ts'
import { noBody, noTrailers } from '../../semantics/body.ts'
import { CancellableRequest, Canceller } from '../../semantics/cancellation.ts'
import type { Field, Handler, IngressRequest, IngressResponse, Tunnel } from '../../semantics/message.ts'
import {
  type FromThread,
  fromThread,
  type Post,
  type SentRequest,
  type ToThread,
  toThread,
} from './messages.ts'
import { RemoteBodies, type RemoteBody } from './remote-bodies.ts'

/** A larger body in memory is copied in parts, as fast as the client reads. */
const partBytes = 256 * 1024
/** An upload goes on arriving while the main thread works on a block. */
const windowBytes = 512 * 1024

interface Running {
  readonly request: RemoteRequest
  tunnel: Tunnel | undefined
}

export function answerRequests(link: Link, ingress: Handler): void {
  const host = new RequestHost(ingress, (message, transfer) => link.send(toThread, message, transfer))
  link.handle(fromThread, message => host.receive(message))
  link.onClose(() => host.abandon(new Fault('net/unreachable', 'The thread that had this connection ended.')))
}

class RequestHost {
  readonly #ingress: Handler
  readonly #post: Post<ToThread>
  readonly #bodies: RemoteBodies
  readonly #running = new TransientMap<number, Running>()

  constructor(ingress: Handler, post: Post<ToThread>) {
    this.#ingress = ingress
    this.#post = post
    this.#bodies = new RemoteBodies(post)
  }

  /** Never rejects. */
  async #begin({ id, request: sent }: FromThread & { kind: 'request' }): Promise<void> {
    const interim = (status: number, fields: readonly Field[]): void =>
      this.#post({ kind: 'interim', id, status, fields })
    const request = new RemoteRequest(
      sent,
      sent.hasBody ? this.#bodies.read(id, windowBytes) : undefined,
      interim,
    )
    const running: Running = { request, tunnel: undefined }
    this.#running.set(id, running)
    try {
      const answer = this.#ingress(request)
      this.#respond(id, running, answer instanceof Promise ? await answer : answer)
    } catch (error) {
      this.#running.delete(id)
      this.#post({ kind: 'failed', id, error: sentError(error) })
    }
  }

  /** The thread gives the connection to the response. */
  #tunnel(id: number): void {
    const outgoing = this.#running.get(id)?.tunnel?.(bytesOnly(this.#bodies.read(id, partBytes)))
    if (outgoing !== undefined) this.#bodies.offer(id, outgoing, { ended: () => this.#running.delete(id) })
  }

  receive(message: FromThread): void {
    if (message.kind === 'request') void this.#begin(message)
    else if (message.kind === 'abort')
      this.#running.get(message.id)?.request.abort(receivedError(message.reason))
    else if (message.kind === 'tunnel') this.#tunnel(message.id)
    else {
      this.#bodies.receive(message)
      if (message.kind === 'stop') this.#running.delete(message.id)
    }
  }

  /** The thread is gone, and its clients with it. */
  abandon(reason: Fault): void {
    this.#bodies.fail(reason)
    for (const { request } of this.#running.values()) request.abort(reason)
    this.#running.clear()
  }

  #respond(id: number, running: Running, response: IngressResponse): void {
    const {
      status,
      fields,
      sizeBytes,
      body,
      trailers,
      tunnel,
      failure,
      isBanPage,
      isRelayed = false,
    } = response
    running.tunnel = tunnel
    const isStreamed =
      body !== undefined &&
      (trailers !== undefined || !(body instanceof Uint8Array) || body.length > partBytes)
    const ended = (): void => void this.#running.delete(id)
    if (isStreamed)
      this.#bodies.offer(id, body instanceof Uint8Array ? partsOf(body) : body, { trailers, ended })
    else if (tunnel === undefined) ended()
    const bytes = !isStreamed && body !== undefined ? new Uint8Array(body as Uint8Array) : undefined
    const { trace } = running.request
    const head = {
      status,
      fields,
      sizeBytes,
      isRelayed,
      failure,
      isBanPage,
      trace,
      source: response.source?.(),
    }
    this.#post(
      { kind: 'response', id, response: { ...head, bytes, isStreamed, hasTunnel: tunnel !== undefined } },
      bytes === undefined ? [] : [bytes.buffer],
    )
  }
}

class RemoteRequest extends CancellableRequest implements IngressRequest {
  readonly method: string
  readonly target: string
  readonly version: IngressRequest['version']
  readonly secure: boolean
  readonly fields: readonly Field[]
  readonly client: string
  readonly peer: string | undefined
  readonly receivedAt: number
  readonly trace: SentRequest['trace']
  readonly acceptsFiles: boolean
  readonly body: AsyncIterable<Uint8Array>
  readonly trailers: () => readonly Field[]
  readonly interim: (status: number, fields: readonly Field[]) => void
  declare readonly cancellation: Canceller

  constructor(sent: SentRequest, body: RemoteBody | undefined, interim: RemoteRequest['interim']) {
    super(new Canceller())
    this.method = sent.method
    this.target = sent.target
    this.version = sent.version
    this.secure = sent.secure
    this.fields = sent.fields
    this.acceptsFiles = sent.acceptsFiles
    this.client = sent.client
    this.peer = sent.peer
    this.receivedAt = sent.receivedAt
    this.trace = sent.trace
    this.body = body === undefined ? noBody : bytesOnly(body)
    this.trailers = body?.trailers ?? noTrailers
    this.interim = interim
  }

  abort(reason: Error): void {
    this.cancellation.cancel(reason)
  }
}

/** Clients send bytes, never files. */
function bytesOnly({ stream }: RemoteBody): AsyncIterable<Uint8Array> {
  return stream as AsyncIterable<Uint8Array>
}

async function* partsOf(bytes: Uint8Array): AsyncGenerator<BodyPart> {
  for (let at = 0; at < bytes.length; at += partBytes) yield bytes.subarray(at, at + partBytes)
}
