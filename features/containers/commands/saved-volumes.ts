// The volumes in a backup. Each becomes a tar archive for `inxt app volume import`.

import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import type { SavedItem, UnpackedBackup } from '../../../cli/backups/unpacked-backup.ts'
import { labelOfTenure } from '../../../services/tenures.ts'
import { archiveVolume, openUserNamespace } from '../service/io/volume-archive.ts'
import { restoreVolumes, volumesIn } from '../service/io/volume-parts.ts'
import { bytesIn } from '../service/privileged/container-layers.ts'
import { mountReceived, volumeNamesIn } from '../service/privileged/volume-backup.ts'
import { checked } from '../service/privileged/volume-files.ts'

/** Needs no root. An archive of release 0.6.0, which cannot be rewritten, names only the applications. */
export async function listVolumes({ manifest, tenures }: UnpackedBackup): Promise<{ name: string }[]> {
  return manifest.volumes.flatMap(({ tenure, names }) => {
    const site = labelOfTenure(tenure)
    if (tenure !== tenures.keyOf(site)) return []
    return names?.map(name => ({ name: `${site}/${name}` })) ?? { name: site }
  })
}

/** Mounts the volumes of a site, which must have been unpacked. */
export async function savedVolumes(backup: UnpackedBackup, site: string): Promise<SavedItem[]> {
  const { manifest, tenures, scratch, stack, data } = backup
  const saved = manifest.volumes.find(({ tenure }) => tenure === tenures.keyOf(site))
  if (saved === undefined) return []
  const bytes = await bytesIn([join(scratch.path, 'volumes')])
  await scratch.requireRoom(bytes)
  await restoreVolumes(scratch.path, { volumes: [saved] }, bytes)
  const folder = await mountReceived(stack, join(volumesIn(data), saved.tenure), saved.copy)
  return (await volumeNamesIn(folder)).map(name => ({
    name: `${site}/${name}`,
    async extract(file) {
      using users = await openUserNamespace()
      const volume = await checked(join(folder, name))
      await archiveVolume(users.pid, volume, archive => pipeline(archive, createWriteStream(file)))
      return { command: path => ['app', 'volume', 'import', site, name, path] }
    },
  }))
}
