// A file system in a file, whose size bounds what an application can write.

import { existsSync, statSync } from 'node:fs'
import { mkdir, open, rename, rm, stat, truncate } from 'node:fs/promises'
import { dirname } from 'node:path'
import { Fault } from '../../../../base/fault.ts'
import { syncFolder } from '../../../../base/io/file.ts'
import { spareBytes } from '../../../../content/io/disk-space.ts'
import { isInstalled, runTool } from './run-tool.ts'

const mountOptions = 'loop,noatime,nodev,nosuid,discard'
const formats = {
  btrfs: ['mkfs.btrfs', '--quiet', '--metadata', 'single', '--nodiscard'],
  // These files end with their containers, so they need no journal.
  ext4: ['mkfs.ext4', '-q', '-m', '0', '-i', '8192', '-O', '^has_journal'],
} as const

/** Returns why this machine cannot create such disks, or undefined if it can. */
export async function diskProblem(type: keyof typeof formats): Promise<string | undefined> {
  const [program] = formats[type]
  if (!isInstalled(program)) return `${program} is not installed`
  return open('/dev/loop-control', 'r+').then(
    handle => handle.close().then(() => undefined),
    () => 'loop devices are not available',
  )
}

/**
 * Creates the file if it is missing, and enlarges a smaller one. It takes only the space in use. The disk stays mounted
 * when the process ends. Fault app/failed.
 */
export async function mountDisk(
  type: keyof typeof formats,
  file: string,
  sizeBytes: number,
  folder: string,
): Promise<AsyncDisposable> {
  await unmount(folder)
  await mkdir(folder, { recursive: true })
  if (!existsSync(file)) {
    const draft = `${file}.new`
    await rm(draft, { force: true })
    await using handle = await open(draft, 'w', 0o600)
    await handle.truncate(sizeBytes)
    const [program, ...options] = formats[type]
    await runTool(program, ...options, draft)
    await handle.sync()
    await rename(draft, file)
    await syncFolder(dirname(file))
  } else await growDisk(file, sizeBytes)
  // `mount` reuses the loop device of a file. The lock keeps the runtime and a backup from making two at one moment.
  await runTool('flock', '-o', file, 'mount', '-t', type, '-o', mountOptions, file, folder).catch(cause => {
    throw new Fault(
      'app/failed',
      `the machine cannot mount a disk: ${cause.message.replace('flock: ', '')}`,
      { cause },
    )
  })
  return { [Symbol.asyncDispose]: () => unmount(folder) }
}

/** Enlarges a smaller file, also while it is mounted. Its file system keeps its size. Fault app/failed. */
export async function growDisk(file: string, sizeBytes: number): Promise<void> {
  if ((await stat(file)).size >= sizeBytes) return
  await truncate(file, sizeBytes)
  const devices = await runTool('losetup', '--noheadings', '--output', 'NAME', '--associated', file)
  for (const device of devices.match(/\S+/g) ?? []) await runTool('losetup', '--set-capacity', device)
}

/**
 * Returns how much a disk whose file is in `folder` may grow until the next check. The files are sparse, and their
 * sizes may add up to more than the machine has. Several can grow at once, so each gets a part of what is left.
 */
export async function growthBytesMax(folder: string): Promise<number> {
  return Math.max(0, Math.floor((await spareBytes(folder)) / 3))
}

export function isMounted(folder: string): boolean {
  return existsSync(folder) && statSync(folder).dev !== statSync(dirname(folder)).dev
}

/** Succeeds also if nothing is mounted there. */
export async function unmount(folder: string): Promise<void> {
  if (existsSync(folder)) await runTool('umount', '-l', folder).catch(() => {})
}
