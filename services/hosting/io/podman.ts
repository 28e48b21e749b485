// Runs containers by Podman, in a store of their own beside the operator's containers.
//
// Podman gives the containers no network (see pod-bridge.ts). They have no devices, a range of users that the
// machine does not use, and limits for CPU, memory and processes. Their capabilities hold within that range only.

import { type ChildProcess, type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process'
import { createHash, randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, mkdtempDisposable, readdir, rm, statfs, writeFile } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import type { CommandResponse } from '../../../base/api/hosting.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import type { Command } from '../engine.ts'
import type { FullService } from '../sealed-services.ts'
import type { Exit } from '../supervisor.ts'
import { unmount } from './loop-disk.ts'
import { isInstalled, shellLine } from './run-tool.ts'

const run = promisify(execFile)

export interface Pod {
  readonly name: string
  /** This file has the names of the services (hosts(5)). */
  readonly hostsFile: string
  readonly services: readonly (FullService & { readonly imageId: string; readonly logFile: string })[]
  /** Applications of release 42b76520 may expect each other at `localhost`. */
  readonly sharesLoopback: boolean
  /** This folder has the copies of the services, by their entry. */
  readonly copiesFolder: string
  /** Holds the folder of each volume, by its name. */
  readonly volumeFolders: ReadonlyMap<string, string>
  /** Called before the programs start, with a process in their user namespace. */
  readonly prepare: (pid: number) => Promise<void>
}

export interface ContainerUsage {
  /** The name consists of the pod and the service, separated by a dot. */
  readonly container: string
  readonly cpuMs: number
  readonly memoryBytes: number
}

const commandMs = 120_000
const outputBytesMax = 4 * 1024 * 1024
const processesMax = 1024
/** Podman reads files of variables with Go's bufio.Scanner, which refuses lines of 64 KiB. */
const lineBytesMax = 60_000
/** An edge that shuts down waits for its containers. */
const stopMsMax = 25_000
/** A command that an owner runs in a container may take this long. */
const executeMs = 60_000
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
/** The commands of an edge that was killed go on, and would make containers after their removal. */
const awaitStarts = `
tries=0
starting="^podman.--root.*$0.(--runtime.runc.)?(pod.)?(create|init|start)"
while test $tries -lt 100 && LC_ALL=C grep -qsaE "$starting" /proc/[0-9]*/cmdline; do
  tries=$((tries + 1)); sleep 0.1
done
`
const removal = `${awaitStarts}${podRemoval}set -- "$store" "$@"${tidying}`
const usageFormat = '{{.Name}} {{.CPUNano}} {{.ContainerStats.MemUsage}}'
/** Users in containers are these on the machine, where nobody else has them. */
export const firstUser = 1_000_000_000
export const userCount = 65_536
const users = `0:${firstUser}:${userCount}`
/** Without the right to raise limits, Podman's own defaults fail. */
const settings = `[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
`

/** Why this machine cannot run containers; undefined if it can. */
export async function containerProblem(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'containers need Linux'
  if (process.getuid?.() !== 0) return 'containers need an edge that runs as root'
  for (const program of ['podman', 'nsenter', 'ip'])
    if (!isInstalled(program)) return `${program} is not installed`
  return undefined
}

async function freeBytes(folder: string): Promise<number> {
  const { bavail, bsize } = await statfs(folder)
  return bavail * bsize
}

/** Podman keeps its runtime state in this folder, and accepts at most 50 characters for the path. */
export function runningFolder(folder: string): string {
  return `/run/inxt-${createHash('sha256').update(folder).digest('hex').slice(0, 12)}`
}

/** Its methods fail with Fault app/failed, which has what Podman says. */
export class Podman {
  /** Release 42b76520 kept the data in volumes of Podman. This folder has one for each of them. */
  readonly volumesFolder: string
  readonly #folder: string
  readonly #store: string
  readonly #options: readonly string[]
  readonly #env: NodeJS.ProcessEnv
  /** A command that outlives the edge would leave mounts behind. */
  readonly #commands = new Set<Promise<unknown>>()
  /** Holds the names of Podman's secrets, by pod. */
  readonly #secrets = new Map<string, string[]>()
  #guard: ChildProcess | undefined
  #isClosed = false

  /** Removes the containers of an earlier run. Further fault: tool/missing. */
  static async open(folder: string): Promise<Podman> {
    const problem = await containerProblem()
    if (problem !== undefined) throw new Fault('tool/missing', problem)
    // Podman runs in other working folders.
    const podman = new Podman(resolve(folder))
    await mkdir(folder, { recursive: true })
    await writeFile(join(folder, 'containers.conf'), settings)
    if (existsSync(podman.#store)) {
      await podman.#dropMovedStore()
      await podman.#runScript(removal, ['0', '--all'])
    }
    return podman
  }

  private constructor(folder: string) {
    this.#folder = folder
    this.#store = join(folder, 'store')
    this.volumesFolder = join(this.#store, 'volumes')
    // crun refuses machines with both versions of control groups.
    const runtime = isInstalled('runc') ? ['--runtime', 'runc'] : []
    this.#options = ['--root', this.#store, '--runroot', runningFolder(folder), ...runtime]
    this.#env = { PATH: process.env['PATH'], HOME: folder, CONTAINERS_CONF: join(folder, 'containers.conf') }
  }

  /** `reference` is within `from`, such as `oci:images/web`. Returns the id of the image. Fault bytes/too-large. */
  async importImage(from: string, reference: string, bytesMax: number): Promise<string> {
    // A small archive can unpack to any size, so the import ends when the disk has lost too much.
    const before = await freeBytes(this.#folder)
    const over = new AbortController()
    const timer = setInterval(async () => {
      if (before - (await freeBytes(this.#folder)) > bytesMax) over.abort()
    }, 500)
    try {
      const output = await this.#run(['pull', '--quiet', reference], { signal: over.signal, cwd: from })
      const id = output.split('\n').at(-1)!
      // An archive chooses its names. With that of Podman's pause image, it would run in the pods of others.
      await this.#run(['untag', id])
      return id
    } catch (error) {
      if (!over.signal.aborted) throw error
      throw new Fault('bytes/too-large', `the images take more than ${bytesMax} bytes when they are unpacked`)
    } finally {
      clearInterval(timer)
    }
  }

  /** Starts no program yet. Returns the process whose network is that of the application. */
  async create(pod: Pod): Promise<number> {
    const { name, services, prepare } = pod
    if (!this.#isClosed) this.#guard ??= this.#startGuard()
    const network = ['--share', 'net', '--network', 'none', '--no-hosts']
    await this.#run(['pod', 'create', '--name', name, ...network, '--uidmap', users, '--gidmap', users])
    await this.#run(['pod', 'start', name])
    const infra = await this.#run(['pod', 'inspect', '--format', '{{.InfraContainerID}}', name])
    const pid = Number(await this.#inspect('State.Pid', infra))
    await prepare(pid)
    for (const service of services) {
      await using files = await mkdtempDisposable(join(runningFolder(this.#folder), 'variables-'))
      const variables = await this.#variableOptions(name, service.environment, files.path)
      await this.#run(createWords(pod, service, variables))
    }
    return pid
  }

  /** Calls `connect` before the program of the service runs. Returns its process. */
  async start(pod: string, service: string, connect: (pid: number) => Promise<void>): Promise<number> {
    const container = containerName(pod, service)
    await this.#run(['init', container])
    const pid = Number(await this.#inspect('State.Pid', container))
    await connect(pid)
    await this.#run(['start', container])
    return pid
  }

  /** Waits until the program of a service has ended. */
  async exitOf(pod: string, service: string): Promise<Exit> {
    const container = containerName(pod, service)
    const code = Number(await this.#run(['wait', container]))
    return { code, isOutOfMemory: (await this.#inspect('State.OOMKilled', container)) === 'true' }
  }

  /** Ends the programs, each with its own signal and time. */
  async stop(pod: string, services: readonly string[]): Promise<void> {
    // Podman reports an error now and then while it cleans up after a program. `remove` ends whatever is left.
    await Promise.allSettled(services.map(name => this.#run(['stop', '--ignore', containerName(pod, name)])))
  }

  /** Returns the folders with the files that the containers have written outside their volumes. */
  async layersOf(pod: string, services: readonly string[]): Promise<string[]> {
    const names = services.map(service => containerName(pod, service))
    return (await this.#inspect('GraphDriver.Data.UpperDir', ...names)).split('\n')
  }

  /** Succeeds also if the pod does not exist. */
  async remove(pod: string): Promise<void> {
    await this.#track(() => this.#runScript(podRemoval, ['2', pod]))
    const secrets = this.#secrets.get(pod)
    this.#secrets.delete(pod)
    // They are gone already if no pod was left in between.
    if (secrets !== undefined) await this.#run(['secret', 'rm', ...secrets]).catch(withoutFault)
  }

  /** The figures count from the start of each container. */
  async usage(): Promise<ContainerUsage[]> {
    const lines = await this.#run(['stats', '--no-stream', '--format', usageFormat])
    return lines.split('\n').flatMap(usageOf)
  }

  /** Runs a command in the container of a service. */
  execute(
    pod: string,
    service: string,
    command: readonly string[],
    timeoutMs?: number,
  ): Promise<CommandResponse> {
    const words = ['podman', ...this.#options, 'exec', containerName(pod, service), ...command]
    return execute(words, this.#env, timeoutMs)
  }

  /** Starts a command with standard input, and without limits of time and output. */
  attach(pod: string, { service, command, hasTerminal, size }: Command): ChildProcessWithoutNullStreams {
    const env = this.#env
    const options = ['--interactive', '--detach-keys=', ...(hasTerminal ? ['--tty'] : [])]
    const words = [...this.#options, 'exec', ...options, containerName(pod, service), ...command]
    if (!hasTerminal || size === undefined) return spawn('podman', words, { env })
    // Podman takes the size from its own terminal, which `script` provides.
    const line = `stty raw -echo rows ${size.rows} cols ${size.columns}; exec podman ${shellLine(words)}`
    return spawn('script', ['--quiet', '--flush', '--return', '--command', line, '/dev/null'], { env })
  }

  /** Passes the folder with the files of an image to `read`. */
  async withImage(id: string, read: (folder: string) => Promise<void>): Promise<void> {
    await read(await this.#run(['image', 'mount', id])).finally(() => this.#run(['image', 'unmount', id]))
  }

  async removeVolumes(names: readonly string[]): Promise<void> {
    // Podman no longer knows the volumes of a store that was moved.
    if (names.length > 0) await this.#run(['volume', 'rm', '--force', ...names]).catch(withoutFault)
    for (const name of names) await rm(join(this.volumesFolder, name), { recursive: true, force: true })
  }

  /** Removes the images that no container uses. If no pod is left, it also removes Podman's runtime state. */
  async prune(): Promise<void> {
    await this.#run(['image', 'prune', '--all', '--force'])
    await this.#track(() => this.#runScript(tidying, []))
  }

  /** Waits for running commands, and removes all containers and the runtime state. Later commands fail. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.allSettled(this.#commands)
    if (existsSync(this.#store)) await this.#runScript(removal, ['0', '--all'])
    this.#guard?.kill()
  }

  /**
   * Returns options that pass the variables through files in the private `folder`. Every user of the machine can read a
   * command line, and in Podman's own environment a variable such as LD_PRELOAD would act as root.
   */
  async #variableOptions(
    pod: string,
    variables: Readonly<Record<string, string>>,
    folder: string,
  ): Promise<string[]> {
    const file = join(folder, 'variables')
    const options = [`--env-file=${file}`]
    const lines: string[] = []
    for (const [key, value] of Object.entries(variables)) {
      if (!/[\r\n]/.test(value) && Buffer.byteLength(value) <= lineBytesMax) {
        lines.push(`${key}=${value}\n`)
        continue
      }
      const secret = randomUUID()
      await writeFile(join(folder, secret), value)
      await this.#run(['secret', 'create', secret, join(folder, secret)])
      this.#secrets.set(pod, [...(this.#secrets.get(pod) ?? []), secret])
      options.push(`--secret=${secret},type=env,target=${key}`)
    }
    await writeFile(file, lines.join(''))
    return options
  }

  /** Podman refuses a store that was made at another path. Images are imported again, but volumes must stay. */
  async #dropMovedStore(): Promise<void> {
    const { stderr } = await execute(['podman', ...this.#options, 'pod', 'ls', '--quiet'], this.#env)
    if (!stderr.includes('database configuration mismatch')) return
    await unmount(join(this.#store, 'overlay'))
    for (const name of await readdir(this.#store))
      if (name !== 'volumes') await rm(join(this.#store, name), { recursive: true, force: true })
  }

  /** The edge holds the input of this shell open. So it removes the containers if the edge is killed. */
  #startGuard(): ChildProcess {
    const words = ['-c', 'read line; exec "$@"', 'sh', ...this.#scriptWords(removal, ['2', '--all'])]
    const guard = spawn('sh', words, { env: this.#env, detached: true, stdio: ['pipe', 'ignore', 'ignore'] })
    guard.on('error', () => (this.#guard = undefined)).unref()
    ;(guard.stdin as Socket | undefined)?.unref()
    return guard
  }

  /** These scripts run one at a time, or one would remove state that another uses. */
  #scriptWords(script: string, words: readonly string[]): string[] {
    const places = [runningFolder(this.#folder), this.#store]
    return ['flock', join(this.#folder, 'lock'), 'sh', '-c', script, ...places, ...words, ...this.#options]
  }

  async #runScript(script: string, words: readonly string[]): Promise<void> {
    const { code, stderr } = await execute(this.#scriptWords(script, words), this.#env)
    if (code !== 0) throw new Fault('app/failed', `podman: ${stderr.trim().slice(-500)}`)
  }

  #inspect(field: string, ...containers: string[]): Promise<string> {
    return this.#run(['container', 'inspect', '--format', `{{.${field}}}`, ...containers])
  }

  #run(words: readonly string[], where?: { signal: AbortSignal; cwd: string }): Promise<string> {
    const options = { timeout: commandMs, maxBuffer: outputBytesMax, ...where, env: this.#env }
    return this.#track(async () => {
      try {
        return (await run('podman', [...this.#options, ...words], options)).stdout.trim()
      } catch (error) {
        // Everybody can read this text, and the message of the error has the command line with private values.
        const text = (error as { stderr?: string }).stderr?.trim() || 'it did not finish'
        throw new Fault('app/failed', `podman ${words[0]}: ${text.split('\n').at(-1)!.slice(0, 500)}`)
      }
    })
  }

  async #track<T>(command: () => Promise<T>): Promise<T> {
    if (this.#isClosed) throw new Fault('app/failed', 'the edge is shutting down')
    const result = command()
    this.#commands.add(result)
    return result.finally(() => this.#commands.delete(result))
  }
}

function containerName(pod: string, service: string): string {
  return `${pod}.${service}`
}

/** Runs a program, and returns the first part of its output. */
async function execute(
  [program, ...words]: readonly string[],
  env: NodeJS.ProcessEnv,
  timeoutMs = executeMs,
): Promise<CommandResponse> {
  const options = { env, timeout: Math.min(executeMs, timeoutMs || executeMs), maxBuffer: executeBytesMax }
  return run(program!, words, options).then(
    ({ stdout, stderr }) => ({ code: 0, stdout, stderr }),
    ({ code, stdout = '', stderr = '', killed }) => {
      const why =
        killed || typeof code !== 'number'
          ? `${stderr}\nthe command took too long, or printed too much`
          : stderr
      return { code: typeof code === 'number' ? code : 124, stdout, stderr: why }
    },
  )
}

const switchOptions = { read_only: '--read-only', init: '--init', tty: '--tty', stdin_open: '--interactive' }

function createWords(pod: Pod, service: Pod['services'][number], variables: readonly string[]): string[] {
  const { entrypoint, user, workingFolder, memoryBytes, stopSignal, volumes = [] } = service
  const mount = (source: string, path: string, isReadOnly = false): string =>
    `--volume=${source}:${path}:nodev,nosuid${isReadOnly ? ',ro' : ''}`
  return [
    'create',
    `--pod=${pod.name}`,
    `--name=${containerName(pod.name, service.name)}`,
    `--hostname=${service.hostName}`,
    ...(pod.sharesLoopback ? [] : ['--network=none', '--no-hosts']),
    '--pull=never',
    '--cap-drop=all',
    ...service.capabilities.map(name => `--cap-add=${name}`),
    '--security-opt=no-new-privileges',
    ...service.switches.map(name => switchOptions[name]),
    // The publisher has made volumes of the image's own. Podman's would not be copied.
    '--image-volume=ignore',
    '--no-healthcheck',
    `--memory=${memoryBytes}`,
    `--memory-swap=${memoryBytes}`,
    `--shm-size=${service.sharedMemoryBytes}`,
    `--cpus=${service.processors}`,
    `--pids-limit=${processesMax}`,
    `--stop-timeout=${Math.ceil(Math.min(stopMsMax, service.stopMs) / 1000)}`,
    ...(stopSignal === '' ? [] : [`--stop-signal=${stopSignal}`]),
    '--http-proxy=false',
    '--log-driver=k8s-file',
    '--log-opt=max-size=1mb',
    `--log-opt=path=${service.logFile}`,
    ...variables,
    `--volume=${pod.hostsFile}:/etc/hosts:ro`,
    ...service.temporary.map(path => `--tmpfs=${path}`),
    ...volumes.map(({ name, path, isReadOnly }) => mount(pod.volumeFolders.get(name)!, path, isReadOnly)),
    ...service.copies.map(({ entry, path, isReadOnly }) =>
      mount(join(pod.copiesFolder, `${entry}`), path, isReadOnly),
    ),
    ...(user === '' ? [] : [`--user=${user}`]),
    ...(workingFolder === '' ? [] : [`--workdir=${workingFolder}`]),
    ...(entrypoint.length === 0 ? [] : [`--entrypoint=${JSON.stringify(entrypoint)}`]),
    service.imageId,
    ...service.command,
  ]
}

function usageOf(line: string): ContainerUsage[] {
  const [container, nanoseconds, bytes] = line.split(' ')
  if (container === undefined || container === '') return []
  return [{ container, cpuMs: Number(nanoseconds) / 1e6, memoryBytes: Number(bytes) }]
}
