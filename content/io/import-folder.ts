// Turns a folder into blocks: the result equals `ipfs add --cid-version=1 -r` of the scanned files.

import { setImmediate } from 'node:timers/promises'
import { createYield } from '../../base/io/yield.ts'
import type { Sink } from '../dag/block.ts'
import { type Built, buildDirectory, buildFile } from '../dag/build-dag.ts'
import { ChunkReader, chunkCount } from './file-chunks.ts'
import { type FolderScan, isFile, type ScannedFile, type ScannedFolder } from './scan-folder.ts'

export interface FolderOptions {
  readonly scan: FolderScan
  /** Receives the blocks of folders, and those of files unless `importOne` replaces their import. */
  readonly sink: Sink
  readonly importOne?: (file: ScannedFile) => Built | Promise<Built>
  readonly signal?: AbortSignal
}

/** Faults: config/unreadable for a file that cannot be read or has changed, content/unsupported, those of the sink. */
export async function importFolder(options: FolderOptions): Promise<Built> {
  const { scan, sink, signal, importOne = file => buildFile(chunksOf(file), sink) } = options
  const pause = createYield()
  const build = async (folder: ScannedFolder): Promise<Built> => {
    const entries: (Built & { name: string })[] = []
    for (const [name, entry] of folder.entries) {
      signal?.throwIfAborted()
      await pause()
      const { cid, totalBytes } = await (isFile(entry) ? importOne(entry) : build(entry))
      entries.push({ name, cid, totalBytes })
    }
    return buildDirectory(entries, sink)
  }
  return build(scan.root)
}

async function* chunksOf(file: ScannedFile): AsyncGenerator<Uint8Array> {
  using reader = new ChunkReader()
  for (let index = 0; index < chunkCount(file); index++) {
    if (index > 0) await setImmediate()
    yield reader.read(file, index)
  }
}
