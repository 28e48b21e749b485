// Reads the lines that a process prints, with a limit for their length and for bytes a second. A process that prints
// more has to wait, because its pipe is full; the edge does not.

import type { Readable } from 'node:stream'

const lineBytesMax = 8192
const bytesPerS = 128 * 1024

export function readLines(stream: Readable, onLine: (text: string) => void): void {
  let rest = Buffer.alloc(0)
  let readBytes = 0
  /** Whether the start of an overlong line was already emitted. */
  let isCut = false
  const give = (line: Buffer): void => {
    if (!isCut && line.length > 0) onLine(line.subarray(0, lineBytesMax).toString())
  }
  const refill = setInterval(() => {
    readBytes = 0
    stream.resume()
  }, 1000)
  refill.unref()
  stream.once('close', () => clearInterval(refill))
  stream.on('data', (chunk: Buffer) => {
    readBytes += chunk.length
    if (readBytes > bytesPerS) stream.pause()
    rest = Buffer.concat([rest, chunk])
    for (let end = rest.indexOf(10); end >= 0; end = rest.indexOf(10)) {
      give(rest.subarray(0, end))
      isCut = false
      rest = rest.subarray(end + 1)
    }
    if (rest.length <= lineBytesMax) return
    give(rest)
    isCut = true
    rest = Buffer.alloc(0)
  })
  stream.on('end', () => give(rest))
}
