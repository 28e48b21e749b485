// Passes requests from a worker to the main thread, and returns its responses.

import type { Link } from '../../../base/io/threads/link.ts'
import { receivedError, sentError } from '../../../base/io/threads/sent-error.ts'
import { TransientMap } from '../../../base/transient-map.ts'
import { noBody } from '../../semantics/body.ts'
import { cancellationOf } from '../../semantics/cancellation.ts'
import { emptyTrace, type IngressRequest, type IngressResponse } from '../../semantics/message.ts'
import {
  type FromThread,
  fromThread,
  type Post,
  type SentResponse,
  type ToThread,
  toThread,
} from './messages.ts'
import { RemoteBodies } from './remote-bodies.ts'

interface Pending {
  readonly request: IngressRequest
  readonly resolve: (response: IngressResponse) => void
  readonly reject: (error: Error) => void
}

export class RemoteHandler {
  readonly #post: Post<FromThread>
  readonly #bodies: RemoteBodies
  readonly #pending = new TransientMap<number, Pending>()
  /** Numbers of the responses whose bodies or connections still concern the main thread. */
  readonly #ids = new WeakMap<IngressResponse, number>()
  #requests = 0

  constructor(link: Link) {
    this.#post = (message, transfer) => link.send(fromThread, message, transfer)
    this.#bodies = new RemoteBodies(this.#post)
    link.handle(toThread, message => this.#receive(message))
  }

  #receive(message: ToThread): void {
    if (message.kind === 'response') this.#respond(message.id, message.response)
    else if (message.kind === 'interim')
      this.#pending.get(message.id)?.request.interim?.(message.status, message.fields)
    else if (message.kind === 'failed') {
      this.#pending.get(message.id)?.reject(receivedError(message.error))
      this.#pending.delete(message.id)
      this.#bodies.withdraw(message.id)
    } else this.#bodies.receive(message)
  }

  /** The response has ended, whether or not its body was read. */
  release(response: IngressResponse): void {
    const id = this.#ids.get(response)
    if (id === undefined) return
    this.#ids.delete(response)
    this.#bodies.withdraw(id)
    this.#post({ kind: 'stop', id })
  }

  ask(request: IngressRequest): Promise<IngressResponse> {
    const id = this.#requests++
    const { method, target, version, secure, fields, client, receivedAt, acceptsFiles = false } = request
    const { trace = emptyTrace(), peer } = request
    const hasBody = request.body !== noBody
    // Only requests from a socket accept files, and only their chunks have no other user.
    if (hasBody)
      this.#bodies.offer(id, request.body, { trailers: request.trailers, ownsChunks: acceptsFiles })
    this.#post({
      kind: 'request',
      id,
      request: {
        method,
        target,
        version,
        secure,
        fields,
        client,
        peer,
        receivedAt,
        acceptsFiles,
        trace,
        hasBody,
      },
    })
    cancellationOf(request).watch({
      cancelled: reason => this.#post({ kind: 'abort', id, reason: sentError(reason) }),
    })
    return new Promise((resolve, reject) => this.#pending.set(id, { request, resolve, reject }))
  }

  #respond(id: number, sent: SentResponse): void {
    const pending = this.#pending.get(id)
    if (pending === undefined) return
    this.#pending.delete(id)
    const { trace } = pending.request
    // Only this thread knows whether the client has left.
    if (trace) Object.assign(trace, sent.trace, { departure: trace.departure })
    const { status, fields, sizeBytes, isRelayed = false, bytes, isStreamed } = sent
    const body = isStreamed ? this.#bodies.read(id) : undefined
    const response: IngressResponse = {
      status,
      fields,
      sizeBytes,
      isRelayed,
      failure: sent.failure,
      isBanPage: sent.isBanPage,
      source: () => sent.source,
      body: body?.stream ?? bytes,
      ...(body && { trailers: () => body.trailers() }),
      ...(sent.hasTunnel && {
        tunnel: incoming => {
          this.#bodies.offer(id, incoming)
          this.#post({ kind: 'tunnel', id })
          return this.#bodies.read(id).stream as AsyncIterable<Uint8Array>
        },
      }),
    }
    if (isStreamed || sent.hasTunnel) this.#ids.set(response, id)
    else this.#bodies.withdraw(id)
    pending.resolve(response)
  }
}
