// The version of this program, and the commit it was built from.
//
// In a checkout, the commit is that of the repository. The build writes it into packages as `gitHead`
// (deploy/build.ts).

import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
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
    const head = read(folder, '.git', 'HEAD')
    if (hashPattern.test(head)) return head
    const name = head.replace(/^ref: /, '')
    try {
      return read(folder, '.git', name)
    } catch {
      const packed = read(folder, '.git', 'packed-refs').split('\n')
      return packed.find(line => line.endsWith(` ${name}`))?.slice(0, 40)
    }
  } catch {
    return undefined
  }
}
