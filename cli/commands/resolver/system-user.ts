// The system user of the resolver's service. systemd gives it the folders, also those of a dynamic user
// (StateDirectory= in systemd.exec(5)).

import { chownSync, existsSync } from 'node:fs'
import { runAsOwner } from '../../../local-resolver/io/files-as-owner.ts'
import { newUserArgs, succeeds } from '../edge/systemd-service.ts'
import { runProgram } from '../upgrade/run-program.ts'
import { servicePaths } from './installed-paths.ts'
import { resolverUnit, serviceUser } from './systemd-unit.ts'

const folders = [servicePaths.state, servicePaths.cache]

/** Creates the user, who gets all files at the next start of the service. */
export async function prepareServiceUser(): Promise<void> {
  const args = newUserArgs(servicePaths.state, succeeds('getent', 'group', serviceUser), serviceUser)
  if (!succeeds('id', serviceUser)) await runProgram(['useradd', ...args])
}

/** Whether the folders exist, and their owner can read and write all their files. */
export function hasUsableFolders(): boolean {
  const script =
    'find "$1" -ignore_readdir_race ! -type l \\( ! -uid $(id -u) -o ! -perm -600 \\) -print -quit'
  try {
    return folders.every(folder => runAsOwner(folder, script).length === 0)
  } catch {
    return false
  }
}

/** Creates or repairs the folders without starting the resolver. Returns whether that was necessary. */
export async function repairFolders(): Promise<boolean> {
  await prepareServiceUser()
  if (hasUsableFolders()) return false
  // systemd looks at the files only if the folder itself has the wrong user or group.
  for (const folder of folders.filter(existsSync)) chownSync(folder, -1, 0)
  const ofFolders = ['State', 'Cache'].flatMap(kind => [
    `${kind}Directory=${resolverUnit}`,
    `${kind}DirectoryMode=0700`,
  ])
  const options = ['Type=oneshot', `User=${serviceUser}`, ...ofFolders].map(line => `--property=${line}`)
  await runProgram(['systemd-run', '--collect', ...options, 'chmod', '-R', 'u+rwX', ...folders])
  return true
}
