// Publishes a site that consists only of rule files, from their texts.

import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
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
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-proxy-'))
  await writeFiles(folder.path, files)
  return await use(folder.path)
}

export async function writeFiles(folder: string, files: ReadonlyMap<string, string>): Promise<void> {
  await mkdir(folder, { recursive: true })
  for (const [name, text] of files) await writeFile(join(folder, name), text)
}
