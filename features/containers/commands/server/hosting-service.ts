// Installs and removes what applications need on a server: packages of the system, and inxt-hosting.service.

import { existsSync } from 'node:fs'
import { chmod, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../../base/fault.ts'
import { makeFolder, readOptionalText, writeWhole } from '../../../../base/io/file.ts'
import { installPackages } from '../../../../cli/commands/edge/install-engine.ts'
import {
  commandLine,
  giveToService,
  installUnit,
  programArgs,
  rootDropIns,
  run,
  type ServicePaths,
  shippedUnit,
  succeeds,
  unitFileOf,
} from '../../../../cli/commands/edge/systemd-service.ts'
import { printWarning } from '../../../../cli/terminal.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import {
  deleteImages,
  isFolderOfRoot,
  ownerFile,
  runtimeFolderOf,
  serviceFolder,
} from '../../../../services/io/hosting-places.ts'
import { isInstalled } from '../../service/io/run-tool.ts'
import { endContainers } from '../../service/privileged/open-runtime.ts'
import { findDisks, moveDisks } from './move-volumes.ts'

const unit = 'inxt-hosting'
/** Debian packages, keyed by a program that they provide. */
const packages = {
  podman: 'podman',
  runc: 'runc',
  catatonit: 'catatonit',
  ip: 'iproute2',
  nft: 'nftables',
  'mkfs.btrfs': 'btrfs-progs',
  'mkfs.ext4': 'e2fsprogs',
} as const

export function usesPodman(settings: Settings): boolean {
  return settings['hosting.run'] === 'on' && settings['hosting.engine'] === 'podman'
}

/** Returns true if something was installed. Fault tool/missing. */
export async function installHostingPackages(): Promise<boolean> {
  // Fedora and its relatives keep catatonit beside Podman's other helpers.
  const has = (program: string): boolean =>
    isInstalled(program) || existsSync(`/usr/libexec/podman/${program}`)
  const missing = (): string[] =>
    Object.entries(packages).flatMap(([program, name]) => (has(program) ? [] : name))
  if (missing().length === 0) return false
  const problem = isInstalled('apt-get') ? await installPackages(missing()) : 'this system has no apt-get'
  if (missing().length === 0) return true
  throw new Fault(
    'tool/missing',
    `applications need ${missing().join(', ')}: ${problem ?? 'not found in PATH'}`,
    {
      hint: 'Install these packages (Debian names). Then run the same command again.',
    },
  )
}

export function hostingUnitText(shipped: string, program: readonly string[]): string {
  return shipped.replaceAll(/\/opt\/inxt\/current\/bin\/inxt(?= edge runtime)/g, () => commandLine(program))
}

/**
 * Installs the unit, which starts with the edge. An edge that runs as root is only changed with `dropsRoot`.
 * Returns whether the edge must start again. Faults: config/*, state/unwritten.
 */
export async function installHostingService(paths: ServicePaths, dropsRoot: boolean): Promise<boolean> {
  const dropIns = await rootDropIns()
  const own = join(paths.data, 'hosting')
  if (dropIns.length > 0 && !dropsRoot && (await runtimeFolderOf(own)) === own) return false
  const setAside = dropsRoot ? dropIns : []
  // A refusal must come before the edge is stopped.
  await findDisks(own)
  const wasOfRoot = await isFolderOfRoot(own)
  await claimServiceFolder(own)
  if (wasOfRoot || setAside.length > 0) await leaveRoot(paths, setAside)
  const isNewUnit = await installUnit(unit, hostingUnitText(await shippedUnit(unit), programArgs()))
  return isNewUnit || wasOfRoot || setAside.length > 0 || !succeeds('systemctl', 'is-active', unit)
}

/** Fault config/invalid. */
export async function claimServiceFolder(own: string): Promise<void> {
  const owner = (await readOptionalText(ownerFile))?.trim()
  if (owner === own) return
  if (owner !== undefined && existsSync(owner))
    throw new Fault('config/invalid', `${serviceFolder} has the volumes of another edge, that of ${owner}`, {
      hint: 'Uninstall that edge first, or name its folder with --data.',
    })
  await makeFolder(serviceFolder)
  await chmod(serviceFolder, 0o700)
  await writeWhole(ownerFile, `${own}\n`, { file: 0o600 })
}

/** The edge is stopped, so that it cannot change the files while root moves them. */
async function leaveRoot(paths: ServicePaths, dropIns: readonly string[]): Promise<void> {
  const own = join(paths.data, 'hosting')
  if (existsSync(unitFileOf('inxt-edge'))) run('systemctl', 'stop', 'inxt-edge')
  await moveDisks(paths.data)
  for (const path of dropIns) {
    await rename(path, `${path}.unused`)
    printWarning(`the edge no longer runs as root. ${path} is now ${path}.unused, so none of its lines apply`)
  }
  run('systemctl', 'daemon-reload')
  for (const name of (await isFolderOfRoot(own)) ? ['store', 'layers', 'pods'] : [])
    await rm(join(own, name), { recursive: true, force: true })
  giveToService(paths)
}

/** Moves the disks of a restored data folder to the hosting service, even if that is off. */
export async function settleRestored(paths: ServicePaths): Promise<void> {
  if ((await rootDropIns()).length > 0) return
  const own = join(paths.data, 'hosting')
  if ((await findDisks(own)).length === 0) return
  await claimServiceFolder(own)
  await moveDisks(paths.data)
}

/** Stops the service's containers, and removes its unit and the images. Keeps the volumes. Fault app/failed. */
export async function removeHostingService(data: string): Promise<void> {
  if ((await runtimeFolderOf(join(data, 'hosting'))) !== serviceFolder) return
  if (existsSync(unitFileOf(unit))) {
    run('systemctl', 'disable', '--now', unit)
    await rm(unitFileOf(unit))
    run('systemctl', 'daemon-reload')
  }
  await endContainers(serviceFolder)
  await deleteImages(serviceFolder)
}
