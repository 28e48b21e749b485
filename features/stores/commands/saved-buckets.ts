// The buckets in a backup. Each becomes a folder for `inxt bucket put` (features/stores/client/bucket-folder.ts).

import { hash } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { SavedItem, UnpackedBackup } from '../../../cli/backups/unpacked-backup.ts'
import { isPlainPath, writeContent } from '../../../cli/backups/write-content.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import type { GetBlock } from '../../../content/dag/resolve-path.ts'
import { contentOf, type StoreLog } from '../../../services/key-value/store-log.ts'
import { type ObjectList, objectListName } from '../client/bucket-folder.ts'
import { readRecords } from '../service/embedded/value-records.ts'
import { entryOf, objectKey, type StoredObject } from '../service/objects/object-records.ts'

/** Folder of the objects whose keys cannot be paths, such as `../a`, or `a/b` beside `a`. */
const renamedFolder = '.inxt-renamed'
const pathErrors = ['EEXIST', 'EISDIR', 'ENOTDIR', 'ENAMETOOLONG', 'EINVAL', 'EILSEQ']

export async function read(backup: UnpackedBackup, onlySite?: string): Promise<SavedItem[]> {
  const items: SavedItem[] = []
  for (const [site, log] of await backup.stores('objects')) {
    if (site !== (onlySite ?? site)) continue
    for (const bucket of (await objectsByBucket(log)).keys()) {
      const extract: SavedItem['extract'] = async folder => ({
        lost: await writeObjects(backup.get, (await objectsByBucket(log)).get(bucket)!, folder),
        command: path => ['bucket', 'put', bucket, path, site],
      })
      items.push({ name: `${site}/${bucket}`, extract })
    }
  }
  return items
}

async function objectsByBucket(log: StoreLog): Promise<Map<string, Map<string, StoredObject>>> {
  const buckets = new Map<string, Map<string, StoredObject>>()
  for (const [name, { value }] of await readRecords(contentOf(log))) {
    const [, bucket = ''] = name.split('/', 2)
    const prefix = objectKey(bucket, '')
    if (!name.startsWith(prefix)) continue
    if (!buckets.has(bucket)) buckets.set(bucket, new Map())
    buckets.get(bucket)!.set(name.slice(prefix.length), entryOf<StoredObject>(name, value).value!)
  }
  return buckets
}

/** Returns the keys of the objects that lack a block. */
async function writeObjects(
  get: GetBlock,
  stored: Map<string, StoredObject>,
  folder: string,
): Promise<string[]> {
  await mkdir(folder)
  const objects: ObjectList['objects'][number][] = []
  const lost: string[] = []
  for (const [key, { parts, httpFields, customFields }] of stored) {
    const content = parts.map(part => ({ ...part, cid: parseCid(part.root) }))
    const write = async (file: string): Promise<void> => {
      if (await writeContent(get, join(folder, file), content))
        objects.push({ file, key, httpFields, customFields })
      else lost.push(key)
    }
    const renamed = `${renamedFolder}/${hash('sha256', key)}`
    await write(isPlainPath(key) && !/^\.inxt-/i.test(key) ? key : renamed).catch(error =>
      pathErrors.includes(error.code) ? write(renamed) : Promise.reject(error),
    )
  }
  await writeFile(join(folder, objectListName), `${JSON.stringify({ version: 1, objects }, null, 2)}\n`)
  return lost.sort()
}
