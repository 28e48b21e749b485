// Redis clients that read values which are in the memory of this edge: the add-on receives their commands, and answers
// such GETs by itself (native/redis.cc). That takes a fifth of the CPU time.
//
// The add-on forgets a value before it changes, and every second. Then, and for all other commands, the connection gets
// what arrived, as from its socket.

import type { Socket } from 'node:net'
import { descriptorOf, handleOf } from '../../../base/io/socket-handle.ts'
import type { ReadyAnswer } from '../redis-session.ts'
import { type NativeRedis, type NativeServer, nativeRedis } from './native-redis.ts'

/** The sizes are those of the add-on. */
const connectionsMax = 4096
const inputBytes = 64 * 1024
const outputBytes = 256 * 1024

/** GETs one after the other, with which a connection counts as busy. */
const busyReads = 8
const passwordMs = 1000

/** What all connections of a server share. */
export class ReadyValues {
  readonly #native: NativeRedis
  readonly #server: NativeServer
  readonly #input = Buffer.allocUnsafeSlow(inputBytes)
  readonly #output = Buffer.allocUnsafeSlow(outputBytes)
  readonly #answered = new Uint32Array(connectionsMax)
  readonly #connections: (ReadingClient | undefined)[] = []
  readonly #free: number[] = []
  readonly #sites = new Map<string, number>()

  /** Undefined without the add-on. */
  static open(): ReadyValues | undefined {
    const native = nativeRedis()
    return native && new ReadyValues(native)
  }

  constructor(native: NativeRedis) {
    this.#native = native
    this.#server = native.open(this.#onEvent.bind(this), this.#input, this.#output, this.#answered)
  }

  /** Returns the number of the connection, or undefined if it remains with its socket. */
  join(client: ReadingClient, descriptor: number, site: string): number | undefined {
    const number = this.#free.pop() ?? this.#connections.length
    if (number >= connectionsMax) return undefined
    this.#connections[number] = client
    if (this.#native.watch(this.#server, number, descriptor, this.#numberOf(site))) return number
    this.leave(number)
    return undefined
  }

  leave(number: number): void {
    this.#native.leave(this.#server, number)
    this.#connections[number] = undefined
    this.#free.push(number)
  }

  renew(number: number): void {
    this.#native.renew(this.#server, number, passwordMs)
  }

  /** Begins again after 2^32. */
  answeredOn(number: number): number {
    return this.#answered[number]!
  }

  set(site: string, key: string, { value, keepMs }: ReadyAnswer): void {
    this.#native.set(this.#server, this.#numberOf(site), key, value, keepMs)
  }

  remove(site: string, key: string): void {
    const number = this.#sites.get(site)
    if (number !== undefined) this.#native.remove(this.#server, number, key)
  }

  close(): void {
    this.#native.close(this.#server)
  }

  /** Returns what the system did not take. */
  send(socket: Socket, bytes: Uint8Array): Uint8Array {
    const descriptor = socket.writableLength === 0 ? descriptorOf(socket) : undefined
    return descriptor === undefined ? bytes : bytes.subarray(this.#native.send(descriptor, bytes))
  }

  #numberOf(site: string): number {
    const number = this.#sites.get(site) ?? this.#sites.size
    this.#sites.set(site, number)
    return number
  }

  #onEvent(number: number, receivedBytes: number, sentBytes: number, outputBytes: number): void {
    const client = this.#connections[number]
    if (receivedBytes > 0) client?.receive(Buffer.from(this.#input.subarray(0, receivedBytes)))
    else client?.leave(Buffer.from(this.#output.subarray(sentBytes, outputBytes)))
  }
}

/** One connection without TLS. */
export class ReadingClient {
  readonly #socket: Socket
  readonly #shared: ReadyValues
  readonly receive: (bytes: Buffer) => void
  readonly #onAnswered: (count: number) => void
  /** Set while the add-on receives the commands. */
  #number: number | undefined
  #reads = 0
  #countedUntil = 0

  /** `receive` gets all commands that the add-on does not answer; `onAnswered` the number of the others. */
  constructor(
    socket: Socket,
    shared: ReadyValues,
    receive: (bytes: Buffer) => void,
    onAnswered: (count: number) => void,
  ) {
    this.#socket = socket
    this.#shared = shared
    this.receive = receive
    this.#onAnswered = onAnswered
    socket.once('close', () => this.leave())
  }

  /** Call it for each GET that was answered from memory. */
  answered(site: string, key: string, answer: ReadyAnswer): void {
    if (++this.#reads >= busyReads && answer.keepMs > 0) this.#shared.set(site, key, answer)
  }

  /** Call it when all commands that arrived are answered and sent. */
  rest(site: string): void {
    if (this.#number !== undefined) this.#shared.renew(this.#number)
    else if (this.#reads >= busyReads) this.#join(site)
  }

  /** The socket is read by Node.js again. `rest` is sent before. */
  leave(rest?: Uint8Array): void {
    this.#reads = 0
    if (this.#number === undefined) return
    this.count()
    this.#shared.leave(this.#number)
    this.#number = undefined
    if (this.#socket.destroyed) return
    handleOf(this.#socket)?.readStart()
    if (rest !== undefined && rest.length > 0) this.#socket.write(rest)
  }

  /** Returns how many commands the add-on has answered since the last call. */
  count(): number {
    if (this.#number === undefined) return 0
    const until = this.#shared.answeredOn(this.#number)
    const count = (until - this.#countedUntil) >>> 0
    this.#countedUntil = until
    if (count > 0) this.#onAnswered(count)
    return count
  }

  #join(site: string): void {
    const [handle, descriptor] = [handleOf(this.#socket), descriptorOf(this.#socket)]
    if (handle === undefined || descriptor === undefined) return
    const number = this.#shared.join(this, descriptor, site)
    if (number === undefined) return
    handle.readStop()
    this.#number = number
    this.#countedUntil = this.#shared.answeredOn(number)
    this.#shared.renew(number)
  }
}
