// Requests and responses over the channel between edges (peer-channel.ts).
//
// Opening a stream takes two round trips, so all requests of a service to one edge share a stream. Responses carry the
// number of their request and may come in any order.

import { Fault, isFault } from '../../base/fault.ts'
import type { PeerId } from '../peer-id.ts'
import { type ChannelMessage, faultIn, readMessage, writeMessage } from './channel-messages.ts'
import { type ChannelStream, overdueMs } from './channel-stream.ts'
import type { Caller, PeerChannel } from './peer-channel.ts'

export interface RequestService {
  readonly name: string
  /** The limit applies to a request and to a response. */
  readonly bytesMax: number
  /** Counted from when the stream is open. */
  readonly timeoutMs: number
  /** Whether the requests are large or many enough for a TLS connection of their own. */
  readonly isBulk?: boolean
  /** Answers a registered edge. A Fault reaches the edge that asks. */
  answer(request: Uint8Array, from: PeerId): Uint8Array | Promise<Uint8Array>
  readonly onBug: (error: unknown) => void
}

/** Concurrent requests per stream. Further ones are queued. */
const runningMax = 256
/** A peer that reads nothing cannot make this edge keep more bytes for it. */
const queuedBytesMax = 32 * 1024 * 1024
/** Errors may be longer than the limit of a service. */
const errorBytesMax = 4096
/** The side that asks closes an unused stream first, so that no request meets a stream that is closing. */
const idleMs = 300_000

export class PeerRequests {
  readonly #channel: Pick<PeerChannel, 'connect' | 'listen'>
  readonly #service: RequestService
  readonly #streams = new Map<PeerId, Promise<RequestStream>>()
  readonly #served = new Map<string, ChannelStream>()

  constructor(channel: Pick<PeerChannel, 'connect' | 'listen'>, service: RequestService) {
    this.#channel = channel
    this.#service = service
    channel.listen(service.name, { accept: from => stream => void this.#serve(stream, from) })
  }

  /** Faults: net/unreachable, and those of the other edge's `answer`. */
  async ask(peer: PeerId, request: Uint8Array): Promise<Uint8Array> {
    const known = this.#streams.get(peer)
    const stream = await (known ?? this.#open(peer))
    if (known === undefined || !stream.isClosed) return stream.ask(request, this.#service.timeoutMs)
    // The stream has just been closed, and nothing of this request was sent.
    if (this.#streams.get(peer) === known) this.#streams.delete(peer)
    return this.ask(peer, request)
  }

  #open(peer: PeerId): Promise<RequestStream> {
    const { name, bytesMax, isBulk } = this.#service
    const forget = (): void => void (this.#streams.get(peer) === opening && this.#streams.delete(peer))
    const opening: Promise<RequestStream> = this.#channel
      .connect(peer, name, '', { isBulk })
      .then(stream => new RequestStream(stream, `edge ${peer.slice(-8)}`, bytesMax, forget))
    opening.catch(forget)
    this.#streams.set(peer, opening)
    return opening
  }

  async #serve(stream: ChannelStream, { peer: from, isRelayed }: Caller): Promise<void> {
    // An edge opens another stream on a route only if it has lost the last one. More would let it fill the memory.
    const route = isRelayed ? `${from} relayed` : from
    this.#served.get(route)?.destroy()
    this.#served.set(route, stream)
    const running = new Set<Promise<void>>()
    try {
      while (stream.writableLength <= queuedBytesMax) {
        const done = this.#respond(stream, await readMessage(stream, this.#service.bytesMax), from)
        running.add(done)
        void done.then(() => running.delete(done))
        if (running.size >= runningMax) await Promise.race(running)
      }
    } catch {
      // The stream has ended, or its message was too large. The other edge notices either.
    }
    stream.destroy()
    if (this.#served.get(route) === stream) this.#served.delete(route)
  }

  async #respond(stream: ChannelStream, { id, payload }: ChannelMessage, from: PeerId): Promise<void> {
    try {
      writeMessage(stream, id, await this.#service.answer(payload, from))
    } catch (error) {
      if (!isFault(error)) this.#service.onBug(error)
      writeMessage(stream, id, isFault(error) ? error : new Fault('net/unreachable', 'the request failed'))
    }
  }
}

/** The asking side of one stream. */
class RequestStream {
  readonly #stream: ChannelStream
  readonly #edge: string
  readonly #bytesMax: number
  readonly #waiting = new Map<number, (outcome: Uint8Array | Fault) => void>()
  #lastId = 0

  constructor(stream: ChannelStream, edge: string, bytesMax: number, onClose: () => void) {
    this.#stream = stream.setTimeout(idleMs, () => stream.destroy())
    this.#edge = edge
    this.#bytesMax = bytesMax
    let isRetired = false
    // The event repeats. A request may be about to use this stream at the first one.
    stream.on('superseded', () => {
      if (isRetired && this.#waiting.size === 0) stream.destroy()
      isRetired = true
      onClose()
    })
    this.#receive().catch((error: Error) => {
      onClose()
      stream.destroy()
      for (const settle of this.#waiting.values()) settle(this.#unreachable(error.message))
    })
  }

  get isClosed(): boolean {
    return this.#stream.destroyed
  }

  ask(request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    if (request.length > this.#bytesMax)
      throw new Fault(
        'bytes/too-large',
        `the request has ${request.length} bytes, of ${this.#bytesMax} at most`,
      )
    if (this.#stream.destroyed || this.#stream.writableLength > queuedBytesMax)
      throw this.#unreachable('it does not read its requests')
    this.#lastId = (this.#lastId + 1) % 2 ** 32
    const id = this.#lastId
    return new Promise((resolve, reject) => {
      const firstMs = Math.min(overdueMs, timeoutMs)
      let timer = setTimeout(() => {
        this.#stream.emit('overdue')
        timer = setTimeout(() => settle(this.#unreachable('no response in time')), timeoutMs - firstMs)
      }, firstMs)
      const settle = (outcome: Uint8Array | Fault): void => {
        clearTimeout(timer)
        this.#waiting.delete(id)
        if (outcome instanceof Fault) reject(outcome)
        else resolve(outcome)
      }
      this.#waiting.set(id, settle)
      writeMessage(this.#stream, id, request)
    })
  }

  async #receive(): Promise<never> {
    for (;;) {
      const message = await readMessage(this.#stream, Math.max(this.#bytesMax, errorBytesMax))
      this.#waiting.get(message.id)?.(message.isError ? faultIn(message, this.#edge) : message.payload)
    }
  }

  #unreachable(why: string): Fault {
    return new Fault('net/unreachable', `${this.#edge}: ${why}`)
  }
}
