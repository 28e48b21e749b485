// The disk of a server: ext4 in a file. The file has what the kernel has written, and lacks what is still in its cache.

import { execFile } from 'node:child_process'
import { rm, statfs, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { delay } from '../../base/io/clock.ts'
import { until } from '../harness/processes.ts'

const run = promisify(execFile)
const refillMs = 300
/** EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH (ext4(5)): nothing more is written, not even the journal. */
const shutDown = `import fcntl, os, struct, sys
fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587D, struct.pack('I', 2))`

export async function formatDisk(image: string, diskBytes: number): Promise<void> {
  await writeFile(image, '')
  await truncate(image, diskBytes)
  await run('mkfs.ext4', ['-q', '-m', '0', '-J', 'size=16', '-E', 'assume_storage_prezeroed=1', image])
}

/** What was not flushed is lost, as in a power cut. */
export async function dropCache(mountPoint: string): Promise<void> {
  await run('python3', ['-c', shutDown, mountPoint])
}

/** The kernel unmounts a disk some time after its last process. Until then, a new mount would share its cache. */
export async function untilUnmounted(image: string): Promise<void> {
  await until(`${image} is unmounted`, 60_000, async () => {
    return (await run('losetup', ['--associated', image])).stdout === '' || undefined
  })
}

/** Copies the disk between two writes, as the snapshot of a virtual machine does. It keeps every inode number. */
export async function snapshotDisk(mountPoint: string, image: string, copy: string): Promise<void> {
  await run('fsfreeze', ['--freeze', mountPoint])
  await run('cp', ['--sparse=always', image, copy]).finally(() => run('fsfreeze', ['--unfreeze', mountPoint]))
}

/** Takes all free space, also what is freed later, as a runaway log does. The returned function frees it. */
export async function fillDisk(mountPoint: () => string): Promise<() => Promise<void>> {
  const filler = (): string => join(mountPoint(), 'filler')
  let bytes = 0
  const take = async (): Promise<void> => {
    const { bavail, bsize } = await statfs(mountPoint())
    if (bavail === 0) return
    await run('fallocate', ['--offset', `${bytes}`, '--length', `${bavail * bsize}`, filler()]).finally(
      () => {
        bytes += bavail * bsize
      },
    )
  }
  const freed = new AbortController()
  // The last blocks may be needed for the file's own extents, and the server may be off.
  const tryToTake = (): Promise<void> => take().catch(() => {})
  await tryToTake()
  const taking = (async () => {
    for (; !freed.signal.aborted; await delay(refillMs, freed.signal)) await tryToTake()
  })()
  return async () => {
    freed.abort()
    await taking
    await rm(filler(), { force: true })
  }
}
