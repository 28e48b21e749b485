// Reads new lines of the log of a container while it is written: `TIME STREAM F TEXT` (the format of Kubernetes).

import { open } from 'node:fs/promises'

const intervalMs = 1000
/** If a container prints more than this between two reads, the rest is left out. */
const bytesPerReadMax = 64 * 1024

/** `onLine` receives the name of the stream and the text. The returned function ends it. */
export function followLog(path: string, onLine: (stream: string, text: string) => void): () => void {
  let offset = 0
  let rest = ''
  let isBusy = false
  const read = async (): Promise<void> => {
    const file = await open(path, 'r')
    try {
      const { size } = await file.stat()
      if (size < offset) offset = 0 // the file was full, and a new one began
      offset = Math.max(offset, size - bytesPerReadMax)
      const { buffer, bytesRead } = await file.read(Buffer.alloc(size - offset), 0, size - offset, offset)
      offset += bytesRead
      const lines = (rest + buffer.toString('utf8', 0, bytesRead)).split('\n')
      rest = lines.pop()!
      for (const line of lines) {
        const [, stream, text] = /^\S+ (stdout|stderr) [FP] (.*)$/.exec(line) ?? []
        if (stream !== undefined) onLine(stream, text!)
      }
    } finally {
      await file.close()
    }
  }
  const timer = setInterval(() => {
    if (isBusy) return
    isBusy = true
    // The file appears with the first line.
    void read()
      .catch(() => {})
      .finally(() => {
        isBusy = false
      })
  }, intervalMs)
  timer.unref()
  return () => clearInterval(timer)
}
