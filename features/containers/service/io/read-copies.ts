// Reads the files that services mount into memory, for the Secrets of a cluster. Nothing of the archive reaches a disk.

import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import tar from 'tar-stream'
import { Fault } from '../../../../base/fault.ts'
import type { CopiedFile } from '../kubernetes/cluster-plan.ts'
import { copiesFile, type FullService } from '../sealed-services.ts'

const bytesMax = 8 * 1024 * 1024
const entriesMax = 2000

/** Returns the files of each copy, by its entry. Faults: config/invalid, bytes/malformed. */
export async function readCopies(
  folder: string,
  services: readonly FullService[],
): Promise<Map<number, CopiedFile[]>> {
  const owners = new Map(
    services.flatMap(({ name, copies }) => copies.map(({ entry }) => [entry, name] as const)),
  )
  const copies = new Map([...owners.keys()].map(entry => [entry, [] as CopiedFile[]]))
  if (copies.size === 0) return copies
  const archive = createReadStream(join(folder, copiesFile))
  const entries = tar.extract()
  archive.on('error', error => entries.destroy(error)).pipe(entries as unknown as NodeJS.WritableStream)
  const folders: [CopiedFile[], string][] = []
  let bytesLeft = bytesMax
  let entriesLeft = entriesMax
  try {
    for await (const stream of entries) {
      const { name, type, size = 0, mode = 0 } = stream.header
      const [entry, ...parts] = name.split('/').filter(part => part !== '.' && part !== '')
      const files = copies.get(Number(entry))
      const path = parts.join('/')
      const refusal = (what: string) =>
        new Fault(
          'config/invalid',
          `services.${owners.get(Number(entry))}: ${what}; put the files into the image`,
        )
      if ((bytesLeft -= size) < 0 || --entriesLeft < 0)
        throw refusal(`a cluster mounts at most 1 MiB for a service, and ${entriesMax} files`)
      const bytes = await buffer(stream as AsyncIterable<Uint8Array>)
      if (files === undefined) continue
      if (type === 'directory') folders.push([files, path && `${path}/`])
      else if (type === 'file') files.push({ path, bytes, isExecutable: (mode & 0o111) !== 0 })
      else throw refusal('a cluster mounts no links and no special files')
    }
  } catch (cause) {
    if (cause instanceof Fault) throw cause
    throw new Fault('bytes/malformed', 'the mounted files of the application cannot be read', { cause })
  } finally {
    archive.destroy()
  }
  // A Secret has a folder only if a file is in it.
  for (const [files, prefix] of folders.sort(([, a], [, b]) => b.length - a.length))
    if (!files.some(({ path }) => path.startsWith(prefix)))
      files.push({ path: `${prefix}.keep`, bytes: new Uint8Array(), isExecutable: false })
  if ([...copies.values()].every(files => files.length > 0)) return copies
  throw new Fault('bytes/malformed', 'the application lacks a file that it mounts')
}
