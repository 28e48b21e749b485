// Publishes a site that consists only of rule files, from their texts.

import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Publication, type PublishRequest, publishFolder } from '../publish/publish.ts'

/** Faults: those of `publishFolder`. */
export function publishRuleFiles(
  files: ReadonlyMap<string, string>,
  request: Omit<PublishRequest, 'folder'>,
): Promise<Publication> {
  // There is no inxt.json and no --allow, which the gate would suggest if it had nobody to ask.
  const { askToAllow = async () => false } = request
  return withFiles(files, folder => publishFolder({ ...request, askToAllow, folder, isTemporary: true }))
}

export async function withFiles<T>(
  files: ReadonlyMap<string, string>,
  use: (folder: string) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-proxy-'))
  try {
    await writeFiles(folder, files)
    return await use(folder)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

export async function writeFiles(folder: string, files: ReadonlyMap<string, string>): Promise<void> {
  await mkdir(folder, { recursive: true })
  for (const [name, text] of files) await writeFile(join(folder, name), text)
}
