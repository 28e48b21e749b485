// A file system in a file, whose size bounds what an application can write.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, open, rename, rm, stat, truncate } from 'node:fs/promises'
import { dirname } from 'node:path'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../../base/fault.ts'
import { syncFolder } from '../../../base/io/file.ts'
import { isInstalled, lastWords, runTool, shellLine } from './run-tool.ts'

export interface MountedDisk extends AsyncDisposable {
  /** Works like `runTool`, one program at a time. A small shell starts programs much faster than the edge does. */
  run(...words: readonly string[]): Promise<string>
}

/**
 * The edge holds the input of this shell open. So the disk is unmounted also if the edge is killed. `mount` reuses the
 * loop device of a file, and the lock keeps the edge and a backup from making two at the same moment.
 */
const holder = `trap '' PIPE
flock -o "$1" mount -t "$0" -o loop,noatime,nodev,nosuid,discard "$1" "$2" 2>&1 || exit
printf '\\0%s\\0' 0
while read -r line; do eval "$line" < /dev/null 2>&1; printf '\\0%s\\0' $?; done
umount -l "$2"`
const formats = {
  btrfs: ['mkfs.btrfs', '--quiet', '--metadata', 'single', '--nodiscard'],
  // These files end with their containers, so they need no journal.
  ext4: ['mkfs.ext4', '-q', '-m', '0', '-i', '8192', '-O', '^has_journal'],
} as const

/** Says why this machine cannot make such disks. It is undefined if it can. */
export async function diskProblem(type: keyof typeof formats): Promise<string | undefined> {
  const [program] = formats[type]
  if (!isInstalled(program)) return `${program} is not installed`
  return open('/dev/loop-control', 'r+').then(
    handle => handle.close().then(() => undefined),
    () => 'the edge may not use loop devices',
  )
}

/** Creates the file if it is missing, and enlarges a smaller one. It takes only the space in use. Fault app/failed. */
export async function mountDisk(
  type: keyof typeof formats,
  file: string,
  sizeBytes: number,
  folder: string,
): Promise<MountedDisk> {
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
  } else if ((await stat(file)).size < sizeBytes) await truncate(file, sizeBytes)
  // A signal to the group of the edge must not unmount the disk before the edge has made its last copy.
  const child = spawn('sh', ['-c', holder, type, file, folder], {
    detached: true,
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  const ended = once(child, 'exit')
  const parts = child.stdout.setEncoding('utf8')[Symbol.asyncIterator]()
  const result = async (what: string): Promise<string> => {
    for (let text = ''; ; ) {
      const { done, value = '' } = await parts.next()
      text += value
      const [output, code, rest] = text.split('\0')
      if (rest !== undefined && code === '0') return output!
      if (rest !== undefined || done)
        throw new Fault('app/failed', `${what}: ${lastWords(output!) || 'it failed'}`)
    }
  }
  child.stdin.on('error', () => {})
  await result('the machine cannot mount a disk')
  const inTurn = createKeyedMutex()
  return {
    run: (...words) =>
      inTurn('', () => {
        child.stdin.write(`${shellLine(words)}\n`)
        return result(words[0]!)
      }),
    async [Symbol.asyncDispose]() {
      child.stdin.end()
      await ended
    },
  }
}

/** Succeeds also if nothing is mounted there. */
export async function unmount(folder: string): Promise<void> {
  if (existsSync(folder)) await runTool('umount', '-l', folder).catch(() => {})
}
