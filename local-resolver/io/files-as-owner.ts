// Files that root uses in the folder of another user, who can put a link in place of any name at any moment.
//
// A child process of that user does the work, so a link leads only where the user can go anyway. Rejected: seteuid,
// which also applies to all other operations that this process has under way.

import { spawnSync } from 'node:child_process'
import { lstatSync, readlinkSync } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { dirname, relative, resolve } from 'node:path'
import { fileText, sizeText } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import {
  fileLimits,
  type Modes,
  readOptionalText,
  unreadable,
  unwritten,
  writeWhole,
} from '../../base/io/file.ts'

/** Even if root owns these, as after a restore, their content comes from the service. */
const ofService = /^\/var\/(lib|cache)\/(private\/)?inxt-resolver$/
const nobody = 65_534
/** As in Linux. */
const linksMax = 40
const readScript =
  'if [ -L "$1" ] || [ -p "$1" ]; then echo is not a regular file >&2; exit 1; fi; exec cat "$1"'
const writeScript = `mkdir -p "$(dirname "$1")"; new=$(mktemp "$1.XXXXXX"); trap 'rm -f "$new"' EXIT
  cat >"$new"; chmod "$2" "$new"; sync "$new"; mv -fT "$new" "$1"; sync "$(dirname "$1")"`

const isRoot = (): boolean => process.platform === 'linux' && process.getuid?.() === 0

/** Returns undefined if there is no file. Fault config/unreadable. */
export async function readAsOwner(file: string, bytesMax: number): Promise<string | undefined> {
  try {
    if (ownerOf(file) === undefined) return await readOptionalText(file, bytesMax)
    return fileText(runAsOwner(file, readScript, { bytesMax }))
  } catch (cause) {
    if (isFault(cause)) throw cause
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw unreadable(file, cause, 'The file must belong to the owner of its folder.')
  }
}

/** Like `writeWhole`. Faults: state/unwritten, store/full. */
export async function writeAsOwner(file: string, input: string | Uint8Array, modes: Modes): Promise<void> {
  try {
    if (ownerOf(file)) runAsOwner(file, writeScript, { input, args: [(modes.file ?? 0o600).toString(8)] })
    else {
      const owner = isRoot() && (await stat(dirname(file)).catch(() => undefined))
      await writeWhole(await realpath(file).catch(() => file), input, { ...(owner && { owner }), ...modes })
    }
  } catch (cause) {
    throw isFault(cause) ? cause : unwritten(file, cause)
  }
}

/** Returns the output of a shell script whose `$1` is the file. Throws errors like those of the file system. */
export function runAsOwner(
  file: string,
  script: string,
  options: { args?: readonly string[]; input?: string | Uint8Array; bytesMax?: number } = {},
): Buffer {
  const { args = [], input = '', bytesMax = fileLimits.text } = options
  const { path, ...owner } = ownerOf(file) ?? { path: file }
  // The user can trace the child, which therefore gets neither root's terminal nor root's variables.
  const isolation = { ...owner, detached: true, env: { PATH: process.env['PATH'] } }
  // The buffer also takes the text of an error.
  const limits = { maxBuffer: bytesMax + 8192, timeout: 120_000, killSignal: 'SIGKILL' } as const
  const child = spawnSync('sh', ['-ec', script, 'sh', path, ...args], { ...isolation, ...limits, input })
  if (child.stdout?.length > bytesMax) throw new Error(`is larger than the limit of ${sizeText(bytesMax)}`)
  if (child.status === 0) return child.stdout
  const reason = child.stderr?.toString().trim().split(': ').at(-1) || `${child.error ?? child.signal}`
  const code = { 'No such file or directory': 'ENOENT', 'No space left on device': 'ENOSPC' }[reason]
  throw Object.assign(new Error(reason), { code })
}

/**
 * Finds the first folder of the path that belongs neither to root nor to the caller of sudo. The child starts in that
 * folder, because its user may be unable to pass those above, such as /var/lib/private.
 */
function ownerOf(
  file: string,
  links = 0,
): { uid: number; gid: number; cwd: string; path: string } | undefined {
  const names = isRoot() ? resolve(file).split('/') : []
  for (let count = 2; count <= names.length; count++) {
    const cwd = names.slice(0, count).join('/')
    const stats = lstatSync(cwd, { throwIfNoEntry: false })
    if (stats === undefined) break
    const isTrusted = [0, Number(process.env['SUDO_UID'])].includes(stats.uid)
    if (stats.isSymbolicLink()) {
      if (!isTrusted || links === linksMax)
        throw new Error(`${cwd} is a symbolic link that is not safe to follow`)
      return ownerOf(resolve(dirname(cwd), readlinkSync(cwd), ...names.slice(count)), links + 1)
    }
    if (stats.isDirectory() && (!isTrusted || ofService.test(cwd)))
      return { uid: stats.uid || nobody, gid: stats.gid || nobody, cwd, path: `./${relative(cwd, file)}` }
  }
  return undefined
}
