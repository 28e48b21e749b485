// Moves the volumes of an edge that ran as root, or that was restored, to the folder of inxt-hosting.service.

import { existsSync } from 'node:fs'
import { lstat, readdir, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { Fault } from '../../../../base/fault.ts'
import {
  makeFolder,
  readTextFile,
  syncFolder,
  unlessMissing,
  unwritten,
  writeWhole,
} from '../../../../base/io/file.ts'
import { flushFileSystem } from '../../../../base/io/flush-files.ts'
import { lockOwner } from '../../../../base/io/folder-lock.ts'
import { isFolderOfRoot, serviceFolder } from '../../../../services/io/hosting-places.ts'
import { runTool } from '../../service/io/run-tool.ts'
import { endContainers } from '../../service/privileged/open-runtime.ts'
import { copiesFile, diskFile } from '../../service/privileged/volume-files.ts'

/**
 * Returns paths within `own`, the folder `hosting` of the edge. Root mounts what is moved, so a file that the user of
 * the edge could have made or placed is refused with Fault config/unreadable.
 */
export async function findDisks(own: string, target = serviceFolder): Promise<string[]> {
  const folders = async (path: string): Promise<string[]> =>
    (await readdir(join(own, path), { withFileTypes: true }).catch(() => []))
      .filter(entry => entry.isDirectory() && !entry.name.startsWith('.'))
      .map(({ name }) => join(path, name))
  const disks = (await folders('volumes')).map(folder => join(folder, diskFile))
  // The store may have volumes that podman-volumes.ts has not converted yet.
  const paths = [...disks.filter(path => existsSync(join(own, path))), ...(await folders('store/volumes'))]
  for (const path of paths) {
    const from = join(own, path)
    const [stats, ...parents] = await Promise.all(
      [from, dirname(dirname(from)), dirname(from), own].map(one => lstat(one)),
    )
    if (
      stats!.uid !== 0 ||
      !(await isFolderOfRoot(own)) ||
      [stats!, ...parents].some(one => one.isSymbolicLink())
    )
      throw new Fault(
        'config/unreadable',
        `${from} is not a root-owned file in a root-owned folder, or its path has a link`,
        {
          meaning: 'Root mounts only its own disks.',
          hint: `If this edge has run applications, run \`sudo chown root ${own} ${from}\`. If not, delete it.`,
        },
      )
    if (existsSync(join(target, path)))
      throw new Fault('config/unreadable', `both ${from} and ${join(target, path)} exist`, {
        meaning: 'They are volumes of the same application, and neither is overwritten.',
        hint: 'Move the outdated one away, and run the same command again.',
      })
  }
  return paths
}

/** Faults: state/locked, state/unwritten, and those of `findDisks`. */
export async function moveDisks(data: string, target = serviceFolder): Promise<void> {
  const own = join(data, 'hosting')
  const pid = await lockOwner(data)
  if (pid !== undefined) throw new Fault('state/locked', `${data} is in use by process ${pid}`)
  // An edge that was killed may have left containers and mounts.
  if ((await isFolderOfRoot(own)) && (await isFolderOfRoot(join(own, 'store')))) await endContainers(own)
  for (const path of await findDisks(own, target)) {
    const from = join(own, path)
    const to = join(target, path)
    await makeFolder(dirname(to), 0o700)
    // The disk moves after its list of copies, because a second run looks only for disks.
    const list = join(dirname(from), copiesFile)
    if (basename(from) === diskFile && (await lstat(list).catch(unlessMissing))?.isFile()) {
      await writeWhole(join(dirname(to), copiesFile), await readTextFile(list))
      await rm(list)
    }
    await move(from, to).catch(cause => Promise.reject(unwritten(to, cause)))
    for (const folder of [dirname(to), dirname(from)]) await syncFolder(folder)
  }
}

async function move(from: string, to: string): Promise<void> {
  try {
    return await rename(from, to)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error
  }
  const draft = `${to}.half`
  await rm(draft, { recursive: true, force: true })
  await runTool('cp', '--archive', '--sparse=always', from, draft).catch(async error => {
    await rm(draft, { recursive: true, force: true })
    throw error
  })
  await flushFileSystem(dirname(to))
  await rename(draft, to)
  await syncFolder(dirname(to))
  await rm(from, { recursive: true })
}
