// Reads new lines of the log of a container while it is written: `TIME STREAM F TEXT` (the format of Kubernetes). A
// line that the program wrote in pieces has `P` for all but its last one.

import { open } from 'node:fs/promises'

const intervalMs = 1000
/** If a container prints more than this between two reads, the rest is left out. */
const bytesPerReadMax = 64 * 1024
const lineCharactersMax = 8000

/** `onLine` receives the name of the stream and the text. The returned function reads the last lines, and ends it. */
export function followLog(path: string, onLine: (stream: string, text: string) => void): () => Promise<void> {
  let offset = 0
  const begun = new Map<string, string>()
  const read = async (): Promise<void> => {
    await using file = await open(path, 'r')
    const { size } = await file.stat()
    if (size < offset) offset = 0 // the file was full, and a new one began
    offset = Math.max(offset, size - bytesPerReadMax)
    const { buffer, bytesRead } = await file.read(Buffer.alloc(size - offset), 0, size - offset, offset)
    const whole = buffer.subarray(0, buffer.subarray(0, bytesRead).lastIndexOf('\n') + 1)
    offset += whole.length
    for (const [, stream, tag, piece] of whole
      .toString()
      .matchAll(/^\S+ (stdout|stderr) ([FP]) ([^\n]*)$/gm)) {
      const text = (begun.get(stream!) ?? '') + piece
      begun.delete(stream!)
      if (tag === 'P' && text.length < lineCharactersMax) begun.set(stream!, text)
      else onLine(stream!, text)
    }
  }
  let reading: Promise<void> | undefined
  // The file appears with the first line.
  const readOnce = (): Promise<void> =>
    (reading ??= read()
      .catch(() => {})
      .finally(() => (reading = undefined)))
  const timer = setInterval(readOnce, intervalMs).unref()
  return async () => {
    clearInterval(timer)
    await reading
    await readOnce()
    for (const [stream, text] of begun) onLine(stream, text)
  }
}
