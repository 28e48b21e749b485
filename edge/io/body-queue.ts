// A body between the connection that receives it and the code that reads it: a queue with an end.
//
// The connection adds chunks, the reader takes them, and `consumed` reports the taken bytes, so that the connection can
// let the sender continue. The flow-control window limits unread data.

import type { Field } from '../semantics/message.ts'

export interface BodyQueueEvents {
  /** Called when a reader starts. */
  requested?(): void
  consumed(bytes: number): void
  /** Called when the reader stops before the end. */
  abandoned?(): void
}

export class BodyQueue {
  readonly #events: BodyQueueEvents
  #chunks: Uint8Array[] = []
  /** `discarded`: nobody reads any more, but the sender has not finished. */
  #state: 'open' | 'discarded' | 'ended' | { error: Error } = 'open'
  #isRequested = false
  #wake: (() => void) | undefined
  #trailers: readonly Field[] = []
  readonly stream: AsyncIterable<Uint8Array> = {
    [Symbol.asyncIterator]: () => ({ next: () => this.#next(), return: () => this.#return() }),
  }

  constructor(events: BodyQueueEvents) {
    this.#events = events
  }

  get hasEnded(): boolean {
    return this.#state !== 'open' && this.#state !== 'discarded'
  }

  /** The reader waits for a chunk that has not arrived. */
  get isAwaited(): boolean {
    return this.#wake !== undefined && this.#state === 'open'
  }

  get trailers(): readonly Field[] {
    return this.#trailers
  }

  push(bytes: Uint8Array): void {
    if (this.#state === 'discarded') {
      this.#events.consumed(bytes.length)
      return
    }
    this.#chunks.push(bytes)
    this.#wake?.()
  }

  end(trailers: readonly Field[] = []): void {
    if (!this.hasEnded) this.#state = 'ended'
    this.#trailers = trailers
    this.#wake?.()
  }

  fail(error: Error): void {
    if (!this.hasEnded) this.#state = { error }
    this.#wake?.()
  }

  /** Drops what was not read, and what still arrives. */
  discard(): void {
    const chunks = this.#chunks
    this.#chunks = []
    if (this.#state === 'open') this.#state = 'discarded'
    for (const { length } of chunks) this.#events.consumed(length)
    this.#wake?.()
  }

  async #next(): Promise<IteratorResult<Uint8Array>> {
    if (!this.#isRequested) {
      this.#isRequested = true
      this.#events.requested?.()
    }
    while (this.#chunks.length === 0 && this.#state === 'open') {
      await new Promise<void>(resolve => {
        this.#wake = resolve
      })
      this.#wake = undefined
    }
    const value = this.#chunks.shift()
    if (value !== undefined) {
      this.#events.consumed(value.length)
      return { done: false, value }
    }
    if (typeof this.#state === 'object') throw this.#state.error
    return { done: true, value: undefined }
  }

  async #return(): Promise<IteratorResult<Uint8Array>> {
    if (this.#state === 'open') this.#events.abandoned?.()
    this.discard()
    return { done: true, value: undefined }
  }
}
