// Reads the files of encrypted backups, at an owner and at its host.

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { open } from 'node:fs/promises'
import { partnerLimits } from '../api.ts'

export const backupsFolder = 'partner-backups'

export async function sha256Of(file: string): Promise<string> {
  const hash = createHash('sha256')
  for await (const part of createReadStream(file)) hash.update(part)
  return hash.digest('hex')
}

/** Returns the part of a backup that begins at `offset`, in base64. */
export async function partOf(file: string, offset: number): Promise<string> {
  await using handle = await open(file)
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(partnerLimits.partBytes), { position: offset })
  return buffer.toString('base64', 0, bytesRead)
}
