// One connection to the leader of a store that carries the commands of many clients. What they send in one turn of the
// event loop leaves in one write, which saves each of them several system calls at the edges and in the engine.

import type { Duplex } from 'node:stream'
import { bytesOf } from '../redis-protocol.ts'
import { RedisScanner } from '../redis-scanner.ts'

export interface Sharer {
  /** Takes the next bytes of its replies, in which `count` of them end. */
  receive(bytes: Buffer, count: number): void
  /** Called if the connection closes before the replies arrive. */
  close(): void
}

/** New commands do not queue behind the replies of a client that have reached this size. */
const largeBytes = 256 * 1024
const minus = 0x2d

export class MultiplexedConnection {
  readonly #scanner = new RedisScanner('replies')
  /** Queue of clients waiting for replies, starting at index `#next`. */
  #turns: { readonly sharer: Sharer; count: number }[] = []
  #next = 0
  #turnBytes = 0
  #unsent: Buffer[] = []
  #stream: Duplex | undefined
  #isReady = false
  #isClosed = false

  /** `session` has the protocol and the database. */
  constructor(opening: Promise<Duplex | undefined>, session: string) {
    const [protocol, database] = session.split(' ')
    const close = (): void => this.close()
    opening.then(stream => {
      this.#stream = stream?.on('data', (chunk: Buffer) => this.#read(chunk))
      if (stream === undefined || this.#isClosed) return close()
      stream.once('end', close).once('close', close)
      for (const args of [
        ['HELLO', protocol!],
        ['SELECT', database!],
      ])
        this.#prepare(args)
    }, close)
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Whether it takes commands now. */
  get isFree(): boolean {
    return (
      this.#isReady && !this.#isClosed && this.#turnBytes < largeBytes && !this.#stream!.writableNeedDrain
    )
  }

  /** The bytes must be `count` whole commands that have one reply each. */
  send(sharer: Sharer, commands: Buffer, count: number): void {
    this.#turns.push({ sharer, count })
    if (this.#unsent.push(commands) === 1) setImmediate(() => this.#flush())
  }

  close(): void {
    this.#isClosed = true
    this.#stream?.destroy()
    for (const { sharer } of this.#turns.splice(this.#next)) sharer.close()
  }

  #prepare(args: string[]): void {
    let isFirst = true
    const receive = (bytes: Buffer, count: number): void => {
      if (isFirst && bytes[0] === minus) this.close()
      isFirst = false
      this.#isReady = count > 0 && this.#next === this.#turns.length
    }
    this.send({ receive, close() {} }, bytesOf(args), 1)
  }

  #flush(): void {
    const commands = this.#unsent
    this.#unsent = []
    if (!this.#isClosed) this.#stream!.write(commands.length === 1 ? commands[0] : Buffer.concat(commands))
  }

  #read(chunk: Buffer): void {
    for (let start = 0; start < chunk.length && !this.#isClosed;) {
      const turn = this.#turns[this.#next]
      if (turn === undefined) {
        this.close()
        return
      }
      let end = start
      let count = 0
      while (count < turn.count && end < chunk.length) {
        end = this.#scanner.end(chunk, end)
        if (end < 0) end = chunk.length
        else count++
      }
      turn.count -= count
      this.#turnBytes = turn.count === 0 ? 0 : this.#turnBytes + end - start
      if (turn.count === 0) this.#next++
      turn.sharer.receive(chunk.subarray(start, end), count)
      start = end
    }
    this.#turns = this.#turns.slice(this.#next)
    this.#next = 0
  }
}
