// DNS on a byte stream, over TCP or TLS (RFC 7766, RFC 7858 §3.3): answers are sent in the order of the queries, except
// those that the server has to wait for, which follow when they are ready (RFC 7766 §6.2.1.1).
//
// Time limits: a whole query or accepted answers reset the idle timeout, single bytes do not, and every connection has
// a maximum lifetime (RFC 7766 §6.2.3). Memory limit: a client that does not read its answers is not read from. At the
// end of the lifetime, answers in progress are still sent.

import type { Duplex } from 'node:stream'
import { isFault } from '../../base/fault.ts'
import type { Meter } from '../../base/meter.ts'
import type { ClientAddress, Transport } from '../authoritative/read-query.ts'
import { createFramer, type Framer, frame } from '../wire/stream-frame.ts'
import type { RespondLater } from './serve-options.ts'

export interface StreamLimits {
  /** RFC 7766 §6.2.3 recommends "a few seconds"; resolvers reconnect without harm. */
  readonly idleTimeoutMs: number
  /** Maximum lifetime of a connection, however busy it is. */
  readonly lifetimeMs: number
  readonly queriesPerConnectionMax: number
}

export const defaultStreamLimits: StreamLimits = {
  idleTimeoutMs: 10_000,
  lifetimeMs: 10 * 60_000, // one reconnection in ten minutes costs a busy resolver nothing
  queriesPerConnectionMax: 100_000,
}

/** A yielded promise delays the next message until it resolves. A rejection closes the connection. */
type Messages = Iterator<Uint8Array | Promise<void>, void, void>

/** Messages of one answer. The iterator runs to its end, or `return` is called when the client has left. */
export type Transfer = (packet: Uint8Array, client: ClientAddress) => Messages | undefined

export interface StreamOptions extends StreamLimits {
  readonly client: ClientAddress
  readonly transport: Transport
  readonly respond: RespondLater
  /** Called first for each query. Returns undefined to leave the query to `respond`. */
  readonly transfer?: Transfer
  readonly meter: Meter
  /** Called for every complete query. */
  readonly onQuery: () => void
}

/** Answers the queries on `socket` until the client leaves or a limit is reached. */
export function serveStream(socket: Duplex, options: StreamOptions): void {
  const { client, transport, meter } = options
  const framer = createFramer()
  const current: Current = { transfer: undefined, isPaused: false, waiting: 0 }
  const idle: NodeJS.Timeout = setTimeout(
    () => (current.isPaused ? idle.refresh() : socket.destroy()),
    options.idleTimeoutMs,
  )
  let queriesLeft = options.queriesPerConnectionMax
  const end = (): void => {
    queriesLeft = 0
    if (current.waiting > 0) return
    // An incomplete transfer must not look like a complete one.
    if (current.transfer === undefined) socket.end()
    else socket.destroy()
  }
  const lifetime = setTimeout(end, options.lifetimeMs)
  const sendLate = (late: Uint8Array | undefined): void => {
    current.waiting--
    if (socket.destroyed || !socket.writable) return
    idle.refresh()
    if (late === undefined) return void socket.destroy()
    socket.write(frame(late))
    if (queriesLeft <= 0) end()
    else proceed()
  }
  const answer = (packet: Uint8Array): Uint8Array | undefined | 'later' => {
    idle.refresh()
    options.onQuery()
    queriesLeft--
    current.transfer = options.transfer?.(packet, client)
    if (current.transfer !== undefined) return undefined
    const answer = options.respond(packet, client, transport)
    if (!(answer instanceof Promise)) return answer
    current.waiting++
    void answer.then(sendLate)
    return 'later'
  }
  const goOn = (): void => {
    current.isPaused = false
    if (socket.destroyed) return
    idle.refresh()
    proceed()
  }
  const proceed = (): void => {
    const outcome = answerAll(socket, framer, current, answer)
    if (outcome instanceof Promise) void outcome.then(goOn, () => socket.destroy())
    if (outcome === 'invalid') socket.destroy()
    else if (current.transfer !== undefined) socket.pause()
    else if (queriesLeft <= 0) end()
    else if (outcome === 'full') socket.pause()
    else socket.resume()
  }
  socket.on('data', chunk => {
    if (queriesLeft <= 0) return
    framer.push(chunk)
    proceed()
  })
  socket.on('drain', () => {
    idle.refresh()
    if (queriesLeft > 0 || current.transfer !== undefined) proceed()
  })
  // Many clients close with a reset; 'close' follows.
  socket.on('error', () => meter.count(`dns.${transport}.reset`))
  socket.on('close', () => {
    current.transfer?.return?.()
    clearTimeout(idle)
    clearTimeout(lifetime)
  })
}

/** Queries of one connection that wait for an answer before the next ones are read. */
const waitingMax = 100

interface Current {
  /** The answer of several messages that is being sent, if there is one. */
  transfer: Messages | undefined
  /** The transfer waits for a promise. */
  isPaused: boolean
  /** Number of pending answers. */
  waiting: number
}

/**
 * Answers the received messages until none is left (`done`) or too many bytes wait for the client (`full`). Returns
 * `invalid` for a message without an answer, because its sender has lost its place in the stream, and for a transfer
 * that cannot be completed, and the promise for which a transfer waits.
 */
function answerAll(
  socket: Duplex,
  framer: Framer,
  current: Current,
  respond: (packet: Uint8Array) => Uint8Array | undefined | 'later',
): 'done' | 'full' | 'invalid' | Promise<void> {
  socket.cork()
  try {
    while (!socket.writableNeedDrain && !current.isPaused && current.waiting < waitingMax) {
      if (current.transfer !== undefined) {
        const next = nextMessage(current.transfer)
        if (next === 'failed') return 'invalid'
        if (next instanceof Promise) {
          current.isPaused = true
          return next
        }
        if (next === undefined) current.transfer = undefined
        else socket.write(frame(next))
        continue
      }
      const packet = framer.next()
      if (packet === undefined) return 'done'
      const answer = respond(packet)
      if (answer === 'later') continue
      if (answer !== undefined) socket.write(frame(answer))
      else if (current.transfer === undefined) return 'invalid'
    }
    return 'full'
  } finally {
    socket.uncork()
  }
}

function nextMessage(transfer: Messages): Uint8Array | Promise<void> | undefined | 'failed' {
  try {
    const next = transfer.next()
    return next.done === true ? undefined : next.value
  } catch (error) {
    if (isFault(error)) return 'failed'
    throw error
  }
}
