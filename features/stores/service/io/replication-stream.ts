// Follows an engine as one of its replicas would (redis.io, "Redis replication"): the engine sends a snapshot, and then
// each change as a command. It counts the bytes of these commands, and calls the count its offset.
//
//   +FULLRESYNC id offset | $EOF:mark | RDB file | mark | commands

import { connect, type Socket } from 'node:net'
import { Readable } from 'node:stream'
import { Fault } from '../../../../base/fault.ts'
import { bytesOf } from '../redis-protocol.ts'

const markBytes = 40
const unreadBytesMax = 512 * 1024
/** The engine sends commands only after an acknowledgement that arrives when it has noticed the snapshot's end. */
const acknowledgeMs = 20

interface StreamOptions {
  /** With it, the stream carries changes and a snapshot without keys. Otherwise it ends after a snapshot. */
  readonly onChange?: () => void
  /** The version of Valkey that the replica claims to be. */
  readonly version?: string | undefined
}

export class ReplicationStream {
  /** Resolves with the offset at which the snapshot was taken. */
  readonly offset: Promise<number>
  /** Arrives only as fast as it is read, because a second copy of a store may not fit into memory. */
  readonly snapshot = new Readable({ highWaterMark: unreadBytesMax, read: () => void this.#socket.resume() })
  readonly #socket: Socket
  readonly #offset = Promise.withResolvers<number>()
  #take = this.#readHead
  #parts: Buffer[] = []
  #mark = Buffer.alloc(0)
  /** `#parts` holds the commands between these offsets. */
  #takenUpTo = 0
  #received = 0
  #wanted: (PromiseWithResolvers<void> & { readonly offset: number }) | undefined
  #timer: NodeJS.Timeout | undefined
  #failure: Fault | undefined
  readonly #onChange: () => void
  readonly #greetings: string[][]

  constructor(path: string, password: string, { onChange, version }: StreamOptions) {
    this.offset = this.#offset.promise
    this.offset.catch(() => {})
    this.snapshot.on('error', () => {})
    this.#onChange = onChange ?? (() => {})
    const only = onChange === undefined ? ['rdb-only', '1'] : ['rdb-filter-only', 'functions']
    this.#socket = connect(path)
    // The engine refuses PSYNC while it has unsent replies.
    this.#socket.write(bytesOf(['AUTH', '_edge', password]))
    this.#greetings = [
      ['CLIENT', 'NO-EVICT', 'on'],
      ['REPLCONF', 'capa', 'eof', ...only, ...(version === undefined ? [] : ['version', version])],
      ['PSYNC', '?', '-1'],
    ]
    this.#socket.on('data', (chunk: Buffer) => this.#take(chunk)).on('error', () => {})
    this.#socket.once('close', () => this.#fail('the engine has ended its replication'))
  }

  /** Returns the commands since the last call, up to an offset that the engine has named. Fault net/unreachable. */
  async upTo(offset: number): Promise<Buffer> {
    if (this.#failure !== undefined) throw this.#failure
    if (offset > this.#received) {
      this.#wanted = { ...Promise.withResolvers(), offset }
      await this.#wanted.promise
    }
    const all = this.#parts.length === 1 ? this.#parts[0]! : Buffer.concat(this.#parts)
    const length = offset - this.#takenUpTo
    this.#parts = length < all.length ? [all.subarray(length)] : []
    this.#takenUpTo = offset
    if (this.#parts.length > 0) this.#onChange()
    return all.subarray(0, length)
  }

  /** Lets WAIT return. Its reply is held back like any other until a majority has the changes. */
  acknowledge(): void {
    if (this.#socket.writable) this.#socket.write(bytesOf(['REPLCONF', 'ACK', `${this.#received}`]))
  }

  close(): void {
    this.#socket.destroy()
  }

  #readHead(chunk: Buffer): void {
    let rest = Buffer.concat([...this.#parts.splice(0), chunk])
    for (let end = rest.indexOf('\n'); end >= 0; end = rest.indexOf('\n')) {
      const line = rest.toString('latin1', 0, end).trim()
      rest = rest.subarray(end + 1)
      if (line === '+OK') this.#socket.write(bytesOf(this.#greetings.shift() ?? []))
      else if (line.startsWith('+FULLRESYNC '))
        this.#offset.resolve((this.#takenUpTo = this.#received = Number(line.split(' ')[2])))
      else if (line.startsWith('$EOF:')) {
        this.#mark = Buffer.from(line.slice(-markBytes), 'latin1')
        this.#take = this.#readSnapshot
        this.#take(rest)
        return
      } else if (line !== '') this.#fail(`the engine refuses its replication: ${line.slice(0, 200)}`)
    }
    this.#parts = [rest]
  }

  #readSnapshot(chunk: Buffer): void {
    // The mark may begin in the last chunk.
    const unsent = Buffer.concat([...this.#parts.splice(0), chunk])
    const tail = unsent.subarray(-markBytes)
    const isFull = unsent.length > markBytes && !this.snapshot.push(unsent.subarray(0, -markBytes))
    if (!tail.equals(this.#mark)) {
      this.#parts = [tail]
      if (isFull) this.#socket.pause()
      return
    }
    this.snapshot.push(null)
    this.#socket.resume()
    this.#take = this.#readChanges
    this.acknowledge()
    this.#timer = setInterval(() => this.#wanted && this.acknowledge(), acknowledgeMs)
  }

  #readChanges(chunk: Buffer): void {
    clearInterval(this.#timer)
    this.#parts.push(chunk)
    this.#received += chunk.length
    if (chunk.includes('GETACK')) this.acknowledge()
    if (this.#wanted === undefined) this.#onChange()
    else if (this.#received >= this.#wanted.offset) {
      this.#wanted.resolve()
      this.#wanted = undefined
    }
  }

  #fail(what: string): void {
    this.#failure ??= new Fault('net/unreachable', what)
    clearInterval(this.#timer)
    this.#socket.destroy()
    for (const waiting of [this.#offset, this.#wanted]) waiting?.reject(this.#failure)
    if (this.#take !== this.#readChanges) this.snapshot.destroy(this.#failure)
  }
}
