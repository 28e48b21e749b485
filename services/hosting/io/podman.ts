// Runs containers by Podman, in a store of their own beside the operator's containers.
//
// Podman gives the containers no network (see pod-bridge.ts). They have no devices, a range of users that the
// machine does not use, and limits for CPU, memory and processes. Their capabilities hold within that range only.

import { type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { access, mkdir, readFile, rm, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { CommandResponse } from '../../../base/api/hosting.ts'
import { Fault } from '../../../base/fault.ts'
import type { Command } from '../engine.ts'
import type { FullService } from '../sealed-services.ts'
import type { Exit } from '../supervisor.ts'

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

export interface Podman {
  /** `reference` is within `folder`, such as `oci:images/web`. Returns the id of the image. Fault bytes/too-large. */
  importImage(folder: string, reference: string, bytesMax: number): Promise<string>
  /** Starts no program yet. Returns the process whose network is that of the application. */
  create(pod: Pod): Promise<number>
  /** Calls `connect` before the program of the service runs. Returns its process. */
  start(pod: string, service: string, connect: (pid: number) => Promise<void>): Promise<number>
  /** Waits until the program of a service has ended. */
  exitOf(pod: string, service: string): Promise<Exit>
  /** Ends the programs, each with its own signal and time. */
  stop(pod: string, services: readonly string[]): Promise<void>
  /** Returns the folders with the files that the containers have written outside their volumes. */
  layersOf(pod: string, services: readonly string[]): Promise<string[]>
  /** Succeeds also if the pod does not exist. */
  remove(pod: string): Promise<void>
  /** Returns a command that removes the pod after this process has ended, and then Podman's runtime state. */
  removal(pod: string): { readonly words: readonly string[]; readonly env: NodeJS.ProcessEnv }
  /** Runs a command in the container of a service. */
  execute(
    pod: string,
    service: string,
    command: readonly string[],
    timeoutMs?: number,
  ): Promise<CommandResponse>
  /** Starts a command with standard input, and without limits of time and output. */
  attach(pod: string, command: Command): ChildProcessWithoutNullStreams
  /** Passes the folder with the files of an image to `read`. */
  withImage(id: string, read: (folder: string) => Promise<void>): Promise<void>
  /** Release 42b76520 kept the data in volumes of Podman. This folder has one for each of them. */
  readonly volumesFolder: string
  removeVolumes(names: readonly string[]): Promise<void>
  /** The figures count from the start of each container. */
  usage(): Promise<ContainerUsage[]>
  /** Removes the images that no container uses. If no pod is left, it also removes Podman's runtime state. */
  prune(): Promise<void>
  /** Removes all containers, such as those of an edge that was killed, and Podman's state beside the store. */
  removeAll(): Promise<void>
  /** Waits for running commands, and then calls `removeAll`. Later commands fail. */
  close(): Promise<void>
}

const commandMs = 120_000
const outputBytesMax = 4 * 1024 * 1024
const processesMax = 1024
/** An edge that shuts down waits for its containers. */
const stopMsMax = 25_000
/** A command that an owner runs in a container may take this long. */
const executeMs = 60_000
const executeBytesMax = 1024 * 1024
/**
 * Without pods nobody needs Podman's state beside the store ($0), nor the mount that Podman leaves in the store now and
 * then ($1). Podman cleans up after each container in a process of its own, which would make both again, so this waits
 * for these processes.
 */
const tidying = `
store=$1; shift
tries=0
while test $tries -lt 100 && LC_ALL=C grep -qsa "$0.*container.cleanup" /proc/[0-9]*/cmdline; do
  tries=$((tries + 1)); sleep 0.1
done
test -z "$(podman "$@" pod ls --quiet)" || exit 0
umount "$store/overlay" 2> /dev/null
rm -rf "$0"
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
const removal = `${podRemoval}set -- "$store" "$@"${tidying}`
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
    if ((await pathOf(program)) === undefined) return `${program} is not installed`
  return undefined
}

async function freeBytes(folder: string): Promise<number> {
  const { bavail, bsize } = await statfs(folder)
  return bavail * bsize
}

export async function pathOf(program: string): Promise<string | undefined> {
  for (const folder of (process.env['PATH'] ?? '').split(':')) {
    const path = join(folder, program)
    const isThere = await access(path).then(
      () => true,
      () => false,
    )
    if (isThere) return path
  }
  return undefined
}

/** Podman keeps its runtime state in this folder, and accepts at most 50 characters for the path. */
export function runningFolder(folder: string): string {
  return `/run/inxt-${createHash('sha256').update(folder).digest('hex').slice(0, 12)}`
}

/** Podman refuses a store that was made at another path. It has only images, which are imported again. */
async function dropMovedStore(folder: string): Promise<void> {
  const file = join(folder, 'store-path')
  const before = await readFile(file, 'utf8').catch(() => folder)
  if (before !== folder) await rm(join(folder, 'store'), { recursive: true, force: true })
  await writeFile(file, folder)
}

/** Faults tool/missing, and `app/failed` with what Podman says. */
export async function openPodman(folder: string): Promise<Podman> {
  const problem = await containerProblem()
  if (problem !== undefined) throw new Fault('tool/missing', problem)
  await mkdir(folder, { recursive: true })
  await dropMovedStore(folder)
  const file = join(folder, 'containers.conf')
  await writeFile(file, settings)
  const running = runningFolder(folder)
  // crun refuses machines with both versions of control groups.
  const runtime = (await pathOf('runc')) === undefined ? [] : ['--runtime', 'runc']
  const common = ['--root', join(folder, 'store'), '--runroot', running, ...runtime]
  const env = { PATH: process.env['PATH'], HOME: folder, CONTAINERS_CONF: file }
  const store = join(folder, 'store')
  /** These scripts run one at a time, or one would remove state that another uses. */
  const scriptOf = (script: string, words: readonly string[]) => ({
    words: ['flock', join(folder, 'lock'), 'sh', '-c', script, running, store, ...words, ...common],
    env,
  })
  const runScript = async (script: string, words: readonly string[]): Promise<void> => {
    const { code, stderr } = await execute(scriptOf(script, words).words, env)
    if (code !== 0) throw new Fault('app/failed', `podman: ${stderr.trim().slice(-500)}`)
  }
  const commands = createCommands()
  const podman = (
    words: readonly string[],
    where: { signal?: AbortSignal; cwd?: string } = {},
  ): Promise<string> => commands.run(() => runPodman(words, where))
  const runPodman = async (
    words: readonly string[],
    where: { signal?: AbortSignal; cwd?: string } = {},
  ): Promise<string> => {
    try {
      const { stdout } = await run('podman', [...common, ...words], {
        timeout: commandMs,
        maxBuffer: outputBytesMax,
        ...where,
        env,
      })
      return stdout.trim()
    } catch (error) {
      // Everybody can read this text, and the message of the error has the command line with private values.
      const text = (error as { stderr?: string }).stderr?.trim() || 'it did not finish'
      throw new Fault('app/failed', `podman ${words[0]}: ${text.split('\n').at(-1)!.slice(0, 500)}`)
    }
  }
  const inspect = (field: string, ...containers: string[]): Promise<string> =>
    podman(['container', 'inspect', '--format', `{{.${field}}}`, ...containers])
  return {
    importImage: (from, reference, bytesMax) => importImage(podman, folder, from, reference, bytesMax),
    async create(pod) {
      const { name, services, prepare } = pod
      const network = ['--share', 'net', '--network', 'none', '--no-hosts']
      await podman(['pod', 'create', '--name', name, ...network, '--uidmap', users, '--gidmap', users])
      await podman(['pod', 'start', name])
      const infra = await podman(['pod', 'inspect', '--format', '{{.InfraContainerID}}', name])
      const pid = Number(await inspect('State.Pid', infra))
      await prepare(pid)
      for (const service of services) await podman(createWords(pod, service))
      return pid
    },
    async start(pod, service, connect) {
      await podman(['init', containerName(pod, service)])
      const pid = Number(await inspect('State.Pid', containerName(pod, service)))
      await connect(pid)
      await podman(['start', containerName(pod, service)])
      return pid
    },
    async exitOf(pod, service) {
      const code = Number(await podman(['wait', containerName(pod, service)]))
      return {
        code,
        isOutOfMemory: (await inspect('State.OOMKilled', containerName(pod, service))) === 'true',
      }
    },
    async stop(pod, services) {
      // Podman reports an error now and then while it cleans up after a program. `remove` ends whatever is left.
      await Promise.allSettled(
        services.map(service => podman(['stop', '--ignore', containerName(pod, service)])),
      )
    },
    async layersOf(pod, services) {
      const names = services.map(service => containerName(pod, service))
      return (await inspect('GraphDriver.Data.UpperDir', ...names)).split('\n')
    },
    remove: name => commands.run(() => runScript(podRemoval, ['2', name])),
    removal: pod => scriptOf(removal, ['2', pod]),
    async usage() {
      const lines = await podman(['stats', '--no-stream', '--format', usageFormat])
      return lines.split('\n').flatMap(usageOf)
    },
    execute: (pod, service, command, timeoutMs) =>
      execute(['podman', ...common, 'exec', containerName(pod, service), ...command], env, timeoutMs),
    attach(pod, { service, command, hasTerminal, size }) {
      const options = ['--interactive', '--detach-keys=', ...(hasTerminal ? ['--tty'] : [])]
      const words = [...common, 'exec', ...options, containerName(pod, service), ...command]
      if (!hasTerminal || size === undefined) return spawn('podman', words, { env })
      // Podman takes the size from its own terminal, which `script` provides.
      const line = `stty raw -echo rows ${size.rows} cols ${size.columns}; exec podman ${shellLine(words)}`
      return spawn('script', ['--quiet', '--flush', '--return', '--command', line, '/dev/null'], { env })
    },
    async withImage(id, read) {
      await read(await podman(['image', 'mount', id])).finally(() => podman(['image', 'unmount', id]))
    },
    volumesFolder: join(store, 'volumes'),
    async removeVolumes(names) {
      if (names.length > 0) await podman(['volume', 'rm', '--force', ...names])
    },
    async prune() {
      await podman(['image', 'prune', '--all', '--force'])
      await commands.run(() => runScript(tidying, []))
    },
    removeAll: () => runScript(removal, ['0', '--all']),
    async close() {
      await commands.end()
      await runScript(removal, ['0', '--all'])
    },
  }
}

/** A command that outlives the edge would leave mounts behind. */
function createCommands() {
  const running = new Set<Promise<unknown>>()
  let isEnded = false
  return {
    async run<T>(command: () => Promise<T>): Promise<T> {
      if (isEnded) throw new Fault('app/failed', 'the edge is shutting down')
      const result = command()
      running.add(result)
      return result.finally(() => running.delete(result))
    },
    async end(): Promise<void> {
      isEnded = true
      await Promise.allSettled(running)
    },
  }
}

/** A small archive can unpack to any size, so the import ends when the disk has lost too much. */
async function importImage(
  podman: (words: readonly string[], where?: { signal: AbortSignal; cwd: string }) => Promise<string>,
  folder: string,
  from: string,
  reference: string,
  bytesMax: number,
): Promise<string> {
  const before = await freeBytes(folder)
  const over = new AbortController()
  const timer = setInterval(async () => {
    if (before - (await freeBytes(folder)) > bytesMax) over.abort()
  }, 500)
  try {
    const output = await podman(['pull', '--quiet', reference], { signal: over.signal, cwd: from })
    const id = output.split('\n').at(-1)!
    // An archive chooses its names. With that of Podman's pause image, it would run in the pods of others.
    await podman(['untag', id])
    return id
  } catch (error) {
    if (!over.signal.aborted) throw error
    throw new Fault('bytes/too-large', `the images take more than ${bytesMax} bytes when they are unpacked`)
  } finally {
    clearInterval(timer)
  }
}

/** Quotes words for a shell. */
export function shellLine(words: readonly string[]): string {
  return words.map(word => `'${word.replaceAll("'", "'\\''")}'`).join(' ')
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

function createWords(pod: Pod, service: Pod['services'][number]): string[] {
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
    ...Object.entries(service.environment).map(([key, value]) => `--env=${key}=${value}`),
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
