// Sends files of the block store over a connection with HTTP/1.
//
// Over a plain connection the kernel does it, by an add-on (native-tcp.ts): a gigabyte takes a tenth of the CPU
// time that reading and writing it takes. The add-on sends while the client reads. When the client pauses, the caller
// continues by ordinary writes, which wait without a thread and count as unsent bytes.

import type { FileRun } from '../../base/file-part.ts'
import type { ClientSocket } from './connections/client-socket.ts'
import { readFiles } from './file-reader.ts'
import { fileArguments, type NativeTcp, nativeTcp } from './native-tcp.ts'

/** tcp.cc returns the index of one of these. */
const results = ['sent', 'clientWaits', 'fileDiffers', 'changedWhileSent', 'clientLeft'] as const

/** Threads that send files, of the four that also read files and look up names. */
const sendersMax = 2
/** How long a thread waits for the client if nobody waits for the thread. */
const waitMs = 10

export interface FileSender {
  /**
   * Sets `sentBytes` of `run`. Returns how many bytes the socket object has not seen. `write` resolves to false if the
   * socket is closed. Rejects if a file changed while it was sent: the response must not be completed.
   */
  send(socket: ClientSocket, run: FileRun, write: (bytes: Uint8Array) => Awaitable<boolean>): Promise<number>
}

type Awaitable<T> = T | Promise<T>

export function createFileSender(): FileSender {
  const native = nativeTcp()
  const threads = createThreads()
  return {
    async send(socket, run, write) {
      if (native !== undefined && !socket.isSecure) {
        // The kernel gets the files directly, so it must have all that was written before.
        await socket.flushed()
        return threads.use(isWanted => sendNow(native, socket, run, isWanted ? 0 : waitMs))
      }
      for await (const bytes of readFiles(run)) {
        if (!(await write(bytes))) break
        await socket.flushed()
      }
      return 0
    },
  }
}

async function sendNow(
  native: NativeTcp,
  { descriptor }: ClientSocket,
  run: FileRun,
  waitMs: number,
): Promise<number> {
  if (descriptor === undefined) return 0
  const [sentBytes, result] = await native.sendFiles(descriptor, waitMs, ...fileArguments(run.parts))
  run.sentBytes = sentBytes
  if (results[result] === 'changedWhileSent')
    throw new Error('a file of the block store changed while it was sent')
  return sentBytes
}

function createThreads() {
  let used = 0
  const waiting: (() => void)[] = []
  return {
    /** `work` learns whether others wait for a thread. */
    async use<T>(work: (isWanted: boolean) => Promise<T>): Promise<T> {
      if (used < sendersMax) used++
      else await new Promise<void>(resolve => waiting.push(resolve))
      try {
        return await work(waiting.length > 0)
      } finally {
        const next = waiting.shift()
        if (next === undefined) used--
        else next()
      }
    },
  }
}
