// Bodies that cross between threads, with a window as in HTTP/2, so that a slow reader slows its source.
//
// Each side has at most one source and one reader for a request: the client's body goes one way, and that of the
// response the other.

import { markDisposable } from '../../../base/disposable-bytes.ts'
import { Fault } from '../../../base/fault.ts'
import type { BodyPart, FileRun } from '../../../base/file-part.ts'
import { receivedError, sentError } from '../../../base/io/threads/sent-error.ts'
import type { Field } from '../../semantics/message.ts'
import type { BodyMessage, Post } from './messages.ts'

interface OfferOptions {
  readonly trailers?: (() => readonly Field[]) | undefined
  /** Called once, when the other side needs nothing more. */
  readonly ended?: () => void
  /** Whether nothing else uses the chunks. Their buffers then move, and leave no garbage in this thread. */
  readonly ownsChunks?: boolean
}

interface Source extends OfferOptions {
  readonly body: AsyncIterable<BodyPart>
  iterator?: AsyncIterator<BodyPart>
  /** The last part, until its reader has said how much of it was used. */
  files?: FileRun | undefined
  allowedBytes: number
  isSending: boolean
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
  #error: Error | undefined

  constructor(post: Post<BodyMessage>) {
    this.#post = post
  }

  /** Lets the other side read `body`. */
  offer(id: number, body: AsyncIterable<BodyPart>, options: OfferOptions = {}): void {
    this.#sources.set(id, { ...options, body, allowedBytes: 0, isSending: false })
    if (this.#error !== undefined) this.withdraw(id)
  }

  /** Returns the body that the other thread offers. From the first read on, it may be `windowBytes` ahead. */
  read(id: number, windowBytes = 1): RemoteBody {
    const reader: Reader = new Reader(windowBytes, {
      want: (bytes, sentBytes) => {
        if (this.#error !== undefined)
          return reader.receive({ kind: 'broken', id, error: sentError(this.#error) })
        this.#readers.set(id, reader)
        this.#post({ kind: 'want', id, bytes, sentBytes })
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
    if (message.kind === 'want') this.#allow(message)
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
    if (source === undefined) return
    if (source.iterator !== undefined) this.#refuse(id)
    this.#end(id, source)
    // The server drops an unread request body itself, while that of a response may hold a connection or a file.
    const iterator = source.iterator ?? (source.ended && source.body[Symbol.asyncIterator]())
    void iterator?.return?.().catch(() => {})
  }

  /** The other side is gone. */
  fail(error: Error): void {
    this.#error = error
    for (const id of [...this.#sources.keys()]) this.withdraw(id)
    for (const [id, reader] of this.#readers) reader.receive({ kind: 'broken', id, error: sentError(error) })
    this.#readers.clear()
  }

  #refuse(id: number): void {
    const error = sentError(new Fault('net/unreachable', 'The request ended before its body was read.'))
    this.#post({ kind: 'broken', id, error })
  }

  #end(id: number, source: Source): void {
    this.#sources.delete(id)
    source.ended?.()
  }

  #allow({ id, bytes, sentBytes }: BodyMessage & { kind: 'want' }): void {
    const source = this.#sources.get(id)
    if (source === undefined) {
      this.#refuse(id)
      return
    }
    source.allowedBytes += bytes
    if (source.files !== undefined && sentBytes !== undefined) {
      source.files.sentBytes = sentBytes
      source.files = undefined
    }
    if (!source.isSending) void this.#send(id, source)
  }

  async #send(id: number, source: Source): Promise<void> {
    source.isSending = true
    try {
      source.iterator ??= source.body[Symbol.asyncIterator]()
      while (source.allowedBytes > 0 && source.files === undefined) {
        const { done, value } = await source.iterator.next()
        if (this.#sources.get(id) !== source) return
        if (done) {
          this.#post({ kind: 'end', id, trailers: source.trailers?.() ?? [] })
          return this.#end(id, source)
        }
        this.#sendPart(id, source, value)
      }
    } catch (error) {
      if (this.#sources.get(id) !== source) return
      this.#post({ kind: 'broken', id, error: sentError(error) })
      this.#end(id, source)
    }
    source.isSending = false
  }

  #sendPart(id: number, source: Source, part: BodyPart): void {
    if (part instanceof Uint8Array) {
      const isMoved = source.ownsChunks && part.length > 0 && part.length === part.buffer.byteLength
      const bytes = isMoved ? part : new Uint8Array(part)
      source.allowedBytes -= costOf(bytes)
      this.#post({ kind: 'bytes', id, bytes }, [bytes.buffer as ArrayBuffer])
    } else {
      source.files = part
      this.#post({ kind: 'files', id, parts: part.parts, length: part.length })
    }
  }
}

/** The minimum bounds the number of tiny chunks in a window. */
const costOf = ({ length }: Uint8Array): number => Math.max(length, 1024)

type Received = Exclude<BodyMessage, { readonly kind: 'want' | 'stop' }>

interface ReaderEvents {
  want(bytes: number, sentBytes: number | undefined): void
  stop(): void
}

class Reader implements AsyncIterator<BodyPart> {
  readonly #windowBytes: number
  readonly #events: ReaderEvents
  #parts: BodyPart[] = []
  /** Room in the window that the source does not know of yet. */
  #freeBytes: number
  #files: FileRun | undefined
  #end: 'ended' | Error | undefined
  #wake: (() => void) | undefined
  trailers: readonly Field[] = []

  constructor(windowBytes: number, events: ReaderEvents) {
    this.#windowBytes = this.#freeBytes = windowBytes
    this.#events = events
  }

  async next(): Promise<IteratorResult<BodyPart>> {
    if (this.#end === undefined && (this.#files !== undefined || 2 * this.#freeBytes >= this.#windowBytes)) {
      this.#events.want(this.#freeBytes, this.#files?.sentBytes)
      this.#freeBytes = 0
      this.#files = undefined
    }
    if (this.#parts.length === 0 && this.#end === undefined)
      await new Promise<void>(resolve => {
        this.#wake = resolve
      })
    const value = this.#parts.shift()
    if (value === undefined) {
      if (this.#end instanceof Error) throw this.#end
      return { done: true, value }
    }
    if (value instanceof Uint8Array) this.#freeBytes += costOf(value)
    else this.#files = value
    return { done: false, value }
  }

  async return(): Promise<IteratorResult<BodyPart>> {
    if (this.#end === undefined) this.#events.stop()
    this.#end = 'ended'
    this.#parts = []
    this.#wake?.()
    return { done: true, value: undefined }
  }

  receive(message: Received): void {
    if (message.kind === 'bytes') {
      // Sockets deliver a Buffer, which a clone turns into a plain array.
      this.#parts.push(markDisposable(Buffer.from(message.bytes.buffer)))
    } else if (message.kind === 'files')
      this.#parts.push({ parts: message.parts, length: message.length, sentBytes: 0 })
    else if (message.kind === 'broken') this.#end = receivedError(message.error)
    else {
      this.#end = 'ended'
      this.trailers = message.trailers
    }
    this.#wake?.()
  }
}
