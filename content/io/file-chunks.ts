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

/** Keeps the last file open: a new descriptor would lose the kernel's read-ahead, and cost a round trip on NFS. */
export class ChunkReader implements Disposable {
  readonly #scratch: Uint8Array | undefined
  #open: { readonly file: ScannedFile; readonly descriptor: number } | undefined

  /** With `scratch`, which must have room for a chunk, each read may overwrite the result of the last one. */
  constructor(scratch?: Uint8Array) {
    this.#scratch = scratch
  }

  /** Fault config/unreadable, also for a file that has changed. */
  read(file: ScannedFile, index: number): Uint8Array {
    const offset = index * chunkBytes
    const length = Math.min(chunkBytes, file.sizeBytes - offset)
    const plain = file.content?.subarray(offset, offset + length) ?? this.#readRange(file, offset, length)
    return file.key === undefined ? plain : cipherAt(file.key, offset).update(plain)
  }

  [Symbol.dispose](): void {
    const open = this.#open
    this.#open = undefined
    if (open !== undefined) closeSync(open.descriptor)
  }

  #readRange(file: ScannedFile, offset: number, length: number): Uint8Array {
    const target = this.#scratch?.subarray(0, length) ?? Buffer.allocUnsafeSlow(length)
    try {
      const descriptor = this.#descriptorOf(file)
      for (let filled = 0; filled < length;) {
        const bytes = readSync(descriptor, target, filled, length - filled, offset + filled)
        if (bytes === 0) throw fileChanged(file)
        filled += bytes
      }
      if (stampOf(fstatSync(descriptor, { bigint: true })) !== file.stamp) throw fileChanged(file)
      return target
    } catch (cause) {
      throw isFault(cause) ? cause : unreadable(file.source, cause)
    }
  }

  #descriptorOf(file: ScannedFile): number {
    if (this.#open?.file !== file) this[Symbol.dispose]()
    this.#open ??= { file, descriptor: openSync(file.source, flags) }
    return this.#open.descriptor
  }
}

export function fileChanged({ source }: ScannedFile): Fault {
  return new Fault('config/unreadable', `${source} changed while it was read`, {
    hint: 'Wait until no program writes to the folder, and publish again.',
  })
}
