// What the sandboxes of functions and of store engines have in common.

import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { promisify } from 'node:util'
import { Fault, type FaultCode } from '../../base/fault.ts'
import { isInContainer } from '../../base/io/in-container.ts'

const restrictionFile = '/proc/sys/kernel/apparmor_restrict_unprivileged_userns'
const installHint = 'Run `sudo apt-get install bubblewrap` on this machine. Restart an edge afterwards.'
const namespacesHint =
  'Allow user namespaces, and restart the edge. For a container, see docs/operating/containers.md.'
const appArmorHint =
  'AppArmor restricts user namespaces. In a private network, run `sudo inxt edge join` on this server. ' +
  'For other cases, see "Supported systems" in docs/installation.md.'
const containerHint =
  'The container needs the option `--security-opt seccomp=seccomp.json`, and on a host with AppArmor also ' +
  '`--security-opt apparmor=inxt-container`. For Compose and Kubernetes, see docs/operating/containers.md.'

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

/** Whether AppArmor allows user namespaces only to programs with a profile, as on Ubuntu 24.04. */
export function restrictsNamespaces(): boolean {
  try {
    return readFileSync(restrictionFile, 'utf8').trim() !== '0'
  } catch {
    // Only root may be allowed to read it.
    return existsSync(restrictionFile)
  }
}

/** Only a trial shows whether the kernel allows it: containers often forbid new namespaces. Throws Fault `code`. */
export async function tryNamespaces(code: FaultCode): Promise<void> {
  try {
    await promisify(execFile)(...bubblewrap([...isolation, '--ro-bind', '/', '/', 'true']), {
      timeout: 10_000,
    })
  } catch (error) {
    const cause = error as NodeJS.ErrnoException & { stderr?: string }
    if (cause.code === 'ENOENT' || /failed to execute bwrap/.test(cause.stderr ?? ''))
      throw new Fault(code, 'bubblewrap is not installed', { hint: installHint })
    const text = cause.stderr?.trim().split('\n').at(-1)?.replace(/\.$/, '') || cause.message
    if (isInContainer())
      throw new Fault(code, `this container does not allow a sandbox: ${text}`, { hint: containerHint })
    const hint = restrictsNamespaces() ? appArmorHint : namespacesHint
    throw new Fault(code, `bubblewrap cannot start a sandbox here: ${text}`, { hint })
  }
}

/** Returns the shared libraries of a program, each with its real path and the path where the program expects it. */
export async function librariesOf(binary: string): Promise<(readonly [from: string, to: string])[]> {
  const { stdout } = await promisify(execFile)('ldd', [binary], { timeout: 10_000 })
  const paths = new Set(stdout.match(/(?<=\s)\/\S+/g))
  return Promise.all([...paths].map(async path => [await realpath(path), path] as const))
}
