// Turns a folder into blocks: the result equals `ipfs add --cid-version=1 -r` of the scanned files.
//
// Files that fit into one block are read synchronously: three asynchronous calls would take longer than the read. A
// file that changes while it is read would give a site that never existed, so inode, size and times are compared
// before and after.

import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { Fault, isFault } from '../../base/fault.ts'
import { unreadable } from '../../base/io/file.ts'
import { createYield } from '../../base/io/yield.ts'
import type { Sink } from '../dag/block.ts'
import { type Built, buildDirectory, buildFile, chunkBytes } from '../dag/build-dag.ts'
import { cipherAt } from '../private-files.ts'
import { type FolderScan, isFile, type ScannedFile, type ScannedFolder, stampOf } from './scan-folder.ts'

export interface FolderOptions {
  readonly scan: FolderScan
  /** Receives the blocks of folders, and those of files unless `importOne` replaces their import. */
  readonly sink: Sink
  readonly importOne?: (file: ScannedFile) => Promise<Built>
  readonly signal?: AbortSignal
}

/** Faults: config/unreadable for a file that cannot be read or has changed, content/unsupported, those of the sink. */
export async function importFolder(options: FolderOptions): Promise<Built> {
  const { scan, sink, signal, importOne = file => importFile(file, sink) } = options
  const pause = createYield()
  const build = async (folder: ScannedFolder): Promise<Built> => {
    const entries: (Built & { name: string })[] = []
    for (const [name, entry] of folder.entries) {
      signal?.throwIfAborted()
      await pause()
      entries.push({ name, ...(await (isFile(entry) ? importOne(entry) : build(entry))) })
    }
    return buildDirectory(entries, sink)
  }
  return build(scan.root)
}

// No following and no blocking, should a link or a pipe have taken the file's place.
const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK

/** `onBytes` is called for each part that was read. */
export async function importFile(
  file: ScannedFile,
  sink: Sink,
  onBytes: (bytes: number) => void = () => {},
): Promise<Built> {
  if (file.content !== undefined) {
    onBytes(file.sizeBytes)
    return buildFile([encoderOf(file)(file.content)], sink)
  }
  try {
    if (file.sizeBytes > chunkBytes) return await importLarge(file, sink, onBytes)
    const content = readSmall(file)
    onBytes(content.length)
    return await buildFile([encoderOf(file)(content)], sink)
  } catch (cause) {
    if (isFault(cause) || (cause as NodeJS.ErrnoException).syscall === undefined) throw cause
    throw unreadable(file.source, cause)
  }
}

type Encode = (bytes: Uint8Array) => Uint8Array

/** Returns an encoder that must be given the file's chunks in order. */
function encoderOf({ key }: ScannedFile): Encode {
  const cipher = key && cipherAt(key)
  return bytes => cipher?.update(bytes) ?? bytes
}

function readSmall(file: ScannedFile): Uint8Array {
  const descriptor = openSync(file.source, flags)
  try {
    const content = Buffer.allocUnsafeSlow(file.sizeBytes)
    const bytes = file.sizeBytes === 0 ? 0 : readSync(descriptor, content)
    if (bytes < file.sizeBytes || stampOf(fstatSync(descriptor, { bigint: true })) !== file.stamp)
      throw changed(file)
    return content
  } finally {
    closeSync(descriptor)
  }
}

async function importLarge(file: ScannedFile, sink: Sink, onBytes: (bytes: number) => void): Promise<Built> {
  const handle = await open(file.source, flags)
  try {
    const built = await buildFile(pieces(handle, encoderOf(file), onBytes), sink)
    if (stampOf(await handle.stat({ bigint: true })) !== file.stamp) throw changed(file)
    return built
  } finally {
    await handle.close()
  }
}

/** Yields a new buffer for each chunk, which becomes the block without a copy. */
async function* pieces(
  file: FileHandle,
  encode: Encode,
  onBytes: (bytes: number) => void,
): AsyncGenerator<Uint8Array> {
  for (;;) {
    const buffer = Buffer.allocUnsafeSlow(chunkBytes)
    let filled = 0
    while (filled < chunkBytes) {
      const { bytesRead } = await file.read(buffer, filled, chunkBytes - filled)
      if (bytesRead === 0) break
      filled += bytesRead
    }
    if (filled > 0) {
      onBytes(filled)
      yield encode(buffer.subarray(0, filled))
    }
    if (filled < chunkBytes) return
  }
}

function changed({ source }: ScannedFile): Fault {
  return new Fault('config/unreadable', `${source} changed while it was read`, {
    hint: 'Wait until no program writes to the folder, and publish again.',
  })
}
