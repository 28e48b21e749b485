// Reads a number of bytes from a stream, and leaves later ones in it.

import type { Duplex } from 'node:stream'

/** Rejects if the stream closes early. */
export async function readExactly(stream: Duplex, bytes: number): Promise<Buffer> {
  const parts: Buffer[] = []
  for (let missing = bytes; missing > 0;) {
    const part: Buffer | null = stream.read(Math.min(missing, stream.readableLength) || undefined)
    if (part === null) await nextEvent(stream)
    else {
      if (part.length > missing) stream.unshift(part.subarray(missing))
      parts.push(part.subarray(0, missing))
      missing -= part.length
    }
  }
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts)
}

function nextEvent(stream: Duplex): Promise<void> {
  if (stream.readableEnded || stream.destroyed)
    throw stream.errored ?? new Error('the peer closed the stream')
  return new Promise(resolve => {
    const wake = (): void => {
      stream.off('readable', wake).off('end', wake).off('close', wake)
      resolve()
    }
    stream.on('readable', wake).on('end', wake).on('close', wake)
  })
}
