// Keeps the unsent bytes of a connection in proportion to its speed, because no response can overtake them.
//
// Linux checks TCP_NOTSENT_LOWAT only when it begins another buffer of up to 64 KiB, and Node.js cannot wait for a
// socket without writing to it. Where that much takes long to send, the kernel's queue is polled.

import type { Socket } from 'node:net'
import { realClock } from '../../../base/io/clock.ts'
import { nativeTcp } from '../../../base/io/native-tcp.ts'
import { descriptorOf } from '../../../base/io/socket-handle.ts'
import { joinedBytesMax } from './write-buffer.ts'

/** How long the unsent bytes should last. A download gets more, so that a busy thread does not slow it down. */
const reserveMs = { page: 10, download: 100 }
/** Without the add-on: 64 Mbit/s. */
const assumedBytesPerMs = 8000
const recordBytes = 16 * 1024
/** A client can decrypt only whole TLS records, and a full one exceeds the first congestion window. */
const smallRecordBytes = 4096
const kernelBufferBytes = 64 * 1024
const pollMs = 4
/** Limits on the CPU time of polling: polls in a row, and connections of a thread. The kernel's limit remains. */
const pollsMax = 32
const pollersMax = 32

let pollers = 0

export class UnsentLimit {
  /** Size of a write, a power of two. */
  writeBytes = 0
  /** Bytes that may be written before the next `renew`. The writer subtracts them. */
  allowedBytes = 0
  readonly #socket: Socket
  readonly #retry: () => void
  readonly #native = nativeTcp()
  #use: keyof typeof reserveMs = 'page'
  #polls = 0
  #isPolling = false

  constructor(socket: Socket, retry: () => void) {
    this.#socket = socket
    this.#retry = retry
    this.renew('page')
  }

  /** Measures the connection, unless the largest write is still allowed. If no bytes are, `retry` is called later. */
  renew(use: keyof typeof reserveMs): void {
    if (this.#isPolling || (use === this.#use && this.allowedBytes >= joinedBytesMax)) return
    this.#use = use
    const descriptor = descriptorOf(this.#socket) ?? -1
    const measured = this.#native?.limitUnsent(descriptor, reserveMs[use])
    const bytes = measured ?? assumedBytesPerMs * reserveMs[use]
    const isNew = this.#socket.bytesWritten < recordBytes
    const isSlow = bytes < (isNew ? recordBytes : smallRecordBytes)
    this.writeBytes = isSlow ? smallRecordBytes : Math.max(recordBytes, 2 ** Math.floor(Math.log2(bytes)))
    this.allowedBytes = measured === undefined ? Number.POSITIVE_INFINITY : this.writeBytes
    if (measured === undefined || use === 'download' || bytes >= kernelBufferBytes) return
    if (this.#native!.unsentBytes(descriptor) <= Math.max(recordBytes, bytes) / 2) this.#polls = 0
    else if (this.#polls++ < pollsMax && pollers < pollersMax) this.#pollLater()
  }

  #pollLater(): void {
    this.allowedBytes = 0
    this.#isPolling = true
    pollers++
    realClock.after(pollMs, () => {
      this.#isPolling = false
      pollers--
      this.#retry()
    })
  }
}
