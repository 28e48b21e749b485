// Reads parts of verified files in the thread pool, and returns no bytes of a file that has changed since.

import { fstatSync } from 'node:fs'
import { open } from 'node:fs/promises'
import type { FilePart } from '../file-part.ts'
import { fileArguments, nativeTcp } from './native-tcp.ts'

/** Returns the number of bytes of the first parts, up to one that differs. Without the add-on, it reads only one. */
export async function readFileParts(parts: readonly FilePart[], buffer: Uint8Array): Promise<number> {
  const native = nativeTcp()
  if (native === undefined) return readPart(parts[0]!, buffer)
  const [readBytes] = await native.readFiles(buffer, ...fileArguments(parts))
  return readBytes
}

async function readPart({ path, start, end, version }: FilePart, buffer: Uint8Array): Promise<number> {
  // Unlike a plain descriptor, a handle is closed if its thread crashes.
  await using file = await open(path).catch(() => undefined)
  if (file === undefined) return 0
  const isUnchanged = (): boolean => {
    const { ino, size, ctimeMs } = fstatSync(file.fd)
    return ino === version.inode && size === version.sizeBytes && ctimeMs === version.changedAt
  }
  try {
    if (!isUnchanged()) return 0
    const { bytesRead } = await file.read(buffer, 0, end - start, start)
    return bytesRead === end - start && isUnchanged() ? bytesRead : 0
  } catch {
    // The source reads the block again and reports what is wrong with it.
    return 0
  }
}
