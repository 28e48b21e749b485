// Finds out whether a program still writes a file. Linux lists the open files of each process; there is no portable
// way.

import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { stat, statfs } from 'node:fs/promises'
import type { Work } from '../work-in-steps.ts'
import { runInSlices } from './yield.ts'

/** Types of file systems that other machines can write to: NFS, SMB, CIFS, Ceph, 9P and FUSE (statfs(2)). */
const networkTypes: ReadonlySet<number> = new Set([
  0x6969, 0x517b, 0xfe534d42, 0xff534d42, 0x00c36400, 0x01021997, 0x65735546,
])

/** O_WRONLY and O_RDWR. */
const writingFlags = 0o3

interface WrittenFiles {
  /** Device and inode of each file that is open for writing. */
  readonly ids: ReadonlySet<string>
  /** False if the files of some processes cannot be seen. */
  readonly isComplete: boolean
}

/** Files that change together share one scan. */
let scan: Promise<WrittenFiles> | undefined

/** Returns undefined if the answer is unknown, such as for programs of other users. Never rejects. */
export async function isOpenForWriting(file: string): Promise<boolean | undefined> {
  if (process.platform !== 'linux') return undefined
  try {
    const { dev, ino } = await stat(file)
    scan ??= writtenFiles().finally(() => {
      scan = undefined
    })
    const { ids, isComplete } = await scan
    if (ids.has(`${dev} ${ino}`)) return true
    return isComplete && !networkTypes.has((await statfs(file)).type) ? false : undefined
  } catch {
    return undefined
  }
}

async function writtenFiles(): Promise<WrittenFiles> {
  const { paths, isComplete } = await runInSlices(writtenPaths())
  const ids = new Set<string>()
  const add = async (path: string): Promise<void> => {
    const { dev, ino } = await stat(path)
    ids.add(`${dev} ${ino}`)
  }
  // Some are closed meanwhile.
  await Promise.allSettled(paths.map(add))
  return { ids, isComplete }
}

/**
 * The descriptors in /proc of files that are open for writing. Asynchronous reads would take ten times as long for each
 * of some thousand descriptors.
 */
function* writtenPaths(): Work<{ readonly paths: readonly string[]; readonly isComplete: boolean }> {
  const paths: string[] = []
  let isComplete = true
  for (const pid of readdirSync('/proc').filter(name => /^[0-9]+$/.test(name))) {
    try {
      for (const descriptor of readdirSync(`/proc/${pid}/fd`)) {
        if (isWritten(`/proc/${pid}`, descriptor)) paths.push(`/proc/${pid}/fd/${descriptor}`)
        yield
      }
    } catch (error) {
      // The process has exited, or belongs to another user.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') isComplete = false
    }
  }
  return { paths, isComplete }
}

function isWritten(processFolder: string, descriptor: string): boolean {
  try {
    // Sockets and pipes have no path, and devices are not regular files.
    if (!/^\/(?!dev\/|proc\/)/.test(readlinkSync(`${processFolder}/fd/${descriptor}`))) return false
    const info = readFileSync(`${processFolder}/fdinfo/${descriptor}`, 'latin1')
    return (Number.parseInt(/^flags:\s*([0-7]+)/m.exec(info)?.[1] ?? '0', 8) & writingFlags) !== 0
  } catch {
    // Closed meanwhile.
    return false
  }
}
