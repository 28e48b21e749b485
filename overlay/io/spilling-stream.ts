// A stream of the channel that leaves the shared connection when it carries much data (docs/design/membership.md).
//
// Each direction spills by itself. The writer opens a bulk stream, ends its side of the libp2p stream, and continues
// with messages on the bulk stream. An empty message marks the real end, so a break never looks like one.

import { setImmediate } from 'node:timers/promises'
import { promisify } from 'node:util'
import { readMessage, writeMessage } from './channel-messages.ts'
import { type ChannelStream, MuxedStream } from './channel-stream.ts'

export interface SpillRoute {
  /** Opens the bulk stream that the other side passes to `continueFrom`. */
  readonly open: () => Promise<ChannelStream>
  /** Bytes that all streams to this edge have put on the shared connection while their bulk streams open. */
  readonly advance: { bytes: number }
}

/** A stream spills when it has written more than this without a pause. */
export const burst = { bytesMax: 128 * 1024, pauseMs: 1000 }
/** Fills the three round trips of the opening, so that a lone download does not stall. */
export const advanceBytesMax = 2 * 1024 * 1024
/** Written on the shared connection after a failed opening, before the next attempt. */
const retryBytes = 16 * 1024 * 1024
const partBytes = 64 * 1024
const turnBytesMax = 128 * 1024

let turnBytes = 0
let lastInLine = Promise.resolve()

/** Limits what all spilled streams move in one turn of the event loop, for which small responses have to wait. */
function takeTurn(bytes: number): Promise<void> {
  turnBytes += bytes
  if (turnBytes > turnBytesMax) {
    turnBytes = bytes
    lastInLine = lastInLine.then(() => setImmediate())
  }
  return lastInLine
}

export class SpillingStream extends MuxedStream {
  /** Without it, the stream stays on the shared connection. */
  route: SpillRoute | undefined
  #burstBytes = 0
  #advanceBytes = 0
  #wroteAt = 0
  #hasSpilled = false
  #opening: Promise<void> | undefined
  #outgoing: ChannelStream | undefined
  #incoming: ChannelStream | undefined
  #askForMore: (() => void) | undefined

  continueFrom(incoming: ChannelStream): void {
    if (this.destroyed) return void incoming.destroy()
    this.#incoming?.destroy()
    // The idle timeout of this stream covers both.
    this.#incoming = incoming.setTimeout(0)
  }

  override push(chunk: Uint8Array | null): boolean {
    if (chunk !== null || this.#incoming === undefined) return super.push(chunk)
    this.#readOn(this.#incoming).catch(error => this.destroy(error))
    return false
  }

  override _read(): void {
    super._read()
    this.#askForMore?.()
  }

  override _writev(chunks: { chunk: Uint8Array }[], done: (error?: Error) => void): void {
    if (performance.now() - this.#wroteAt > burst.pauseMs) this.#burstBytes = 0
    const bytes = chunks.length === 1 ? chunks[0]!.chunk : Buffer.concat(chunks.map(({ chunk }) => chunk))
    const finish = (error?: Error): void => {
      this.#wroteAt = performance.now()
      done(error)
    }
    this.#burstBytes += bytes.length
    if (this.#isLarge()) this.#writeLarge(bytes).then(() => finish(), finish)
    else super._writev([{ chunk: bytes }], finish)
  }

  override _final(done: (error?: Error) => void): void {
    if (this.#opening === undefined) this.closeShared(done)
    else
      void this.#opening.then(() => {
        if (this.#outgoing === undefined) return this.closeShared(done)
        this.#spill(new Uint8Array()).then(() => done(), done)
      })
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#incoming?.destroy()
    this.#outgoing?.destroy()
    super._destroy(error, done)
  }

  #isLarge(): boolean {
    return this.#hasSpilled || (this.route !== undefined && this.#burstBytes > burst.bytesMax)
  }

  async #writeLarge(bytes: Uint8Array): Promise<void> {
    const { advance } = this.route!
    for (let at = 0; at < bytes.length && !this.destroyed; at += partBytes) {
      const part = bytes.subarray(at, at + partBytes)
      if (this.#outgoing === undefined && this.#isLarge()) {
        this.#opening ??= this.#open(this.route!)
        if (advance.bytes >= advanceBytesMax) await this.#opening
        else {
          advance.bytes += part.length
          this.#advanceBytes += part.length
        }
      }
      if (this.#outgoing !== undefined) await this.#spill(part)
      else await promisify(super._writev).call(this, [{ chunk: part }])
    }
  }

  async #open({ open, advance }: SpillRoute): Promise<void> {
    const outgoing = await open().catch(() => undefined)
    advance.bytes -= this.#advanceBytes
    this.#advanceBytes = 0
    if (outgoing === undefined || this.destroyed) {
      outgoing?.destroy()
      this.#opening = undefined
      this.#burstBytes = -retryBytes
      return
    }
    this.#outgoing = outgoing.resume().once('close', () => {
      if (!this.writableFinished) this.destroy(new Error('the connection to the peer was closed'))
    })
  }

  async #spill(part: Uint8Array): Promise<void> {
    if (!this.#hasSpilled) this.closeShared(error => error && this.destroy(error))
    this.#hasSpilled = true
    this.noteSent()
    await takeTurn(part.length)
    writeMessage(this.#outgoing!, 0, part)
    await new Promise(resolve => this.#outgoing!.write('', resolve))
  }

  async #readOn(incoming: ChannelStream): Promise<void> {
    for (;;) {
      const { payload } = await readMessage(incoming, partBytes)
      this.noteReceived()
      await takeTurn(payload.length)
      if (payload.length === 0) return void super.push(null)
      if (!super.push(payload)) await new Promise<void>(resolve => (this.#askForMore = resolve))
    }
  }
}
