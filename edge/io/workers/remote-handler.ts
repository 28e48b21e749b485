// Answers requests in a thread of the HTTP server: from its own copies of hot responses, and by the main thread.
//
// The main thread marks responses that stay the same for the current second. They are used again until the second ends
// or anything changes that responses depend on, which shared memory shows.

import { requestKey } from '../../pipeline/one-second-cache.ts'
import type { Field, Handler, IngressRequest, IngressResponse } from '../../semantics/message.ts'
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

/** As the main thread caches in a second. */
const responsesMax = 1000
const bytesMax = 8 * 1024 * 1024

interface Pending {
  readonly request: IngressRequest
  readonly key: string | undefined
  readonly resolve: (response: IngressResponse) => void
  readonly reject: (error: Error) => void
}

export class RemoteHandler {
  readonly #post: Post<FromThread>
  readonly #version: Int32Array
  readonly #bodies: RemoteBodies
  readonly #pending = new Map<number, Pending>()
  /** Numbers of the responses whose bodies or connections still concern the main thread. */
  readonly #ids = new WeakMap<IngressResponse, number>()
  readonly #reused = new Map<string, IngressResponse>()
  #reusedBytes = 0
  #reusedSecond = Number.NaN
  #reusedVersion = Number.NaN
  #requests = 0

  constructor(version: SharedArrayBuffer, post: Post<FromThread>) {
    this.#post = post
    this.#version = new Int32Array(version)
    this.#bodies = new RemoteBodies(post)
  }

  /** `countReused` is called for responses that the main thread does not see. */
  handlerOf(countReused: (response: IngressResponse) => void): Handler {
    return request => {
      const key = requestKey(request)
      this.#dropOutdated(Math.floor(request.receivedAt / 1000))
      const reused = key === undefined ? undefined : this.#reused.get(key)
      if (reused === undefined) return this.#ask(request, key)
      countReused(reused)
      return reused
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

  #ask(request: IngressRequest, key: string | undefined): Promise<IngressResponse> {
    const id = this.#requests++
    const { method, target, version, secure, fields, client, receivedAt, signal } = request
    this.#bodies.offer(id, request.body, { trailers: request.trailers })
    this.#post({
      kind: 'request',
      id,
      request: { method, target, version, secure, fields, client, receivedAt },
    })
    signal.addEventListener('abort', () =>
      this.#post({ kind: 'abort', id, reason: sentError(signal.reason) }),
    )
    return new Promise((resolve, reject) => this.#pending.set(id, { request, key, resolve, reject }))
  }

  #respond(id: number, sent: SentResponse): void {
    const pending = this.#pending.get(id)
    if (pending === undefined) return
    this.#pending.delete(id)
    const { status, fields, sizeBytes, isRelayed = false, isReusable = false, bytes, isStreamed } = sent
    const body = isStreamed ? this.#bodies.read(id) : undefined
    const response: IngressResponse = {
      status,
      fields,
      sizeBytes,
      isRelayed,
      isReusable,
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
    if (isReusable && pending.key !== undefined) this.#reuse(pending.key, response, sent.version)
    pending.resolve(response)
  }

  #dropOutdated(second: number): void {
    const version = Atomics.load(this.#version, 0)
    if (second === this.#reusedSecond && version === this.#reusedVersion) return
    this.#reused.clear()
    this.#reusedBytes = 0
    this.#reusedSecond = second
    this.#reusedVersion = version
  }

  #reuse(key: string, response: IngressResponse, version: number): void {
    const bytes =
      key.length + sizeOf(response.fields) + (response.body instanceof Uint8Array ? response.body.length : 0)
    if (version !== this.#reusedVersion || this.#reused.size >= responsesMax) return
    if (this.#reusedBytes + bytes > bytesMax) return
    this.#reused.set(key, response)
    this.#reusedBytes += bytes
  }
}

function sizeOf(fields: readonly Field[]): number {
  return fields.reduce((sum, [name, value]) => sum + 2 * (name.length + value.length), 0)
}
