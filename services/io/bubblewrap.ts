// The launcher of all sandboxes: those of functions, of store engines and of SQLite.
//
// Every sandbox has the arguments `isolation`, a seccomp filter, and a read-only root that is empty but for its mounts.
// None dumps core, because its memory holds secrets. `SandboxOptions` declares all that differs between them.

import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { delimiter, dirname } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import { promisify } from 'node:util'
import { Fault, type FaultCode } from '../../base/fault.ts'
import { isInContainer } from '../../base/io/in-container.ts'
import { systemCallFilter } from '../system-call-filter.ts'

export interface SandboxOptions {
  /** The program and its arguments, with paths of the sandbox. */
  readonly command: readonly string[]
  /** All that the program sees of the machine's files, mounted in this order. */
  readonly mounts: readonly Mount[]
  /** The program's whole environment. */
  readonly variables: Readonly<Record<string, string>>
  /** A file that exists only in the sandbox, and never on a disk. */
  readonly file?: { readonly path: string; readonly content: Uint8Array }
  /** Allows child processes. Threads are always allowed. */
  readonly mayFork?: boolean
  /** By default, the program inherits them from this process, and the caller must supervise it. */
  readonly limits?: ProcessLimits
  readonly stdin: 'pipe' | 'ignore'
  /** Gives the program a pipe as descriptor 3. */
  readonly hasControlPipe?: boolean
  /** Keeps Ctrl-C from reaching the sandbox. It still dies with this process. */
  readonly isDetached?: boolean
  /** Environment of bubblewrap itself, which the program does not see. By default, that of this process. */
  readonly launcherVariables?: NodeJS.ProcessEnv
}

export interface Mount {
  readonly access: keyof typeof mountFlags
  /** Path on the machine. */
  readonly from: string
  /** Path in the sandbox. */
  readonly to: string
}

export interface ProcessLimits {
  /** RLIMIT_DATA. */
  readonly memoryBytes: number
  /** RLIMIT_FSIZE. */
  readonly fileBytes?: number
}

export interface Sandboxed {
  /** The process of bubblewrap, with the program's standard streams. Killing it ends the sandbox. */
  readonly child: ChildProcess
  /** ID of the program, which is a child of `child`. Stays pending if bubblewrap fails before it forks. */
  readonly pid: Promise<number>
}

const restrictionFile = '/proc/sys/kernel/apparmor_restrict_unprivileged_userns'
const installHint =
  'Run `sudo apt-get install bubblewrap` on this machine. Then restart a running edge or devnet.'
const namespacesHint =
  'Allow user namespaces, and restart the edge. For a container, see docs/operating/containers.md.'
const appArmorHint =
  'AppArmor restricts user namespaces. In a private network, run `sudo inxt edge join` on this server. ' +
  'For other cases, see "Supported systems" in docs/installation.md.'
const containerHint =
  'The container needs the option `--security-opt seccomp=seccomp.json`, and on a host with AppArmor also ' +
  '`--security-opt apparmor=inxt-container`. For Compose and Kubernetes, see docs/operating/containers.md.'

/** With these arguments, a process has no network, no capabilities and no view of other processes. */
const isolation = [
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

const mountFlags = {
  read: '--ro-bind',
  readIfPresent: '--ro-bind-try',
  write: '--bind',
  device: '--dev-bind',
} as const

/** Descriptors of bubblewrap, which closes them before the program starts. */
const statusFd = 4
const filterFd = 5
const fileFd = 6

/** Starts a program in a sandbox. If that fails, `child` reports an error or exits, and the program does not run. */
export function launchSandbox(options: SandboxOptions): Sandboxed {
  const { mounts, variables, file, limits, mayFork = false } = options
  const sandbox = bubblewrap([
    ...isolation,
    ...['--seccomp', `${filterFd}`],
    ...['--json-status-fd', `${statusFd}`],
    ...Object.entries(variables).flatMap(([name, value]) => ['--setenv', name, value]),
    ...mounts.flatMap(({ access, from, to }) => [mountFlags[access], from, to]),
    ...(file === undefined ? [] : ['--file', `${fileFd}`, file.path]),
    ...['--remount-ro', '/'],
    ...options.command,
  ])
  const [program, ...args] = limits === undefined ? withoutCoreDumps(sandbox) : withLimits(limits, sandbox)
  const controlPipe = options.hasControlPipe ? 'pipe' : 'ignore'
  const filePipe = file === undefined ? 'ignore' : 'pipe'
  const child = spawn(program, args, {
    stdio: [options.stdin, 'pipe', 'pipe', controlPipe, 'pipe', 'pipe', filePipe],
    detached: options.isDetached,
    env: options.launcherVariables,
  })
  // An architecture without a filter gets an empty one, with which bubblewrap fails.
  send(child, filterFd, systemCallFilter(process.arch, { mayFork }))
  if (file !== undefined) send(child, fileFd, file.content)
  return { child, pid: readPid(child.stdio[statusFd] as Readable) }
}

type Command = readonly [program: string, ...args: string[]]

function withoutCoreDumps(command: Command): Command {
  return ['/bin/sh', '-c', 'ulimit -c 0 && exec "$0" "$@"', ...command]
}

/** Wraps a command so that it has these limits, dumps no core, and is killed before the edge when memory runs out. */
export function withLimits({ memoryBytes, fileBytes }: ProcessLimits, command: Command): Command {
  const preferForOomKill = '{ echo 500 >/proc/self/oom_score_adj; } 2>/dev/null'
  const steps = [
    `ulimit -d ${Math.ceil(memoryBytes / 1024)}`,
    ...(fileBytes === undefined ? [] : [`ulimit -f ${Math.ceil(fileBytes / 512)}`]),
    'ulimit -c 0',
    'exec "$0" "$@"',
  ]
  return ['/bin/sh', '-c', `${preferForOomKill}; ${steps.join(' && ')}`, ...command]
}

/**
 * Returns the command that starts bubblewrap. It refuses a user who has capabilities, and a service passes on the one
 * for its low ports, so setpriv drops that first.
 */
function bubblewrap(args: readonly string[]): Command {
  const hasAmbient = /^CapAmb:\s*0*[1-9a-f]/m.test(readFileSync('/proc/self/status', 'utf8'))
  if (!hasAmbient) return ['bwrap', ...args]
  return ['setpriv', '--ambient-caps=-all', '--inh-caps=-all', 'bwrap', ...args]
}

/** Ignores write errors: a process that exits before it has read the bytes prints its own reason. */
function send(child: ChildProcess, fd: number, bytes: Uint8Array | undefined): void {
  const pipe = child.stdio[fd] as Writable
  pipe.on('error', () => {}).end(bytes)
}

function readPid(status: Readable): Promise<number> {
  return new Promise(resolve => {
    let text = ''
    status.on('error', () => {})
    status.on('data', chunk => {
      text += chunk
      const pid = /"child-pid":\s*(\d+)\D/.exec(text)?.[1]
      if (pid !== undefined) resolve(Number(pid))
    })
  })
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

/** Runs `true` in new namespaces, which containers often forbid. Throws Fault `code`. */
export async function tryNamespaces(code: FaultCode): Promise<void> {
  try {
    const [program, ...args] = bubblewrap([...isolation, '--ro-bind', '/', '/', 'true'])
    await promisify(execFile)(program, args, { timeout: 10_000 })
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

/** Returns read-only mounts of a program's shared libraries, at the paths where the program expects them. */
export async function librariesOf(binary: string): Promise<Mount[]> {
  const { stdout } = await promisify(execFile)('ldd', [binary], { timeout: 10_000 })
  const paths = new Set(stdout.match(/(?<=\s)\/\S+/g))
  return Promise.all([...paths].map(async to => ({ access: 'read', from: await realpath(to), to }) as const))
}

/** Returns a value for LD_LIBRARY_PATH. Without /proc, the loader cannot find libraries relative to the program. */
export function libraryPathOf(libraries: readonly Mount[]): string {
  return [...new Set(libraries.map(({ to }) => dirname(to)))].join(delimiter)
}
