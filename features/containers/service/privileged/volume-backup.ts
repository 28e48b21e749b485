// Takes the volumes of an application out of their disk for a backup, and makes a new disk from that.
//
// The backup is a command of root, and works whether or not the runtime runs. It mounts the disk a second time, which
// shares the file system with the runtime, and sends a snapshot from `backups/`, where the runtime deletes nothing.

import { spawn } from 'node:child_process'
import { lstat, mkdir, mkdtemp, readdir, rename, rmdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Fault } from '../../../../base/fault.ts'
import { isAlive, unlessMissing } from '../../../../base/io/file.ts'
import { retry } from '../../../../base/io/poll.ts'
import type { Copy } from '../../../../services/volume-copy.ts'
import { volumePattern } from '../application.ts'
import { diskProblem, mountDisk } from '../io/loop-disk.ts'
import {
  btrfs,
  checked,
  discard,
  diskBytesOf,
  diskFile,
  newId,
  readDiskState,
  receiveSubvolume,
  sendSubvolume,
  writeDiskState,
} from './volume-files.ts'

const attemptsMax = 10

/**
 * Passes the output of `btrfs send` to `send`, and returns which copy that is. It returns undefined if the machine has
 * no copy. `folder` is that of the application's volumes. Fault app/failed.
 */
export async function sendVolumes(
  folder: string,
  send: (parts: AsyncIterable<Uint8Array>, names: string[]) => Promise<void>,
): Promise<Copy | undefined> {
  if ((await readDiskState(folder)).copies.length === 0) return undefined
  await requireOwnDisk(join(folder, diskFile))
  await using stack = new AsyncDisposableStack()
  const disk = await mount(stack, folder, 0)
  await mkdir(join(disk, 'backups'), { recursive: true })
  const backups = await checked(join(disk, 'backups'))
  // A backup that was killed has left its snapshot.
  for (const name of await readdir(backups))
    if (!isAlive(Number(name.split('-')[0]))) await discard(join(backups, name))
  const name = `${process.pid}-${newId()}`
  const snapshot = join(backups, name)
  stack.defer(() => discard(snapshot))
  const { epoch, index } = await takeSnapshot(folder, disk, snapshot)
  const names = await volumeNamesIn(snapshot)
  await sendSubvolume([snapshot], parts => send(parts, names))
  // With its members of today, an old copy could later be a majority by itself, and outrank newer ones. The id is new,
  // because no other machine can send the difference to this snapshot.
  return { id: newId(), epoch, index, members: [] }
}

/** Only root makes disks. The kernel must not be given a file system of another user. */
async function requireOwnDisk(path: string): Promise<void> {
  const stats = await lstat(path).catch(unlessMissing)
  if (stats === undefined) throw new Fault('app/failed', `${diskFile} is missing`)
  if (stats.isFile() && [0, process.getuid?.()].includes(stats.uid)) return
  throw new Fault('config/unreadable', `${path} is not a root-owned file, and is not mounted`, {
    hint: `If this edge has run applications, run \`sudo chown root ${path}\`. Otherwise delete its folder.`,
  })
}

/** The machine that runs the programs has more than its newest copy. Another one may replace that at any time. */
async function takeSnapshot(folder: string, disk: string, snapshot: string): Promise<Copy> {
  const attempt = async (): Promise<Copy> => {
    const before = await readDiskState(folder)
    const head = before.copies.at(-1)!
    const isOwn = before.isOwn
    const source = await checked(isOwn ? join(disk, 'live') : join(disk, 'copies', head.id))
    await btrfs('subvolume', 'snapshot', '-r', source, snapshot)
    const after = await readDiskState(folder)
    if (!isOwn || (after.isOwn && after.copies.at(-1)!.epoch === head.epoch)) return head
    await discard(snapshot)
    throw new Fault('app/failed', 'the application keeps moving between machines')
  }
  return retry({ attemptsMax, pauseMs: 0 }, attempt, () => true)
}

/** Makes the disk of an application from what `sendVolumes` gave. Faults: tool/missing, app/failed. */
export async function receiveVolumes(
  folder: string,
  copy: Copy,
  parts: AsyncIterable<Uint8Array>,
  bytesMax: number,
): Promise<void> {
  await using stack = new AsyncDisposableStack()
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const copies = join(await mount(stack, folder, diskBytesOf(bytesMax)), 'copies')
  // A quota counts only what was written after it was enabled.
  await btrfs('quota', 'enable', join(copies, '..'))
  await mkdir(copies)
  await receiveSubvolume(copies, parts)
  const [name = ''] = await readdir(copies)
  await rename(await checked(join(copies, name)), join(copies, copy.id))
  await btrfs('filesystem', 'sync', copies)
  await writeDiskState(folder, { copies: [copy], isOwn: false })
}

/** Mounts what `receiveVolumes` has made, and returns the folder with the volumes. */
export async function mountReceived(
  stack: AsyncDisposableStack,
  folder: string,
  { id }: Copy,
): Promise<string> {
  return join(await mount(stack, folder, 0), 'copies', id)
}

export async function volumeNamesIn(copy: string): Promise<string[]> {
  return (await readdir(copy)).filter(name => volumePattern.test(name))
}

/** Fault tool/missing. */
export async function requireVolumeTools(): Promise<void> {
  const problem = await diskProblem('btrfs')
  if (problem === undefined) return
  throw new Fault('tool/missing', `the volumes of applications cannot be copied: ${problem}`, {
    hint: 'Install btrfs-progs, and run the command with sudo.',
  })
}

async function mount(stack: AsyncDisposableStack, folder: string, sizeBytes: number): Promise<string> {
  await requireVolumeTools()
  const own = await mkdtemp(join(tmpdir(), 'inxt-volumes-'))
  const disk = join(own, 'disk')
  // Nothing is deleted recursively, because the disk is still mounted if unmounting has failed.
  for (const path of [own, disk]) stack.defer(() => rmdir(path).catch(() => {}))
  // This shell unmounts the disk if the command is killed.
  const guard = spawn('sh', ['-c', 'read line; umount -l "$0"', disk], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  stack.defer(() => void guard.kill())
  stack.use(await mountDisk('btrfs', join(folder, diskFile), sizeBytes, disk))
  return disk
}
