// Finds the placeholders that a checkout without Git LFS has instead of large files.

import { readFileSync } from 'node:fs'
import { unreadable } from '../../base/io/file.ts'
import type { FolderScan, ScannedFile } from '../../content/io/scan-folder.ts'
import type { Flaw } from './flaw.ts'

const pointer =
  /^version https:\/\/git-lfs\.github\.com\/spec\/v1\r?\noid sha256:[0-9a-f]{64}\r?\nsize \d+\s*$/

/** Only the number of digits and the line ends vary, so few files have to be read. */
const hasPointerSize = (sizeBytes: number): boolean => sizeBytes >= 125 && sizeBytes <= 140
const isPointer = (bytes: Uint8Array = new Uint8Array()): boolean =>
  pointer.test(Buffer.from(bytes).toString())

/** Fault config/unreadable. */
export async function findLfsPointers({ files }: FolderScan): Promise<Flaw | undefined> {
  const paths: string[] = []
  for (const file of files.values())
    if (hasPointerSize(file.sizeBytes) && isPointer(bytesOf(file))) paths.push(file.path)
  if (paths.length === 0) return undefined
  return {
    check: 'lfs-pointers',
    what: 'The version has Git LFS pointers instead of these files',
    paths,
    advice: 'Run `git lfs pull` before the build.',
    async isIn(live, path) {
      const found = await live.resolve(path)
      return found.kind === 'file' && hasPointerSize(found.sizeBytes) && isPointer(await live.read(path))
    },
  }
}

function bytesOf({ content, source }: ScannedFile): Uint8Array {
  try {
    return content ?? readFileSync(source)
  } catch (cause) {
    throw unreadable(source, cause)
  }
}
