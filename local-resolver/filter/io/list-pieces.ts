// Reads the file of a list in pieces of a fixed size, in the encodings of `fileText`.

import { closeSync, openSync, readSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { fileDecoder } from '../../../base/bytes.ts'
import { tooLarge, unreadable } from '../../../base/io/file.ts'
import { listLimits } from '../parse-block-lists.ts'

export const pieceBytes = 64 * 1024

/** Blocks the thread. Fault config/unreadable. */
export function* readPieces(path: string): Generator<string> {
  const buffer = Buffer.alloc(pieceBytes)
  let file: number | undefined
  let at = 0
  try {
    file = openSync(path, 'r')
    let bytes = readSync(file, buffer)
    const decoder = fileDecoder(buffer)
    for (; bytes > 0 && at <= listLimits.fileBytesMax; bytes = readSync(file, buffer)) {
      at += bytes
      yield decoder.decode(buffer.subarray(0, bytes), { stream: true })
    }
  } catch (cause) {
    throw unreadable(path, cause)
  } finally {
    if (file !== undefined) closeSync(file)
  }
  if (at > listLimits.fileBytesMax) throw tooLarge(path, listLimits.fileBytesMax)
}

/** Returns the text of a piece and of the next one, in which its last line ends. Throws the errors of the system. */
export async function readPieceAt(path: string, index: number): Promise<string> {
  await using file = await open(path)
  const mark = await file.read(Buffer.alloc(2), 0, 2, 0)
  const { buffer, bytesRead } = await file.read(Buffer.alloc(2 * pieceBytes), {
    position: index * pieceBytes,
  })
  return fileDecoder(mark.buffer).decode(buffer.subarray(0, bytesRead))
}
