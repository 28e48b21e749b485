// Reads the log file of a container from where the edge has stopped.

import { open } from 'node:fs/promises'
import { unlessMissing } from '../../../../base/io/file.ts'
import type { LogCursor } from './container-operations.ts'

/** An edge keeps less of a log than this. If a container prints more between two reads, the first part is left out. */
const bytesPerReadMax = 128 * 1024

export async function readLog(
  path: string,
  cursor: LogCursor | undefined,
): Promise<{ text: string; cursor: LogCursor | undefined; skippedBytes: number }> {
  await using file = await open(path, 'r').catch(unlessMissing)
  if (file === undefined) return { text: '', cursor: undefined, skippedBytes: 0 }
  const { size, ino } = await file.stat()
  // A new file replaces a full one.
  const wanted = cursor?.file === ino && cursor.offset <= size ? cursor.offset : 0
  const start = Math.max(wanted, size - bytesPerReadMax)
  const { buffer, bytesRead } = await file.read(Buffer.alloc(size - start), 0, size - start, start)
  const end = buffer.subarray(0, bytesRead).lastIndexOf('\n') + 1
  const first = start > wanted ? buffer.indexOf('\n') + 1 : 0
  return {
    text: buffer.toString('utf8', first, end),
    cursor: { file: ino, offset: start + end },
    skippedBytes: start + first - wanted,
  }
}
