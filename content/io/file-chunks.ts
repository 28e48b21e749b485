// Reads the chunks of a scanned file, as they are published.
//
// Reads are synchronous: asynchronous calls would take longer than the read. A file that changes meanwhile would give a
// site that never existed, so inode, size and times are compared with those of the scan after each read.

import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs'
import { Fault, isFault } from '../../base/fault.ts'
import { unreadable } from '../../base/io/file.ts'
import { chunkBytes } from '../dag/build-dag.ts'
import { cipherAt } from '../private-files.ts'
import { type ScannedFile, stampOf } from './scan-folder.ts'

// No following and no blocking, should a link or a pipe have taken the file's place.
const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK

/** An empty file has one empty chunk. */
export function chunkCount({ sizeBytes }: ScannedFile): number {
  return Math.max(1, Math.ceil(sizeBytes / chunkBytes))
}

/**
 * The result may be a view of `scratch`, which must have room for a chunk. Fault config/unreadable, also for a file
 * that has changed.
 */
export function readChunk(file: ScannedFile, index: number, scratch?: Uint8Array): Uint8Array {
  const offset = index * chunkBytes
  const length = Math.min(chunkBytes, file.sizeBytes - offset)
  const plain =
    file.content?.subarray(offset, offset + length) ??
    readInto(scratch?.subarray(0, length) ?? Buffer.allocUnsafeSlow(length), file, offset)
  return file.key === undefined ? plain : cipherAt(file.key, offset).update(plain)
}

function readInto(target: Uint8Array, file: ScannedFile, offset: number): Uint8Array {
  let descriptor: number | undefined
  try {
    descriptor = openSync(file.source, flags)
    for (let filled = 0; filled < target.length; ) {
      const bytes = readSync(descriptor, target, filled, target.length - filled, offset + filled)
      if (bytes === 0) throw fileChanged(file)
      filled += bytes
    }
    if (stampOf(fstatSync(descriptor, { bigint: true })) !== file.stamp) throw fileChanged(file)
    return target
  } catch (cause) {
    throw isFault(cause) ? cause : unreadable(file.source, cause)
  } finally {
    if (descriptor !== undefined) closeSync(descriptor)
  }
}

export function fileChanged({ source }: ScannedFile): Fault {
  return new Fault('config/unreadable', `${source} changed while it was read`, {
    hint: 'Wait until no program writes to the folder, and publish again.',
  })
}
