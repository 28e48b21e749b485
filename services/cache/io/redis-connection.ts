// One connection of a Redis client: reads commands, and writes the replies in the order of the commands.
//
// A value in memory is returned at once. Replies that are ready together are sent together. A client that sends faster
// than it reads has to wait, so that its commands and replies take a bounded amount of memory.

import type { Socket } from 'node:net'
import type { FairShare } from '../../../base/limits/fair-share.ts'
import { type CommandLimits, CommandReader } from '../redis-command-reader.ts'
import { type Reply, writeReply } from '../redis-protocol.ts'
import type { RedisSession } from '../redis-session.ts'
import { valueBytesMax } from '../redis-values.ts'

const commandBytesMax = 16 * 1024 * 1024
const replyBytesMax = 64 * 1024 * 1024
/** A connection is not read while this many commands, or commands of this size, wait for their replies. */
const pendingMax = 256
const pendingBytesMax = 4 * 1024 * 1024
const unsentBytesMax = 4 * 1024 * 1024
const lingerMs = 2000

export class RedisConnection {
  readonly #socket: Socket
  readonly #session: RedisSession
  readonly #memory: FairShare
  readonly #onBug: (error: unknown) => void
  #reader: CommandReader | undefined = new CommandReader()
  #unsent: Uint8Array[] = []
  #unsentBytes = 0
  #pending = 0
  #pendingBytes = 0
  /** Commands have taken this memory from the share of a site, or of an address before the password. */
  #reserved = { user: '', bytes: 0 }
  /** Commands after a password wait for its reply, because it changes the limits. */
  #isGreeting = false
  #isSending = false
  #last: Promise<void> = Promise.resolve()
  #onDrain: (() => void) | undefined
  #activeAt = performance.now()

  /** As in Redis, a client can send little before its password. */
  readonly #strangerLimits: CommandLimits = {
    argumentsMax: 10,
    argumentBytesMax: 16 * 1024,
    commandBytesMax,
    reserve: bytes => this.#reserve(`${this.#socket.remoteAddress}`, bytes),
  }
  readonly #limits: CommandLimits = {
    argumentsMax: 10_000,
    argumentBytesMax: valueBytesMax,
    commandBytesMax,
    reserve: bytes => this.#reserve(this.#session.site ?? '', bytes),
  }

  /** `memory` is shared by the commands of all connections. */
  constructor(socket: Socket, session: RedisSession, memory: FairShare, onBug: (error: unknown) => void) {
    this.#socket = socket
    this.#session = session
    this.#memory = memory
    this.#onBug = onBug
    socket.on('data', (chunk: Buffer) => {
      this.#activeAt = performance.now()
      this.#reader?.push(chunk)
      this.#read()
    })
    socket.on('drain', () => {
      this.#onDrain?.()
      this.#read()
    })
    socket.on('close', () => {
      this.#onDrain?.()
      this.#stopReading()
    })
  }

  /** Returns when the last command arrived or the last reply was sent, and undefined while a command runs. */
  get idleSince(): number | undefined {
    return this.#pending > 0 ? undefined : this.#activeAt
  }

  #isFull(): boolean {
    const isBusy = this.#isGreeting || this.#pending >= pendingMax || this.#pendingBytes > pendingBytesMax
    return isBusy || this.#isCongested()
  }

  #isCongested(): boolean {
    return this.#socket.writableLength + this.#unsentBytes > unsentBytesMax
  }

  #read(): void {
    const limits = this.#session.isAuthenticated ? this.#limits : this.#strangerLimits
    while (this.#reader !== undefined && !this.#isFull()) {
      const command = this.#reader.next(limits)
      if (command === undefined) break
      if ('error' in command) this.#refuse(command.error)
      else this.#run(command.words, command.bytes)
    }
    this.#flushSoon()
    if (this.#reader !== undefined && this.#isFull()) this.#socket.pause()
    else if (this.#socket.isPaused()) this.#socket.resume()
  }

  #run(words: readonly Buffer[], bytes: number): void {
    const name = words[0]?.toString('latin1').toLowerCase()
    const isFirstGet = name === 'get' && words.length === 2 && this.#pending === 0
    const value = isFirstGet ? this.#session.valueInMemory(words[1]!) : undefined
    if (name === undefined || value !== undefined) {
      if (value !== undefined) this.#add(value)
      this.#release(bytes)
      return
    }
    this.#pending++
    this.#pendingBytes += bytes
    this.#isGreeting = name === 'auth' || name === 'hello'
    const reply = this.#session.run(words)
    this.#last = this.#last
      .then(async () => {
        if (this.#isCongested()) await this.#drained()
        this.#add(await reply)
        this.#pending--
        this.#pendingBytes -= bytes
        this.#release(bytes)
        if (this.#pending === 0) this.#isGreeting = false
        this.#activeAt = performance.now()
        if (name === 'quit') this.#end()
        else this.#read()
      })
      .catch(error => {
        this.#onBug(error)
        this.#socket.destroy()
      })
  }

  #reserve(user: string, bytes: number): boolean {
    if (this.#reserved.bytes === 0) this.#reserved.user = user
    if (!this.#memory.acquire(this.#reserved.user, bytes)) return false
    this.#reserved.bytes += bytes
    return true
  }

  #release(bytes: number): void {
    this.#reserved.bytes -= bytes
    this.#memory.release(this.#reserved.user, bytes)
  }

  /** Drops an incomplete command at once. Commands that run keep their memory until they end. */
  #stopReading(): void {
    this.#reader = undefined
    void this.#last.then(() => this.#release(this.#reserved.bytes))
  }

  #add(reply: Reply): void {
    const { length } = this.#unsent
    writeReply(reply, this.#session.version, this.#unsent)
    let bytes = 0
    for (let i = length; i < this.#unsent.length; i++) bytes += this.#unsent[i]!.length
    if (bytes <= replyBytesMax) this.#unsentBytes += bytes
    else {
      this.#unsent.length = length
      this.#add({ error: `ERR the reply would be larger than ${replyBytesMax} bytes: ask for fewer keys` })
    }
  }

  async #drained(): Promise<void> {
    this.#flush()
    if (!this.#socket.writableNeedDrain) return
    await new Promise<void>(resolve => {
      this.#onDrain = resolve
    })
  }

  #flushSoon(): void {
    if (this.#isSending || this.#unsent.length === 0) return
    this.#isSending = true
    process.nextTick(() => {
      const wasCongested = this.#isCongested()
      this.#isSending = false
      this.#flush()
      if (wasCongested) this.#read()
    })
  }

  #flush(): void {
    const [parts, bytes] = [this.#unsent, this.#unsentBytes]
    this.#unsent = []
    this.#unsentBytes = 0
    if (bytes === 0 || !this.#socket.writable) return
    // Large replies are not copied: their parts are the values in memory.
    if (bytes <= valueBytesMax) this.#socket.write(Buffer.concat(parts, bytes))
    else {
      this.#socket.cork()
      for (const part of parts) this.#socket.write(part)
      this.#socket.uncork()
    }
  }

  #end(): void {
    this.#flush()
    this.#socket.end()
  }

  /** What still arrives is read and dropped, because the client's kernel would otherwise discard the error. */
  #refuse(error: string): void {
    this.#stopReading()
    this.#socket.setTimeout(lingerMs, () => this.#socket.destroy())
    this.#last = this.#last.then(() => {
      this.#add({ error: `ERR Protocol error: ${error}` })
      this.#end()
    })
  }
}
