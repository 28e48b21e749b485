// Files that containers begin with: copies of their owner's files, and what an image has at the place of a new volume.

import { execFile, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { chmod, chown, lstat, mkdir, realpath, rename, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { promisify } from 'node:util'
import { Fault } from '../../../../base/fault.ts'
import { asRootOf, extractVolume, openUserNamespace } from '../io/volume-archive.ts'
import { removeTree } from './container-layers.ts'
import type { ArchivedCopy } from './container-operations.ts'
import { firstUser } from './container-users.ts'

/** The users of the publisher's machine mean nothing here. MySQL ignores settings that everybody may write. */
const modeScripts = {
  nothing: 'chmod -R a+rX,a-s "$0"',
  folders: 'chmod -R a+rX,a-s "$0" && find "$0" -type d -exec chmod a+w {} +',
  all: 'chmod -R a+rwX,a-s "$0"',
}

/** Unpacks the entries of a tar archive into `folder`, each under its ID. Faults: bytes/malformed, app/failed. */
export async function addCopies(
  archive: AsyncIterable<Uint8Array>,
  copies: readonly ArchivedCopy[],
  folder: string,
): Promise<void> {
  const missing = copies.filter(({ id }) => !existsSync(join(folder, id)))
  if (missing.length === 0) return
  const draft = join(folder, 'draft')
  await mkdir(folder, { recursive: true })
  // Podman's runtime mounts the copies as root of the application.
  await chown(folder, 0, firstUser)
  await chmod(folder, 0o710)
  await removeTree(draft)
  await mkdir(draft, { mode: 0o700 })
  await chown(draft, firstUser, firstUser)
  using users = await openUserNamespace()
  // tar takes an archive that breaks off between two files for complete.
  const input = Readable.from(archive)
  await extractVolume(users.pid, input, draft, ['--no-same-owner', '--ignore-zeros'])
  if (!input.readableEnded) throw new Fault('bytes/malformed', 'the copies of the application are incomplete')
  for (const { entry, id, writable } of missing) {
    // Podman would follow a link, and mount a file of the machine.
    const found = await lstat(join(draft, `${entry}`)).catch(() => undefined)
    if (!found?.isFile() && !found?.isDirectory())
      throw new Fault('bytes/malformed', `the copy ${entry} of the application is not a file or folder`)
    const args = [...asRootOf(users.pid), 'sh', '-c', modeScripts[writable], `./${entry}`]
    await promisify(execFile)('nsenter', args, { cwd: draft }).catch(cause => {
      throw new Fault('app/failed', `the copy ${entry} of the application cannot be made readable`, { cause })
    })
    await rename(join(draft, `${entry}`), join(folder, id))
  }
  await removeTree(draft)
}

/** Fills a new volume with the folder `path` below `root`, which is an image or has the copies. Fault app/failed. */
export async function fillVolume(
  to: string,
  root: string,
  path: string,
  keepsOwners: boolean,
): Promise<void> {
  await mkdir(to)
  await chown(to, firstUser, firstUser)
  const from = await realpath(join(root, path)).catch(() => '')
  // A link in the image may lead to the files of this machine. Without a folder, any user may be the one that writes.
  if (!from.startsWith(`${await realpath(root)}/`) || !(await stat(from)).isDirectory())
    return chmod(to, 0o777)
  using users = await openUserNamespace()
  const tar = spawn('tar', ['--create', '--numeric-owner', '--file', '-', '.'], {
    cwd: from,
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  await extractVolume(users.pid, tar.stdout, to, keepsOwners ? [] : ['--no-same-owner']).finally(() =>
    tar.kill(),
  )
}
