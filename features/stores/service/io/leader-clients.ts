// The Redis clients of this edge that use one leader. Each has its own connection to it, for transactions, blocking
// commands and subscriptions. Their other commands go over shared connections.
//
// A client uses one connection at a time, and changes only when it has all replies, so its commands keep their order.

import type { Duplex } from 'node:stream'
import type { Share } from '../../../../base/limits/fair-share.ts'
import { ClientState, countShareable } from '../client-state.ts'
import { MultiplexedConnection, type Sharer } from './multiplexed-connection.ts'

export interface LeaderClientsOptions {
  /** Opens a connection to the leader. Resolves to undefined if it cannot be reached. */
  readonly connect: () => Promise<Duplex | undefined>
  /** A shared connection cannot wait for a slow client, so the replies that wait for one take this memory. */
  readonly memory: Share
  /** Called when the last client disconnects. */
  readonly onEmpty: () => void
}

/** A client with more unanswered commands, or larger ones, makes good use of its own connection. */
const sharedCommandsMax = 32
const sharedBytesMax = 16 * 1024
/**
 * Large replies delay all clients of a connection, and the engine closes it at its limit. So a client shares only as
 * many commands at once as it has had small replies, and needs this many small ones after a large one.
 */
const smallRepliesAfterLarge = 1000
const largeReplyBytes = 32 * 1024

export class LeaderClients {
  readonly #options: LeaderClientsOptions
  readonly #shared = new Map<string, MultiplexedConnection>()
  #count = 0

  constructor(options: LeaderClientsOptions) {
    this.#options = options
  }

  /** Takes over a paused client that has sent `first`, and its own connection. */
  add(socket: Duplex, own: Duplex, first: Buffer): void {
    const leave = (): void => {
      own.destroy()
      if (--this.#count > 0) return
      for (const connection of this.#shared.values()) connection.close()
      this.#options.onEmpty()
    }
    this.#count++
    if (socket.destroyed) leave()
    else new Client(socket.once('close', leave), own, this.#options.memory, this.#sharedFor).start(first)
  }

  /** Returns a free connection. One that is missing is opened for later commands, unless the client is alone. */
  readonly #sharedFor = (session: string): MultiplexedConnection | undefined => {
    const known = this.#shared.get(session)
    if (known !== undefined && !known.isClosed) return known.isFree ? known : undefined
    if (this.#count > 1)
      this.#shared.set(session, new MultiplexedConnection(this.#options.connect(), session))
    return undefined
  }
}

class Client implements Sharer {
  readonly #socket: Duplex
  readonly #own: Duplex
  readonly #memory: Share
  readonly #sharedFor: (session: string) => MultiplexedConnection | undefined
  readonly #state = new ClientState()
  /** Commands in flight on a shared connection. */
  #unanswered = 0
  /** Input that needs the dedicated connection, held until `#unanswered` is 0. The socket is paused meanwhile. */
  #waiting: Buffer | undefined
  /** Current limit for `#unanswered`. */
  #allowance = 0

  constructor(
    socket: Duplex,
    own: Duplex,
    memory: Share,
    sharedFor: (session: string) => MultiplexedConnection | undefined,
  ) {
    this.#socket = socket
    this.#own = own
    this.#memory = memory
    this.#sharedFor = sharedFor
  }

  start(first: Buffer): void {
    const socket = this.#socket
    const own = this.#own
    own.on('data', (chunk: Buffer) => {
      this.#adjustAllowance(chunk, this.#state.receive(chunk))
      if (socket.writable && !socket.write(chunk)) own.pause()
    })
    own.on('drain', () => this.#waiting ?? socket.resume()).once('end', () => own.destroy())
    // What still arrives is read and dropped, because the client's kernel would otherwise discard the last reply.
    own.once('close', () => (own.readableEnded ? socket.end().resume() : socket.destroy()))
    socket.on('data', (chunk: Buffer) => this.#send(chunk)).on('drain', () => own.resume())
    socket.once('end', () => this.#continue()).resume()
    this.#send(first)
    this.#continue()
  }

  receive(bytes: Buffer, count: number): void {
    const socket = this.#socket
    if (!socket.writable) return
    if (!socket.writableNeedDrain) socket.write(bytes)
    else if (this.#memory.acquire(bytes.length)) socket.write(bytes, () => this.#memory.release(bytes.length))
    else this.close()
    this.#unanswered -= count
    this.#adjustAllowance(bytes, count)
    this.#continue()
  }

  close(): void {
    this.#socket.destroy()
  }

  #adjustAllowance(replies: Buffer, count: number): void {
    const isLarge = replies.length >= largeReplyBytes
    this.#allowance = isLarge ? -smallRepliesAfterLarge : Math.min(sharedCommandsMax, this.#allowance + count)
  }

  #send(chunk: Buffer): void {
    if (this.#own.destroyed) return
    const { session } = this.#state
    const mayShare =
      session !== undefined && chunk.length <= sharedBytesMax && !this.#socket.writableNeedDrain
    const count = mayShare ? countShareable(chunk) : 0
    const shared = count > 0 && this.#unanswered + count <= this.#allowance && this.#sharedFor(session!)
    if (shared) {
      this.#unanswered += count
      shared.send(this, chunk, count)
    } else if (this.#unanswered > 0) {
      this.#waiting = chunk
      this.#socket.pause()
    } else {
      this.#state.send(chunk)
      if (!this.#own.write(chunk)) this.#socket.pause()
    }
  }

  /** Passes on what has waited for the shared connection: a chunk, and the end of the client's commands. */
  #continue(): void {
    if (this.#unanswered > 0 || this.#socket.destroyed) return
    const waiting = this.#waiting
    if (waiting !== undefined) {
      this.#waiting = undefined
      this.#socket.resume()
      this.#send(waiting)
    }
    if (this.#unanswered === 0 && this.#socket.readableEnded && this.#own.writable) this.#own.end()
  }
}
