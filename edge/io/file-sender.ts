// Sends files of the block store over a connection with HTTP/1.
//
// Over a plain connection the kernel does it, by an add-on (native-tcp.ts): a gigabyte takes a tenth of the CPU
// time that reading and writing it takes. The add-on sends while the client reads. When the client pauses, the caller
// continues by ordinary writes, which wait without a thread and count as unsent bytes.

import type { FileRun } from '../../base/file-part.ts'
import { fileArguments, type NativeTcp, nativeTcp } from '../../base/io/native-tcp.ts'
import type { Share } from '../../base/limits/fair-share.ts'
import type { ClientSocket } from './connections/client-socket.ts'
import { readFiles } from './file-reader.ts'

/** Indexed by the return value of tcp.cc. */
const results = ['sent', 'clientWaits', 'fileDiffers', 'changedWhileSent', 'clientLeft'] as const

/** Threads that send files, of the four that also read files and look up names. */
export const sendersMax = 2
/** How long a thread waits for the client if nobody waits for the thread. */
const waitMs = 10

export class FileSender {
  readonly #native = nativeTcp()
  readonly #waiting: (() => void)[] = []
  readonly #pool: Share | undefined
  #senders = 0

  /** All threads of a process have one thread pool. `pool` counts their senders together. */
  constructor(pool?: Share) {
    this.#pool = pool
  }

  /**
   * Sets `sentBytes` of `run`. Returns how many bytes the socket object has not seen. `write` resolves to false if the
   * socket is closed. Rejects if a file changed while it was sent: the response must not be completed.
   */
  async send(
    socket: ClientSocket,
    run: FileRun,
    write: (bytes: Uint8Array) => boolean | Promise<boolean>,
  ): Promise<number> {
    if (this.#native !== undefined && !socket.isSecure) {
      const sentBytes = await this.#sendByKernel(this.#native, socket, run)
      if (sentBytes !== undefined) return sentBytes
    }
    for await (const bytes of readFiles(run)) {
      if (!(await write(bytes))) break
      await socket.flushed()
    }
    return 0
  }

  /** Returns undefined if other threads occupy the senders. */
  async #sendByKernel(native: NativeTcp, socket: ClientSocket, run: FileRun): Promise<number | undefined> {
    // The kernel gets the files directly, so it must have all that was written before.
    await socket.flushed()
    if (this.#senders < sendersMax) this.#senders++
    else await new Promise<void>(resolve => this.#waiting.push(resolve))
    const hasSender = this.#pool?.acquire(1) ?? true
    try {
      if (!hasSender) return undefined
      const { descriptor } = socket
      if (descriptor === undefined) return 0
      const patienceMs = this.#waiting.length > 0 ? 0 : waitMs
      const [sentBytes, result] = await native.sendFiles(descriptor, patienceMs, ...fileArguments(run.parts))
      run.sentBytes = sentBytes
      if (results[result] === 'changedWhileSent')
        throw new Error('a file of the block store changed while it was sent')
      return sentBytes
    } finally {
      if (hasSender) this.#pool?.release(1)
      const next = this.#waiting.shift()
      if (next === undefined) this.#senders--
      else next()
    }
  }
}
