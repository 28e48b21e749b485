// One connection of a Redis client. The edge reads commands until the password, and then hands the connection to the
// leader of the site's store. From there on, it only counts commands.

import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { isFault } from '../../../../base/fault.ts'
import { type CommandLimits, CommandReader } from '../redis-command-reader.ts'
import { bytesOf, type Reply } from '../redis-protocol.ts'
import { RedisScanner } from '../redis-scanner.ts'

type Validity = (() => boolean) | undefined

export interface ConnectionOptions {
  /** Returns whether the password is still valid, whenever it is called; undefined for a wrong one. */
  readonly authenticate: (user: string, password: string) => Validity | Promise<Validity>
  /** Returns where the values of a site are stored now. */
  readonly spaceOf: (site: string) => string
  /** Takes over a paused connection that has sent `first`. Fault net/unreachable, after which it is untouched. */
  readonly attach: (space: string, client: Duplex, first: Buffer) => Promise<void>
  readonly onCommands: (site: string, count: number) => void
  readonly onBug: (error: unknown) => void
}

/** As in Redis, a client can send little before its password. */
const unauthenticatedLimits: CommandLimits = {
  argumentsMax: 10,
  argumentBytesMax: 16 * 1024,
  commandBytesMax: 64 * 1024,
  reserve: () => true,
}
const refusedLimits: CommandLimits = {
  argumentsMax: 10_000,
  argumentBytesMax: 1024 * 1024,
  commandBytesMax: 1024 * 1024,
  reserve: () => true,
}
const lingerMs = 2000
const noAuthentication = { error: 'NOAUTH Authentication required.' }
/** Some libraries look for the first sentence, which is that of Redis. */
const wrongPassword = {
  error:
    'WRONGPASS invalid username-password pair or user is disabled. The user is the name of the site. ' +
    'A password is valid at one edge, and expires: `inxt redis` prints new ones. ' +
    'Only a private network takes a key as the password, with the scope "values".',
}

interface Site {
  readonly name: string
  readonly space: string
  readonly isValid: () => boolean
}

export class RedisConnection {
  readonly #socket: Socket
  readonly #options: ConnectionOptions
  #site: Site | undefined
  /** Time of the client's last input. */
  idleSince = performance.now()

  /** With `site`, the client needs no password. */
  constructor(socket: Socket, options: ConnectionOptions, site?: string) {
    this.#socket = socket.pause()
    this.#options = options
    if (site !== undefined) this.#admit(site, () => true)
    this.#serve().catch(error => {
      socket.destroy()
      options.onBug(error)
    })
  }

  checkPassword(): void {
    if (this.#site?.isValid() === false) this.#socket.destroy()
  }

  async #serve(): Promise<void> {
    const socket = this.#socket
    const { attach, onCommands } = this.#options
    const begun = this.#site === undefined ? await this.#greet() : Buffer.alloc(0)
    // The reply to AUTH does not wait for a leader, so that no client takes a missing one for a wrong password.
    const first = begun?.length === 0 ? await this.#nextChunk() : begun
    if (first === undefined) return
    const { name, space } = this.#site!
    const counter = new RedisScanner('commands')
    const count = (chunk: Buffer): void => {
      this.idleSince = performance.now()
      onCommands(name, counter.count(chunk))
    }
    count(first)
    socket.on('data', count)
    try {
      await attach(space, socket, first)
    } catch (error) {
      if (!isFault(error)) throw error
      socket.off('data', count)
      await this.#refuseAll({ error: `CLUSTERDOWN ${error.message}` }, first)
    }
  }

  /** Returns the bytes for the store that follow a valid password, or undefined if the connection ends before. */
  async #greet(): Promise<Buffer | undefined> {
    const reader = new CommandReader()
    for (;;) {
      const args = await this.#nextCommand(reader, unauthenticatedLimits)
      if (args === undefined) return undefined
      const [name, ...texts] = args.map((arg, i) => (i === 0 ? `${arg}`.toLowerCase() : `${arg}`))
      const at = name === 'hello' ? texts.findIndex((text, i) => i > 0 && /^auth$/i.test(text)) : -1
      if (name === 'quit') return this.#end({ status: 'OK' })
      if (name === 'auth' && texts.length !== 1 && texts.length !== 2)
        this.#send({ error: 'ERR syntax error' })
      else if (name !== 'auth' && at < 0) this.#send(noAuthentication)
      else {
        const refusal = await this.#authenticate(texts.slice(at + 1, at + 3))
        if (refusal !== undefined || name === 'auth') this.#send(refusal ?? { status: 'OK' })
        if (refusal !== undefined) continue
        // A password is valid at this edge only, and so is not passed on.
        const hello = name === 'hello' ? [bytesOf(['HELLO', ...texts.toSpliced(at, 3)])] : []
        return Buffer.concat([...hello, reader.rest()])
      }
    }
  }

  #admit(name: string, isValid: () => boolean): void {
    const { spaceOf } = this.#options
    const space = spaceOf(name)
    this.#site = { name, space, isValid: () => isValid() && spaceOf(name) === space }
  }

  async #authenticate([name, password]: readonly string[]): Promise<Reply | undefined> {
    const { authenticate } = this.#options
    try {
      const isValid = password === undefined ? undefined : await authenticate(name!, password)
      if (isValid === undefined) return wrongPassword
      this.#admit(name!, isValid)
      return undefined
    } catch (error) {
      if (isFault(error)) return { error: `CLUSTERDOWN ${error.message}` }
      throw error
    }
  }

  /**
   * Refuses the commands that have arrived, and closes the connection. It must not reach a store later, because it may
   * have missed a SELECT or a MULTI.
   */
  async #refuseAll(refusal: Reply, first: Buffer): Promise<void> {
    const reader = new CommandReader()
    reader.push(first)
    let isInTransaction = false
    do {
      const args = await this.#nextCommand(reader, refusedLimits)
      if (args === undefined) return
      const name = `${args[0]}`.toLowerCase()
      isInTransaction = name === 'multi' || (isInTransaction && name !== 'exec' && name !== 'discard')
      this.#send(refusal)
    } while (isInTransaction || reader.rest().length + this.#socket.readableLength > 0)
    this.#end()
  }

  async #nextCommand(reader: CommandReader, limits: CommandLimits): Promise<readonly Buffer[] | undefined> {
    for (;;) {
      const command = reader.next(limits)
      if (command !== undefined && 'error' in command)
        return this.#end({ error: `ERR Protocol error: ${command.error}` })
      if (command?.args.length) return command.args
      if (command !== undefined) continue
      const chunk = await this.#nextChunk()
      if (chunk === undefined) return undefined
      reader.push(chunk)
    }
  }

  /** A client that does not read its replies is not read either. */
  async #nextChunk(): Promise<Buffer | undefined> {
    const socket = this.#socket
    if (socket.writableNeedDrain) await this.#next('drain')
    if (socket.destroyed) return undefined
    if (socket.readableEnded) return this.#end()
    const next = this.#next('data')
    socket.resume()
    return (await next) ?? this.#end()
  }

  #next(event: 'data' | 'drain'): Promise<Buffer | undefined> {
    const socket = this.#socket
    return new Promise(resolve => {
      const done = (chunk?: unknown): void => {
        socket.pause().off(event, done).off('end', done).off('close', done)
        resolve(chunk instanceof Buffer ? chunk : undefined)
      }
      socket.on(event, done).on('end', done).on('close', done)
    })
  }

  #send(reply: Reply): void {
    if (this.#socket.writable) this.#socket.write(bytesOf(reply))
  }

  /** What still arrives is read and dropped, because the client's kernel would otherwise discard the last reply. */
  #end(reply?: Reply): undefined {
    if (reply !== undefined) this.#send(reply)
    this.#socket.setTimeout(lingerMs, () => this.#socket.destroy())
    this.#socket.end().resume()
    return undefined
  }
}
