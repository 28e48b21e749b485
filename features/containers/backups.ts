// Puts the volumes of all applications into the archive of a backup (archive.ts), and takes them out.

import { existsSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { join } from 'node:path'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { readJson } from '../../base/io/file.ts'
import type { Settings } from '../../config/all-settings.ts'
import { type AddFile, fileOf, type Manifest } from '../../services/backups/io/archive.ts'
import {
  isFolderOfRoot,
  runtimeFolderOf,
  serviceFolder,
  tenuresIn,
  volumesIn,
} from '../../services/io/hosting-places.ts'
import type { SiteFiles } from '../../services/site-files.ts'
import { labelOfTenure } from '../../services/tenures.ts'
import { volumesOf } from './service/application.ts'
import { createApplications } from './service/applications.ts'
import { receiveVolumes, sendVolumes } from './service/privileged/volume-backup.ts'
import { copiesFile } from './service/privileged/volume-files.ts'

const partBytes = 8 * 1024 * 1024

export async function addVolumes(add: AddFile, data: string): Promise<Manifest['volumes']> {
  const volumes: Manifest['volumes'][number][] = []
  for (const tenure of await tenuresIn(data)) {
    const folder = await diskFolderOf(data, tenure)
    if (folder === undefined) continue
    const names: string[] = []
    const copy = await sendVolumes(folder, async (stream, found) => {
      names.push(...found)
      let count = 0
      for await (const part of inParts(stream)) await add(fileOf(`volumes/${tenure}/${count++}`, part))
    }).catch(cause => rethrowForSite(tenure, cause))
    if (copy !== undefined) volumes.push({ tenure, copy, names })
  }
  return volumes
}

/**
 * An edge without root has only its vote, and inxt-hosting.service has the disk. Root mounts nothing in the folder of
 * such an edge, which could replace the file after any check. Returns undefined if there is no disk.
 */
async function diskFolderOf(data: string, tenure: string): Promise<string | undefined> {
  const own = join(data, 'hosting')
  const runtimeFolder = await runtimeFolderOf(own)
  const folder = join(runtimeFolder, 'volumes', tenure)
  if (runtimeFolder === serviceFolder && existsSync(join(folder, copiesFile))) return folder
  const subject = `the volumes of ${labelOfTenure(tenure)}`
  if (process.getuid?.() !== 0 && existsSync(serviceFolder))
    throw new Fault('config/unreadable', `only root can read ${subject}`, {
      hint: 'Run the command with sudo.',
    })
  if (!existsSync(join(volumesIn(data), tenure, copiesFile))) return undefined
  if (runtimeFolder === own && (process.getuid?.() !== 0 || (await isFolderOfRoot(own)))) return folder
  throw new Fault('config/unreadable', `${subject} are still in the folder of an edge without root`, {
    hint: 'Run `sudo inxt edge join --hosting`, which moves them.',
  })
}

async function* inParts(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const waiting: Uint8Array[] = []
  let bytes = 0
  for await (const piece of stream) {
    waiting.push(piece)
    if ((bytes += piece.length) < partBytes) continue
    yield Buffer.concat(waiting.splice(0))
    bytes = 0
  }
  yield Buffer.concat(waiting)
}

export async function sitesWithVolumes(
  data: string,
  roots: ReadonlyMap<string, string>,
  files: SiteFiles,
): Promise<string[]> {
  const find = createApplications({ rootOf: label => roots.get(label) }, files)
  const claims = (await readJson(join(data, 'hosting', 'claims.json')).catch(withoutFault)) as
    | { tenures?: object }
    | undefined
  const labels = [...(await tenuresIn(data).catch(() => [])), ...Object.keys(claims?.tenures ?? {})].map(
    labelOfTenure,
  )
  for (const label of roots.keys()) {
    const found = await find(label, new AbortController()).catch(withoutFault)
    if (found !== undefined && volumesOf(found.application).length > 0) labels.push(label)
  }
  return labels
}

export const restore = (stage: string, manifest: Manifest, settings: Settings): Promise<void> =>
  restoreVolumes(stage, manifest, settings['hosting.volumeBytesMax'])

/** Makes the disks in the data folder of an unpacked archive. Each part is deleted after its use, to save space. */
export async function restoreVolumes(
  unpacked: string,
  { volumes }: Pick<Manifest, 'volumes'>,
  bytesMax: number,
): Promise<void> {
  for (const { tenure, copy } of volumes) {
    const folder = join(unpacked, 'volumes', tenure)
    const count = (await fs.readdir(folder)).length
    const parts = async function* () {
      for (let i = 0; i < count; i++) {
        yield await fs.readFile(join(folder, `${i}`))
        await fs.rm(join(folder, `${i}`))
      }
    }
    const target = join(volumesIn(join(unpacked, 'data')), tenure)
    await receiveVolumes(target, copy, parts(), bytesMax).catch(cause => rethrowForSite(tenure, cause))
  }
}

function rethrowForSite(tenure: string, cause: unknown): never {
  if (!isFault(cause, 'app/failed')) throw cause
  const what = `the volumes of ${labelOfTenure(tenure)} cannot be copied: ${cause.message}`
  throw new Fault('state/unwritten', what, {
    hint: 'Check the free space of the disks, and try again.',
    cause,
  })
}
