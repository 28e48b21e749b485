// Answers requests in a thread of the HTTP server: with the files that it knows, and otherwise by the main thread.

import { TransientMap } from '../../../base/transient-map.ts'
import { noBody } from '../../semantics/body.ts'
import { cancellationOf } from '../../semantics/cancellation.ts'
import type { Handler, IngressRequest, IngressResponse } from '../../semantics/message.ts'
import type { KnownFiles } from './known-files.ts'
import {
  type BodyMessage,
  type FromThread,
  type Post,
  receivedError,
  type SentResponse,
  sentError,
  type ToThread,
} from './messages.ts'
import { RemoteBodies } from './remote-bodies.ts'

interface Pending {
  readonly request: IngressRequest
  readonly resolve: (response: IngressResponse) => void
  readonly reject: (error: Error) => void
}

export class RemoteHandler {
  readonly #post: Post<FromThread>
  readonly #files: KnownFiles
  readonly #bodies: RemoteBodies
  readonly #pending = new TransientMap<number, Pending>()
  /** Numbers of the responses whose bodies or connections still concern the main thread. */
  readonly #ids = new WeakMap<IngressResponse, number>()
  #requests = 0

  constructor(files: KnownFiles, post: Post<FromThread>) {
    this.#post = post
    this.#files = files
    this.#bodies = new RemoteBodies(post)
  }

  /** `count` is called for responses that the main thread does not see. */
  handlerOf(count: (response: IngressResponse) => void): Handler {
    return request => {
      const response = this.#files.answer(request)
      if (response === undefined) return this.#ask(request)
      count(response)
      return response
    }
  }

  receive(message: ToThread): void {
    if (message.kind === 'response') this.#respond(message.id, message.response)
    else if (message.kind === 'interim')
      this.#pending.get(message.id)?.request.interim?.(message.status, message.fields)
    else if (message.kind === 'failed') {
      this.#pending.get(message.id)?.reject(receivedError(message.error))
      this.#pending.delete(message.id)
      this.#bodies.withdraw(message.id)
    } else this.#bodies.receive(message as BodyMessage)
  }

  /** The response has ended, whether or not its body was read. */
  release(response: IngressResponse): void {
    const id = this.#ids.get(response)
    if (id === undefined) return
    this.#ids.delete(response)
    this.#bodies.withdraw(id)
    this.#post({ kind: 'stop', id })
  }

  #ask(request: IngressRequest): Promise<IngressResponse> {
    const id = this.#requests++
    const { method, target, version, secure, fields, client, receivedAt } = request
    const hasBody = request.body !== noBody
    if (hasBody) this.#bodies.offer(id, request.body, { trailers: request.trailers })
    this.#post({
      kind: 'request',
      id,
      request: { method, target, version, secure, fields, client, receivedAt, hasBody },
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
    const { status, fields, sizeBytes, isRelayed = false, bytes, isStreamed } = sent
    const body = isStreamed ? this.#bodies.read(id) : undefined
    const response: IngressResponse = {
      status,
      fields,
      sizeBytes,
      isRelayed,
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
    this.#files.learn(pending.request, sent)
    pending.resolve(response)
  }
}
