// Bodies that cross between threads part by part: the reader requests each, so a slow client slows its source.
//
// Each side has at most one source and one reader for a request: the client's body goes one way, and that of the
// response the other.

import type { BodyPart, FileRun } from '../../../base/file-part.ts'
import type { Field } from '../../semantics/message.ts'
import { type BodyMessage, type Post, receivedError, sentError } from './messages.ts'

interface Source {
  readonly body: AsyncIterable<BodyPart>
  readonly trailers: (() => readonly Field[]) | undefined
  readonly ended: (() => void) | undefined
  iterator: AsyncIterator<BodyPart> | undefined
  /** The last part, whose reader may use only some of it. */
  files: FileRun | undefined
}

export interface RemoteBody {
  readonly stream: AsyncIterable<BodyPart>
  /** The trailers are empty until the body has been read. */
  trailers(): readonly Field[]
}

export class RemoteBodies {
  readonly #post: Post<BodyMessage>
  readonly #sources = new Map<number, Source>()
  readonly #readers = new Map<number, Reader>()

  constructor(post: Post<BodyMessage>) {
    this.#post = post
  }

  /** Lets the other side read `body`. `ended` is called once, when the other side needs nothing more. */
  offer(
    id: number,
    body: AsyncIterable<BodyPart>,
    options: { trailers?: (() => readonly Field[]) | undefined; ended?: () => void } = {},
  ): void {
    const { trailers, ended } = options
    this.#sources.set(id, { body, trailers, ended, iterator: undefined, files: undefined })
  }

  /** Returns the body that the other thread offers. */
  read(id: number): RemoteBody {
    const reader = new Reader({
      want: sentBytes => {
        this.#readers.set(id, reader)
        this.#post({ kind: 'want', id, sentBytes })
      },
      stop: () => {
        this.#readers.delete(id)
        this.#post({ kind: 'stop', id })
      },
    })
    return { stream: { [Symbol.asyncIterator]: () => reader }, trailers: () => reader.trailers }
  }

  receive(message: BodyMessage): void {
    const { id } = message
    if (message.kind === 'want') void this.#send(id, message.sentBytes)
    else if (message.kind === 'stop') this.withdraw(id)
    else {
      const reader = this.#readers.get(id)
      if (message.kind !== 'bytes' && message.kind !== 'files') this.#readers.delete(id)
      reader?.receive(message)
    }
  }

  /** Ends the source of this side. */
  withdraw(id: number): void {
    const source = this.#sources.get(id)
    this.#end(id, source)
    void source?.iterator?.return?.().catch(() => {})
  }

  /** The other side is gone. */
  fail(error: Error): void {
    for (const id of [...this.#sources.keys()]) this.withdraw(id)
    for (const [id, reader] of this.#readers) reader.receive({ kind: 'broken', id, error: sentError(error) })
    this.#readers.clear()
  }

  #end(id: number, source: Source | undefined): void {
    if (source !== undefined && this.#sources.get(id) === source) this.#sources.delete(id)
    source?.ended?.()
  }

  async #send(id: number, sentBytes: number): Promise<void> {
    const source = this.#sources.get(id)
    if (source === undefined) {
      this.#post({ kind: 'broken', id, error: { message: 'the body is no longer available' } })
      return
    }
    try {
      if (source.files !== undefined) source.files.sentBytes = sentBytes
      source.files = undefined
      source.iterator ??= source.body[Symbol.asyncIterator]()
      const { done, value } = await source.iterator.next()
      if (this.#sources.get(id) !== source) return
      if (done) {
        this.#post({ kind: 'end', id, trailers: source.trailers?.() ?? [] })
        this.#end(id, source)
      } else if (value instanceof Uint8Array) {
        const bytes = new Uint8Array(value)
        this.#post({ kind: 'bytes', id, bytes }, [bytes.buffer])
      } else {
        source.files = value
        this.#post({ kind: 'files', id, parts: value.parts, length: value.length })
      }
    } catch (error) {
      if (this.#sources.get(id) !== source) return
      this.#post({ kind: 'broken', id, error: sentError(error) })
      this.#end(id, source)
    }
  }
}

type Received = Exclude<BodyMessage, { readonly kind: 'want' | 'stop' }>

class Reader implements AsyncIterator<BodyPart> {
  readonly #events: { want(sentBytes: number): void; stop(): void }
  #waiting: PromiseWithResolvers<IteratorResult<BodyPart>> | undefined
  #files: FileRun | undefined
  #hasEnded = false
  #error: Error | undefined
  trailers: readonly Field[] = []

  constructor(events: { want(sentBytes: number): void; stop(): void }) {
    this.#events = events
  }

  next(): Promise<IteratorResult<BodyPart>> {
    if (this.#error !== undefined) return Promise.reject(this.#error)
    if (this.#hasEnded) return Promise.resolve({ done: true, value: undefined })
    this.#waiting = Promise.withResolvers()
    this.#events.want(this.#files?.sentBytes ?? 0)
    return this.#waiting.promise
  }

  async return(): Promise<IteratorResult<BodyPart>> {
    if (!this.#hasEnded) this.#events.stop()
    this.#hasEnded = true
    this.#waiting?.resolve({ done: true, value: undefined })
    return { done: true, value: undefined }
  }

  receive(message: Received): void {
    const waiting = this.#waiting
    this.#waiting = undefined
    this.#files = undefined
    if (message.kind === 'bytes') waiting?.resolve({ done: false, value: message.bytes })
    else if (message.kind === 'files') {
      this.#files = { parts: message.parts, length: message.length, sentBytes: 0 }
      waiting?.resolve({ done: false, value: this.#files })
    } else {
      this.#hasEnded = true
      if (message.kind === 'end') {
        this.trailers = message.trailers
        waiting?.resolve({ done: true, value: undefined })
      } else {
        this.#error = receivedError(message.error)
        waiting?.reject(this.#error)
      }
    }
  }
}
