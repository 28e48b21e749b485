// Folders and git repositories for the tests of the gate.

import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export type Files = Readonly<Record<string, string>>

export const lfsPointer = `version https://git-lfs.github.com/spec/v1\noid sha256:${'4d'.repeat(32)}\nsize 12345\n`

export function write(folder: string, files: Files): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
}

export function gitIn(folder: string, args: readonly string[]): string {
  const author = ['-c', 'user.name=Ann', '-c', 'user.email=ann@example.com']
  return execFileSync('git', [...author, ...args], { cwd: folder, encoding: 'utf8', stdio: 'pipe' }).trim()
}

/** Creates the repository if necessary, and returns the hash of the commit. */
export function commit(folder: string, files: Files): string {
  write(folder, files)
  gitIn(folder, ['init', '--initial-branch=main'])
  gitIn(folder, ['add', '--all'])
  gitIn(folder, ['commit', '--no-gpg-sign', '--allow-empty', '-m', 'Change the site'])
  return gitIn(folder, ['rev-parse', 'HEAD'])
}
