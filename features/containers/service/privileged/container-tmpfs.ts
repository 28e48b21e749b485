// Applies the options of tmpfs mounts. Podman refuses `uid` and `gid`, so the runtime sets the owner itself.

import { constants, open, readFile, readlink } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../../base/fault.ts'
import type { TmpfsOptions } from '../tmpfs-options.ts'
import { firstUser } from './container-users.ts'

/** Linux's limit for one path (path_resolution(7)). */
const linksMax = 40

export function tmpfsOption(path: string, all: readonly TmpfsOptions[] = []): string {
  const { flags = [], sizeBytes, mode } = all.find(one => one.path === path) ?? {}
  const words: string[] = [...flags]
  if (sizeBytes !== undefined) words.push(`size=${sizeBytes}`)
  if (mode !== undefined) words.push(`mode=${mode.toString(8)}`)
  // Podman would copy the image's files into the mount, where they may not fit. Docker starts it empty.
  if (all.some(one => one.path === path)) words.push('notmpcopyup')
  return `--tmpfs=${path}${words.length > 0 ? `:${words}` : ''}`
}

/** Sets owners and modes in the container of `pid`, whose program must not have started. Fault app/failed. */
export async function prepareTmpfs(pid: number, all: readonly TmpfsOptions[]): Promise<void> {
  for (const { path, uid, gid, mode, flags } of all) {
    if (flags.includes('ro') || (uid ?? gid ?? mode) === undefined) continue
    try {
      await using folder = await open(await resolveIn(`/proc/${pid}/root`, path), constants.O_DIRECTORY)
      // A running service could have replaced a part of the path in a shared volume with a link to the machine.
      if (!(await isTmpfsOf(pid, folder.fd))) throw new Error('another mount covers it')
      await folder.chown(firstUser + (uid ?? 0), firstUser + (gid ?? 0))
      // runc gives the mount the mode of the folder below it.
      if (mode !== undefined) await folder.chmod(mode)
    } catch (cause) {
      throw new Fault('app/failed', `the tmpfs ${path} cannot be prepared: ${(cause as Error).message}`, {
        cause,
      })
    }
  }
}

/** Follows links as a process with this root would, such as /var/run to /run. */
async function resolveIn(root: string, path: string): Promise<string> {
  const rest = path.split('/')
  let resolved = '/'
  let links = 0
  while (rest.length > 0) {
    const next = join(resolved, rest.shift()!)
    const target = await readlink(root + next).catch(() => undefined)
    if (target === undefined) resolved = next
    else {
      if (++links > linksMax) throw new Error('too many levels of symbolic links')
      if (target.startsWith('/')) resolved = '/'
      rest.unshift(...target.split('/'))
    }
  }
  return root + resolved
}

/** Mount IDs are unique across namespaces. A bind mount of the machine's tmpfs has another root than `/`. */
async function isTmpfsOf(pid: number, descriptor: number): Promise<boolean> {
  const [, id] = /^mnt_id:\s+(\d+)/m.exec(await readFile(`/proc/self/fdinfo/${descriptor}`, 'utf8'))!
  return new RegExp(`^${id} \\S+ \\S+ / .* - tmpfs `, 'm').test(
    await readFile(`/proc/${pid}/mountinfo`, 'utf8'),
  )
}
