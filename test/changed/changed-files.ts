// The files of the checkout and their changes, according to git. All paths are relative to the root.

import { spawnSync } from 'node:child_process'

/** Returns the fields of the output, which end with a null byte. Throws git's message if the command fails. */
export function gitList(folder: string, command: string, ...args: readonly string[]): string[] {
  const options = { cwd: folder, encoding: 'utf8', maxBuffer: 1 << 28 } as const
  const { error, status, stdout, stderr } = spawnSync('git', [command, '-z', ...args], options)
  if (status !== 0) throw new Error(`git ${command} failed: ${error?.message ?? stderr.trim()}`)
  return stdout.split('\0').filter(Boolean)
}

/** Uncommitted, new and deleted files count too. A renamed file counts under both names. */
export function changedSince(folder: string, commit: string): string[] {
  const modified = gitList(folder, 'diff', '--name-only', '--no-renames', '--end-of-options', commit, '--')
  return [...modified, ...gitList(folder, 'ls-files', '--others', '--exclude-standard')]
}

/** Includes new files, and deleted ones that git still tracks. */
export function projectFiles(folder: string): string[] {
  return gitList(folder, 'ls-files', '--cached', '--others', '--exclude-standard')
}
