// The version of this program, and the commit it was built from.
//
// In a checkout, the commit is that of the repository. The build writes it into packages as `gitHead`
// (deploy/build.ts).

import { readFileSync, statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import packageJson from '../../package.json' with { type: 'json' }

// Test inputs: package.json
const folder = join(import.meta.dirname, '..', '..')
/** A checkout has its build in dist/. */
const root = basename(folder) === 'dist' ? join(folder, '..') : folder
const hashPattern = /^[0-9a-f]{40}$/

export interface ProgramVersion {
  readonly version: string
  /** First seven digits of the commit hash, if known. */
  readonly commit: string | undefined
}

let known: ProgramVersion | undefined

export function programVersion(): ProgramVersion {
  const { gitHead } = packageJson as { gitHead?: string }
  return (known ??= { version: packageJson.version, commit: (commitOf(root) ?? gitHead)?.slice(0, 7) })
}

/** Such as `1.2.3 (commit 1a2b3c4)`. */
export function versionText({ version, commit } = programVersion()): string {
  return commit === undefined ? version : `${version} (commit ${commit})`
}

/** The checked-out commit of a Git repository; undefined for other folders. */
export function commitOf(folder: string): string | undefined {
  const read = (...path: string[]): string => readFileSync(join(...path), 'utf8').trim()
  try {
    // In a linked worktree, `.git` is a file, and the branches are those of the main checkout (gitrepository-layout).
    const git = join(folder, '.git')
    const own = statSync(git).isFile() ? resolve(folder, read(git).replace(/^gitdir: /, '')) : git
    const head = read(own, 'HEAD')
    if (hashPattern.test(head)) return head
    const name = head.replace(/^ref: /, '')
    const common = own === git ? git : resolve(own, read(own, 'commondir'))
    try {
      return read(common, name)
    } catch {
      const packed = read(common, 'packed-refs').split('\n')
      return packed.find(line => line.endsWith(` ${name}`))?.slice(0, 40)
    }
  } catch {
    return undefined
  }
}
