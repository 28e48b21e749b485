// What the sandboxes of functions and of store engines have in common.

import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { promisify } from 'node:util'

/** With these arguments, a process has no network, no capabilities and no view of other processes. */
export const isolation = [
  '--unshare-all',
  '--die-with-parent',
  '--new-session',
  '--as-pid-1',
  '--cap-drop',
  'ALL',
  '--uid',
  '65534',
  '--gid',
  '65534',
  '--clearenv',
  '--chdir',
  '/',
]

/**
 * Returns the command that starts bubblewrap. It refuses a user who has capabilities, and a service passes on the one
 * for its low ports, so setpriv drops that first.
 */
export function bubblewrap(words: readonly string[]): [program: string, words: string[]] {
  const hasAmbient = /^CapAmb:\s*0*[1-9a-f]/m.test(readFileSync('/proc/self/status', 'utf8'))
  if (!hasAmbient) return ['bwrap', [...words]]
  return ['setpriv', ['--ambient-caps=-all', '--inh-caps=-all', 'bwrap', ...words]]
}

/** Returns the shared libraries of a program, each with its real path and the path where the program expects it. */
export async function librariesOf(binary: string): Promise<(readonly [from: string, to: string])[]> {
  const { stdout } = await promisify(execFile)('ldd', [binary], { timeout: 10_000 })
  const paths = new Set(stdout.match(/(?<=\s)\/\S+/g))
  return Promise.all([...paths].map(async path => [await realpath(path), path] as const))
}
