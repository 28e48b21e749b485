// The volumes in a backup. Each becomes a tar archive for `inxt app volume import`.

import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import type { SavedItem, UnpackedBackup } from '../../../cli/backups/unpacked-backup.ts'
import { unpackBackup } from '../../../cli/backups/unpacked-backup.ts'
import { volumesIn } from '../../../services/io/hosting-places.ts'
import { labelOfTenure } from '../../../services/tenures.ts'
import { restoreVolumes } from '../backups.ts'
import { archiveVolume, openUserNamespace } from '../service/io/volume-archive.ts'
import { bytesIn } from '../service/privileged/container-layers.ts'
import { mountReceived, requireVolumeTools, volumeNamesIn } from '../service/privileged/volume-backup.ts'
import { checked } from '../service/privileged/volume-files.ts'

export async function unpack(
  file: string,
  site: string,
  stack: AsyncDisposableStack,
): Promise<UnpackedBackup> {
  await requireVolumeTools()
  return unpackBackup(file, false, stack, site)
}

/** Needs no root. An archive of release 0.6.0, which cannot be rewritten, names only the applications. */
export async function list({ manifest, tenures }: UnpackedBackup): Promise<{ name: string }[]> {
  return manifest.volumes.flatMap(({ tenure, names }) => {
    const site = labelOfTenure(tenure)
    if (tenure !== tenures.keyOf(site)) return []
    return names?.map(name => ({ name: `${site}/${name}` })) ?? { name: site }
  })
}

/** Mounts the volumes of a site, which must have been unpacked. */
export async function read(backup: UnpackedBackup, site: string): Promise<SavedItem[]> {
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
