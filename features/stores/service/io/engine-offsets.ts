// Asks an engine how far its replication stream has got. Each group of replies waits for that, so the question does not
// pass through a client library.

import { connect, type Socket } from 'node:net'
import { Fault } from '../../../../base/fault.ts'
import { bytesOf } from '../redis-protocol.ts'

const question = bytesOf(['ROLE'])
/** Matches an error or the offset, which is the reply's only integer: the replicas follow as strings. */
const offsetOrError = /^:(\d+)\r\n|^-(.*)\r\n/m

export class EngineOffsets {
  readonly #socket: Socket
  #unread = ''
  #wanted: PromiseWithResolvers<number> | undefined
  #failure: Fault | undefined

  constructor(path: string, password: string) {
    this.#socket = connect(path).setEncoding('latin1')
    this.#socket.write(
      Buffer.concat(
        [
          ['AUTH', '_edge', password],
          ['CLIENT', 'NO-EVICT', 'on'],
        ].map(bytesOf),
      ),
    )
    this.#socket.on('data', (text: string) => this.#read(text)).on('error', () => {})
    this.#socket.once('close', () => this.#fail('it has closed the connection'))
  }

  /** Calls must not overlap. Fault net/unreachable. */
  next(): Promise<number> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    this.#wanted = Promise.withResolvers()
    this.#socket.write(question)
    return this.#wanted.promise
  }

  #read(text: string): void {
    this.#unread += text
    const [found, offset, error] = offsetOrError.exec(this.#unread) ?? []
    if (found === undefined) return
    this.#unread = ''
    if (error === undefined) this.#wanted?.resolve(Number(offset))
    else this.#fail(error)
  }

  #fail(what: string): void {
    this.#failure ??= new Fault('net/unreachable', `the engine of the store fails: ${what}`)
    this.#wanted?.reject(this.#failure)
    this.#socket.destroy()
  }
}
