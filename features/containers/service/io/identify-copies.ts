// Gives each copy that services mount an ID that changes with its content, and not with its times or its entry.

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import tar from 'tar-stream'
import { Fault } from '../../../../base/fault.ts'
import type { ArchivedCopy } from '../privileged/container-operations.ts'
import type { FullService } from '../sealed-services.ts'
import { hashOf } from './pod-version.ts'

type Mounting = Pick<FullService, 'name' | 'copies' | 'seeds'>

const filesMax = 1_000_000

/** Fault bytes/malformed. */
export async function identifyCopies(
  archive: string,
  services: readonly Mounting[],
): Promise<ArchivedCopy[]> {
  const uses = services
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name, copies, seeds = [] }) => [
      ...copies.map(({ entry, path, isReadOnly }) => ({
        entry,
        // Two folders with the same content must stay two if programs write to them.
        place: isReadOnly ? '' : `${name}:${path}`,
        writable: isReadOnly ? ('nothing' as const) : ('folders' as const),
      })),
      ...seeds.map(({ entry, volume }) => ({ entry, place: volume, writable: 'all' as const })),
    ])
  if (uses.length === 0) return []
  const files = await hashFiles(archive)
  return [...Map.groupBy(uses, ({ entry }) => entry)].map(([entry, all]) => {
    const { place, writable } = all.find(one => one.writable !== 'nothing') ?? all[0]!
    const own = files.get(`${entry}`) ?? []
    return { entry, writable, id: hashOf([place, own.sort()]) }
  })
}

/** Returns the hashes of the files of each entry. */
async function hashFiles(archive: string): Promise<Map<string, string[]>> {
  const file = createReadStream(archive)
  const entries = tar.extract()
  file.on('error', error => entries.destroy(error)).pipe(entries as unknown as NodeJS.WritableStream)
  const hashes = new Map<string, string[]>()
  let count = 0
  try {
    for await (const stream of entries) {
      if (++count > filesMax) throw new Error('too many files')
      const { name, type, mode, linkname } = stream.header
      const [entry = '', ...parts] = name.split('/').filter(part => part !== '.' && part !== '')
      const hash = createHash('sha256').update(JSON.stringify([parts, type, mode, linkname]))
      for await (const bytes of stream) hash.update(bytes as Uint8Array)
      hashes.getOrInsert(entry, []).push(hash.digest('base64'))
    }
    return hashes
  } catch (cause) {
    throw new Fault('bytes/malformed', 'the mounted files of the application cannot be read', { cause })
  } finally {
    file.destroy()
  }
}
