// Runs Podman's commands on a store of their own, beside the operator's containers.
//
// Podman gives the containers no network (see container-network.ts). They have no devices, and a range of users that
// the machine does not use. Their capabilities hold within that range only.

import {
  type ChildProcessWithoutNullStreams,
  type ExecFileOptions,
  execFile,
  spawn,
} from 'node:child_process'
import { createHash } from 'node:crypto'
import { createWriteStream, existsSync, readFileSync } from 'node:fs'
import { mkdir, mkdtempDisposable, readdir, rm, statfs } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { promisify } from 'node:util'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault, withoutFault } from '../../../../base/fault.ts'
import { readOptionalText, writeWhole } from '../../../../base/io/file.ts'
import { typedLine } from '../../../../base/io/shell.ts'
import type { CommandResponse } from '../../api.ts'
import type { Command } from '../engine.ts'
import { limitBytes } from '../io/limit-bytes.ts'
import { unmount } from '../io/loop-disk.ts'
import { isInstalled, runTool } from '../io/run-tool.ts'
import { grantedCapabilities } from '../sealed-services.ts'

const execFileAsync = promisify(execFile)

const commandMs = 120_000
const importMs = 3_600_000
const outputBytesMax = 4 * 1024 * 1024
const executeBytesMax = 1024 * 1024
/**
 * Without pods nobody needs Podman's state beside the store ($0), nor its secrets and the mount that it leaves in the
 * store now and then ($1). Podman cleans up after each container in a process of its own, which would make them again,
 * so this waits for these processes.
 */
const tidying = `
store=$1; shift
tries=0
while test $tries -lt 100 && LC_ALL=C grep -qsa "$0.*container.cleanup" /proc/[0-9]*/cmdline; do
  tries=$((tries + 1)); sleep 0.1
done
test -z "$(podman "$@" pod ls --quiet)" || exit 0
umount "$store/overlay" 2> /dev/null
rm -rf "$0" "$store/secrets"
`
/**
 * $2 are the seconds that programs have to end, $3 is the pod or `--all`, and the rest are options. Removing a pod
 * fails now and then while Podman cleans up after it, and succeeds after that.
 */
const podRemoval = `
store=$1 time=$2 pod=$3; shift 3
tries=0
until podman "$@" pod rm --force --ignore --time "$time" "$pod"; do
  tries=$((tries + 1)); test $tries -lt 5 || exit; sleep 0.5
done
`
/** The commands of a runtime that was killed go on, and would make containers after their removal. */
const awaitStarts = `
tries=0
starting="^podman.--root.*$0.(--runtime.runc.)?(pod.)?(create|init|start)"
while test $tries -lt 100 && LC_ALL=C grep -qsaE "$starting" /proc/[0-9]*/cmdline; do
  tries=$((tries + 1)); sleep 0.1
done
`
const removal = `${awaitStarts}${podRemoval}set -- "$store" "$@"${tidying}`

/** Containers get the limits of this process. Without the right to raise limits, Podman's own defaults fail. */
function podmanSettings(): string {
  const limits = readFileSync('/proc/self/limits', 'utf8')
  // Podman lowers its own limit of processes to this number.
  const pidMax = Number(readFileSync('/proc/sys/kernel/pid_max', 'utf8'))
  const limit = (name: string, line: string, countMax = Infinity): string => {
    const hard = new RegExp(`^Max ${line} +\\S+ +(\\d+)`, 'm').exec(limits)?.[1]
    const count = Math.min(2 ** 20, countMax, Number(hard ?? Infinity))
    return `"${name}=${count}:${count}"`
  }
  return `[containers]
default_capabilities = ${JSON.stringify(grantedCapabilities)}
default_ulimits = [${limit('nofile', 'open files')}, ${limit('nproc', 'processes', pidMax)}]
[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
`
}

/** Why this machine cannot run containers; undefined if it can. */
export async function containerProblem(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'containers need Linux'
  if (process.getuid?.() !== 0) return 'containers need root'
  for (const program of ['podman', 'nsenter', 'ip'])
    if (!isInstalled(program)) return `${program} is not installed`
  return podmanProblem()
}

/** Podman 3 pulls its pause image from a registry, which the runtime cannot reach, and lacks `rm --time`. */
export async function podmanProblem(
  printVersion = () => runTool('podman', '--version'),
): Promise<string | undefined> {
  const [version, major] = /(\d+)\.[\d.]+/.exec((await printVersion().catch(withoutFault)) ?? '') ?? []
  return Number(major) < 4
    ? `Podman ${version} is too old, and applications need version 4 or later`
    : undefined
}

async function freeBytes(folder: string): Promise<number> {
  const { bavail, bsize } = await statfs(folder)
  return bavail * bsize
}

/** Podman keeps its runtime state in this folder, and accepts at most 50 characters for the path. */
export function runningFolder(folder: string): string {
  return `/run/inxt-${createHash('sha256').update(folder).digest('hex').slice(0, 12)}`
}

/** Runs Podman. Methods throw Fault app/failed with its error output. */
export class Podman {
  /** Has a folder for each volume of Podman, which only podman-volumes.ts reads. */
  readonly volumesFolder: string
  readonly runningFolder: string
  readonly #folder: string
  readonly #store: string
  readonly #imports: string
  readonly #options: readonly string[]
  readonly #env: NodeJS.ProcessEnv
  /** A command that outlives the removal of all pods would leave mounts behind. */
  readonly #commands = new Set<Promise<unknown>>()
  readonly #inTurn = createKeyedMutex()

  /** Fault tool/missing. */
  static async open(folder: string): Promise<Podman> {
    const problem = await containerProblem()
    if (problem !== undefined) throw new Fault('tool/missing', problem)
    // Podman runs in other working folders.
    const podman = new Podman(resolve(folder))
    await mkdir(folder, { recursive: true })
    // A runtime must also start on a full disk, or the running containers would get no traffic.
    const file = join(folder, 'containers.conf')
    const settings = podmanSettings()
    if ((await readOptionalText(file)) !== settings) await writeWhole(file, settings)
    await rm(podman.#imports, { recursive: true, force: true })
    return podman
  }

  private constructor(folder: string) {
    this.#folder = folder
    this.#store = join(folder, 'store')
    this.#imports = join(folder, 'imports')
    this.volumesFolder = join(this.#store, 'volumes')
    this.runningFolder = runningFolder(folder)
    // crun refuses machines with both versions of control groups.
    const runtime = isInstalled('runc') ? ['--runtime', 'runc'] : []
    this.#options = ['--root', this.#store, '--runroot', this.runningFolder, ...runtime]
    this.#env = { PATH: process.env['PATH'], HOME: folder, CONTAINERS_CONF: join(folder, 'containers.conf') }
  }

  /** Podman refuses a store that was made at another path. Images are imported again, but volumes must stay. */
  async pods(): Promise<string[]> {
    if (!existsSync(this.#store)) return []
    try {
      return (await this.run(['pod', 'ls', '--format', '{{.Name}}'])).match(/\S+/g) ?? []
    } catch (error) {
      if (!(error as Error).message.includes('database configuration mismatch')) throw error
    }
    await unmount(join(this.#store, 'overlay'))
    for (const name of await readdir(this.#store))
      if (name !== 'volumes') await rm(join(this.#store, name), { recursive: true, force: true })
    return []
  }

  /** Returns the ID of the image. Further fault: bytes/too-large. */
  async importImage(format: string, archive: AsyncIterable<Uint8Array>, bytesMax: number): Promise<string> {
    await mkdir(this.#imports, { recursive: true, mode: 0o700 })
    await using draft = await mkdtempDisposable(join(this.#imports, 'image-'))
    await pipeline(archive, limitBytes(bytesMax, 'an image'), createWriteStream(join(draft.path, 'image')))
    // A small archive can unpack to any size, so the import ends when the disk has lost too much. Podman needs a
    // temporary copy beside the result.
    const freeBytesMin = (await freeBytes(this.#folder)) - 2 * bytesMax
    const over = new AbortController()
    const timer = setInterval(async () => {
      if ((await freeBytes(this.#folder)) < freeBytesMin) over.abort()
    }, 500)
    try {
      const env = { ...this.#env, TMPDIR: draft.path }
      const options = { signal: over.signal, cwd: draft.path, env, timeout: importMs }
      const id = await this.#inTurn('', () => this.#pullWithoutName(`${format}:image`, options))
      if (Number(await this.run(['image', 'inspect', '--format', '{{.Size}}', id])) <= bytesMax) return id
    } catch (error) {
      if (!over.signal.aborted) throw error
    } finally {
      clearInterval(timer)
    }
    throw new Fault('bytes/too-large', `an image takes more than ${bytesMax} bytes when it is unpacked`)
  }

  /** An archive chooses its names. With that of Podman's pause image, it would run in the pods of others. */
  async #pullWithoutName(source: string, options: ExecFileOptions): Promise<string> {
    try {
      const id = (await this.run(['pull', '--quiet', source], options)).split('\n').at(-1)!
      await this.run(['untag', id])
      return id
    } catch (error) {
      // The import may have been ended after it had set the names. Podman builds a missing pause image again.
      const named = await this.run(['images', '--quiet', '--filter', 'reference=localhost/podman-pause'])
      for (const id of new Set(named.match(/\S+/g))) await this.run(['untag', id])
      throw error
    }
  }

  /** Waits while an imported image may have the name of the pause image. */
  async createPod(options: readonly string[]): Promise<void> {
    await this.#inTurn('', () => this.run(['pod', 'create', ...options]))
  }

  /** Succeeds also if the pod does not exist. */
  removePod(pod: string): Promise<void> {
    return this.#track(this.#runScript(podRemoval, ['0', pod]))
  }

  /** Waits for running commands, and removes all containers and the runtime state. */
  async removeAll(): Promise<void> {
    await Promise.allSettled(this.#commands)
    if (existsSync(this.#store)) await this.#runScript(removal, ['0', '--all'])
  }

  /** Runs a command in a container. */
  execute(container: string, command: readonly string[], timeoutMs: number): Promise<CommandResponse> {
    return this.#capture(['podman', ...this.#options, 'exec', container, ...command], timeoutMs)
  }

  /** Starts a command with standard input, and without limits of time and output. */
  attach(container: string, { command, hasTerminal, size }: Command): ChildProcessWithoutNullStreams {
    const place = { env: this.#env, cwd: this.#folder }
    const options = ['--interactive', '--detach-keys=', ...(hasTerminal ? ['--tty'] : [])]
    const args = [...this.#options, 'exec', ...options, container, ...command]
    if (!hasTerminal || size === undefined) return spawn('podman', args, place)
    // Podman takes the size from its own terminal, which `script` provides.
    const line = `stty raw -echo rows ${size.rows} cols ${size.columns}; exec podman ${typedLine(args)}`
    return spawn('script', ['--quiet', '--flush', '--return', '--command', line, '/dev/null'], place)
  }

  /** Passes the folder with the files of an image to `read`. */
  async withImage(id: string, read: (folder: string) => Promise<void>): Promise<void> {
    await read(await this.run(['image', 'mount', id])).finally(() => this.run(['image', 'unmount', id]))
  }

  async removeVolumes(names: readonly string[]): Promise<void> {
    // Podman no longer knows the volumes of a store that was moved.
    if (names.length > 0) await this.run(['volume', 'rm', '--force', ...names]).catch(withoutFault)
    for (const name of names) await rm(join(this.volumesFolder, name), { recursive: true, force: true })
  }

  /** Removes the images that no container uses. If no pod is left, it also removes Podman's runtime state. */
  async prune(): Promise<void> {
    await this.run(['image', 'prune', '--all', '--force'])
    await this.#track(this.#runScript(tidying, []))
  }

  /** Returns fields of a container, which must not contain line breaks. */
  async inspect(container: string, ...fields: readonly string[]): Promise<string[]> {
    const format = fields.map(field => `{{.${field}}}`).join('\n')
    return (await this.run(['container', 'inspect', '--format', format, container])).split('\n')
  }

  /** Returns the output of a command of Podman. */
  async run(args: readonly string[], own: ExecFileOptions = {}): Promise<string> {
    const usual = { timeout: commandMs, maxBuffer: outputBytesMax, env: this.#env, cwd: this.#folder }
    try {
      const options = { ...usual, ...own, encoding: 'utf8' } as const
      return (await this.#track(execFileAsync('podman', [...this.#options, ...args], options))).stdout.trim()
    } catch (error) {
      // Everybody can read this text, and the message of the error has the command line with private values.
      const text = (error as { stderr?: string }).stderr?.trim() || 'it did not finish'
      throw new Fault('app/failed', `podman ${args[0]}: ${text.split('\n').at(-1)!.slice(-500)}`)
    }
  }

  /** Runs one script at a time, because one could remove state that another is using. */
  async #runScript(script: string, args: readonly string[]): Promise<void> {
    const lock = ['flock', join(this.#folder, 'lock')]
    const all = [...lock, 'sh', '-c', script, this.runningFolder, this.#store, ...args, ...this.#options]
    const { code, stderr } = await this.#capture(all, commandMs)
    if (code !== 0) throw new Fault('app/failed', `podman: ${stderr.trim().slice(-500)}`)
  }

  /** Runs a program, and returns the first part of its output. */
  #capture([program, ...args]: readonly string[], timeout: number): Promise<CommandResponse> {
    const options = { env: this.#env, cwd: this.#folder, timeout, maxBuffer: executeBytesMax }
    const result = execFileAsync(program!, args, options)
    const ended = ({
      code = 0,
      stdout = '',
      stderr = '',
    }: {
      code?: unknown
      stdout?: string
      stderr?: string
    }) =>
      result.child.killed || typeof code !== 'number'
        ? { code: 124, stdout, stderr: `${stderr}\nthe command took too long, or printed too much` }
        : { code, stdout, stderr }
    return result.then(ended, ended)
  }

  #track<T>(result: Promise<T>): Promise<T> {
    this.#commands.add(result)
    return result.finally(() => this.#commands.delete(result))
  }
}
