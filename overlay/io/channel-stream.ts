// A libp2p stream as a stream of Node.js, so that HTTP clients and servers can use it like a socket.

import { Duplex } from 'node:stream'
import type { Libp2p } from 'libp2p'

type Libp2pStream = Awaited<ReturnType<Libp2p['dialProtocol']>>

/** Wait for an answer after which the route is checked. */
export const overdueMs = 1000

/**
 * A `MuxedStream`, or the TLS socket of a bulk stream. The event `overdue` makes the channel check the route. The event
 * `superseded` tells the user of a relayed stream that a new one would be direct.
 */
export interface ChannelStream extends Duplex {
  setTimeout(ms: number, onTimeout?: () => void): this
}

/** Returns the bytes after the peer's reply, or undefined while the reply is incomplete. Throws for a refusal. */
type SkipReply = (received: Buffer) => Buffer | undefined

export class MuxedStream extends Duplex implements ChannelStream {
  readonly #stream: Libp2pStream
  /** Whether the peer closed its side cleanly. Otherwise the end of the data means a broken connection. */
  #isComplete = false
  #isFull = false
  #isResuming = false
  #idleTimer: NodeJS.Timeout | undefined
  #overdueTimer: NodeJS.Timeout | undefined
  #reply: { readonly skip: SkipReply; received: Buffer } | undefined

  /** With `skip`, the data begins with a reply that readers do not get. The event `accepted` follows that reply. */
  constructor(stream: Libp2pStream, skip?: SkipReply) {
    super()
    this.#stream = stream
    this.#reply = skip && { skip, received: Buffer.alloc(0) }
    stream.addEventListener('message', ({ data }) => {
      this.noteReceived()
      // Joining the parts would copy them.
      for (const part of data instanceof Uint8Array ? [data] : data) this.#receive(part)
      if (!this.#isResuming) this.#pauseIfFull()
    })
    const events: EventTarget = stream
    events.addEventListener('superseded', () => this.emit('superseded'))
    stream.addEventListener('remoteCloseWrite', () => {
      this.#isComplete = true
    })
    stream.addEventListener('end', () => {
      if (!this.#isComplete || stream.status === 'aborted') return
      if (this.#reply === undefined) this.push(null)
      else this.destroy(new Error('the peer closed the stream'))
    })
    stream.addEventListener('close', ({ error }) => {
      if (this.#isComplete && stream.status !== 'aborted') this.#resume()
      else this.destroy(error ?? new Error('the connection to the peer was closed'))
    })
    // Readers and writers get errors from their own calls. An error without a listener would end the process.
    this.on('error', () => {})
  }

  /** Emits `timeout` after `ms` without traffic, as a socket does. 0 turns that off, and removes `onTimeout`. */
  setTimeout(ms: number, onTimeout?: () => void): this {
    clearTimeout(this.#idleTimer)
    this.#idleTimer = ms > 0 ? setTimeout(() => this.emit('timeout'), ms).unref() : undefined
    if (onTimeout === undefined) return this
    return ms > 0 ? this.once('timeout', onTimeout) : this.off('timeout', onTimeout)
  }

  override _read(): void {
    this.#resume()
  }

  override _writev(chunks: { chunk: Uint8Array }[], done: (error?: Error) => void): void {
    const stream = this.#stream
    this.noteSent()
    try {
      stream.send(chunks.length === 1 ? chunks[0]!.chunk : Buffer.concat(chunks.map(({ chunk }) => chunk)))
    } catch (error) {
      done(error as Error)
      return
    }
    const finish = (): void => {
      stream.removeEventListener('idle', finish)
      stream.removeEventListener('close', finish)
      // libp2p never sends data that is written while it reports `idle`.
      process.nextTick(done, stream.status === 'open' ? undefined : new Error('the peer closed the stream'))
    }
    if (stream.writeBufferLength === 0) done()
    else {
      stream.addEventListener('idle', finish)
      stream.addEventListener('close', finish)
    }
  }

  override _final(done: (error?: Error) => void): void {
    this.closeShared(done)
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearTimeout(this.#idleTimer)
    clearTimeout(this.#overdueTimer)
    this.#stream.abort(error ?? new Error('the stream is no longer needed'))
    done(error)
  }

  protected closeShared(done: (error?: Error) => void): void {
    // libp2p does not report an end that arrives while it reads the name of the protocol.
    if (this.#reply !== undefined) this.once('accepted', () => this.closeShared(done))
    else this.#stream.close().then(() => done(), done)
  }

  protected noteSent(): void {
    this.#idleTimer?.refresh()
    if (this.#stream.direction === 'outbound')
      this.#overdueTimer ??= setTimeout(() => this.emit('overdue'), overdueMs).unref()
  }

  protected noteReceived(): void {
    this.#idleTimer?.refresh()
    clearTimeout(this.#overdueTimer)
    this.#overdueTimer = undefined
  }

  #receive(part: Uint8Array): void {
    const reply = this.#reply
    if (reply === undefined) {
      this.#isFull = !this.push(part)
      return
    }
    let rest: Buffer | undefined
    try {
      reply.received = Buffer.concat([reply.received, part])
      rest = reply.skip(reply.received)
    } catch (error) {
      this.destroy(error as Error)
    }
    if (rest === undefined) return
    this.#reply = undefined
    this.emit('accepted')
    if (rest.length > 0) this.#receive(rest)
  }

  /** libp2p delivers waiting data inside `resume`, and loses a `pause` that is called from there. */
  #resume(): void {
    if (this.#stream.readStatus !== 'paused') return
    this.#isFull = false
    this.#isResuming = true
    try {
      this.#stream.resume()
    } catch (error) {
      if (!this.#isComplete) this.destroy(error as Error)
    }
    this.#isResuming = false
    this.#pauseIfFull()
  }

  #pauseIfFull(): void {
    if (this.#isFull && this.#stream.readStatus === 'readable') this.#stream.pause()
  }
}
