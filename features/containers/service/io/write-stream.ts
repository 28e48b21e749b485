// Writes to a stream at the pace of its reader.

import type { Writable } from 'node:stream'

/** Rejects if the stream has failed or is closed. */
export function write(stream: Writable, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    const onClose = (): void => reject(new Error('the stream is closed'))
    stream.once('close', onClose).write(bytes, error => {
      stream.off('close', onClose)
      if (error) reject(error)
      else resolve()
    })
  })
}
