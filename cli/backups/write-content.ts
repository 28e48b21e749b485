// Writes files from the blocks of a backup, under paths that publishers and visitors have chosen.

import { mkdir, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { CID } from 'multiformats/cid'
import { isFault } from '../../base/fault.ts'
import { readFile } from '../../content/dag/read-file.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { cipherAt } from '../../content/private-files.ts'

export interface ContentPart {
  readonly cid: CID
  readonly size: number
  /** Key of an encrypted part, in base64url. */
  readonly key?: string | undefined
}

/** Whether the path stays in its folder, and is the only spelling of its file. */
export const isPlainPath = (path: string): boolean =>
  path.isWellFormed() && path.split('/').every(step => !/^\.{0,2}$|\0/.test(step))

/** Returns false, and leaves no file, if a block is missing. Never replaces a file. */
export async function writeContent(
  get: GetBlock,
  file: string,
  parts: readonly ContentPart[],
): Promise<boolean> {
  const chunks = async function* () {
    for (const { cid, size, key } of parts) {
      const cipher = key === undefined ? undefined : cipherAt(Buffer.from(key, 'base64url'))
      for await (const chunk of readFile({ get, cid, end: size })) yield cipher?.update(chunk) ?? chunk
    }
  }
  await mkdir(dirname(file), { recursive: true })
  try {
    await writeFile(file, chunks(), { flag: 'wx' })
    return true
  } catch (error) {
    if (!isFault(error, 'content/missing')) throw error
    await rm(file)
    return false
  }
}
