// Runs containers by Podman, in a store of their own beside the operator's containers.
//
// The containers of an application share one network that has a loopback interface only. They have no capabilities, no
// devices, a read-only file system, an own range of users, and limits for CPU, memory and processes. What they
// write to temporary folders counts as memory, so they use no disk but for their images and logs.

import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { access, chown, mkdir, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Fault, isFault } from '../../../base/fault.ts'
import type { Service } from '../application.ts'

const run = promisify(execFile)

export interface Pod {
  readonly name: string
  /** This file has the names of the services (hosts(5)). */
  readonly hostsFile: string
  readonly services: readonly (Omit<Service, 'image'> & {
    readonly imageId: string
    readonly logFile: string
  })[]
  /** It precedes the names of volumes, so that applications and owners share none. */
  readonly volumePrefix: string
  /** Called before the programs start, with a process in their user namespace. */
  readonly prepare?: ((pid: number) => Promise<void>) | undefined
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
  /** Returns the process whose network is that of the application. */
  start(pod: Pod): Promise<number>
  /** Succeeds also if the pod does not exist. */
  remove(pod: string): Promise<void>
  /** Returns a command that removes the pod after this process has ended, and then Podman's runtime state. */
  removal(pod: string): { readonly words: readonly string[]; readonly env: NodeJS.ProcessEnv }
  /** Runs a command in the container of a service. */
  execute(pod: string, service: string, command: readonly string[]): Promise<ExecuteResult>
  /** Stops all programs of a pod for the time of `action`. */
  paused<T>(pod: string, action: () => Promise<T>): Promise<T>
  /** Creates a volume if it is missing, and returns its folder. With `isNew`, the volume is emptied first. */
  volume(name: string, options?: { readonly isNew?: boolean }): Promise<string>
  /** Returns the names of the volumes on this machine. */
  volumes(): Promise<readonly string[]>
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

export interface ExecuteResult {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

const commandMs = 120_000
const outputBytesMax = 4 * 1024 * 1024
const processesMax = 256
/** A command that an owner runs in a container may take this long. */
const executeMs = 60_000
const executeBytesMax = 1024 * 1024
const removalWords = ['pod', 'rm', '--force', '--ignore', '--time', '2']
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
const removal = `
store=$1 time=$2 pod=$3; shift 3
tries=0
until podman "$@" pod rm --force --ignore --time "$time" "$pod"; do
  tries=$((tries + 1)); test $tries -lt 5 || exit; sleep 0.5
done
set -- "$store" "$@"
${tidying}`
const usageFormat = '{{.Name}} {{.CPUNano}} {{.ContainerStats.MemUsage}}'
/** Users in containers are these on the machine, where nobody else has them. */
const firstUser = 1_000_000_000
const users = `0:${firstUser}:65536`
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
  for (const program of ['podman', 'nsenter'])
    if ((await pathOf(program)) === undefined) return `${program} is not installed`
  return undefined
}

async function freeBytes(folder: string): Promise<number> {
  const { bavail, bsize } = await statfs(folder)
  return bavail * bsize
}

async function pathOf(program: string): Promise<string | undefined> {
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

/** Faults tool/missing, and `app/failed` with what Podman says. */
export async function openPodman(folder: string): Promise<Podman> {
  const problem = await containerProblem()
  if (problem !== undefined) throw new Fault('tool/missing', problem)
  await mkdir(folder, { recursive: true })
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
      const text = `${(error as { stderr?: string }).stderr || (error as Error).message}`.trim()
      throw new Fault('app/failed', `podman ${words[0]}: ${text.split('\n').at(-1)!.slice(0, 500)}`)
    }
  }
  return {
    importImage: (from, reference, bytesMax) => importImage(podman, folder, from, reference, bytesMax),
    async start(pod) {
      const { name, services, prepare } = pod
      const maps = ['--uidmap', users, '--gidmap', users]
      await podman(['pod', 'create', '--name', name, '--network', 'none', '--no-hosts', ...maps])
      await podman(['pod', 'start', name])
      const infra = await podman(['pod', 'inspect', '--format', '{{.InfraContainerID}}', name])
      const pid = Number(await podman(['inspect', '--format', '{{.State.Pid}}', infra]))
      await prepare?.(pid)
      for (const service of services) await podman(runWords(pod, service))
      return pid
    },
    remove: async name => void (await podman([...removalWords, name])),
    removal: pod => scriptOf(removal, ['2', pod]),
    async usage() {
      const lines = await podman(['stats', '--no-stream', '--format', usageFormat])
      return lines.split('\n').flatMap(usageOf)
    },
    execute: (pod, service, command) =>
      execute(['podman', ...common, 'exec', containerName(pod, service), ...command], env),
    ...volumeCommands(podman),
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
  podman: (words: readonly string[], where: { signal: AbortSignal; cwd: string }) => Promise<string>,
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
    return (await podman(['pull', '--quiet', reference], { signal: over.signal, cwd: from }))
      .split('\n')
      .at(-1)!
  } catch (error) {
    if (!over.signal.aborted) throw error
    throw new Fault('bytes/too-large', `the images take more than ${bytesMax} bytes when they are unpacked`)
  } finally {
    clearInterval(timer)
  }
}

function volumeCommands(
  podman: (words: readonly string[]) => Promise<string>,
): Pick<Podman, 'paused' | 'volume' | 'volumes' | 'removeVolumes'> {
  return {
    async paused(pod, action) {
      await podman(['pod', 'pause', pod])
      try {
        return await action()
      } finally {
        await podman(['pod', 'unpause', pod])
      }
    },
    async volume(name, { isNew = false } = {}) {
      if (isNew) await podman(['volume', 'rm', '--force', name]).catch(ignoreMissing)
      const all = await podman(['volume', 'ls', '--format', '{{.Name}}'])
      if (!all.split('\n').includes(name)) await podman(['volume', 'create', name])
      const folder = await podman(['volume', 'inspect', '--format', '{{.Mountpoint}}', name])
      if (isNew) await chown(folder, firstUser, firstUser)
      return folder
    },
    volumes: async () =>
      (await podman(['volume', 'ls', '--format', '{{.Name}}'])).split('\n').filter(Boolean),
    async removeVolumes(names) {
      for (const name of names) await podman(['volume', 'rm', '--force', name]).catch(ignoreMissing)
    },
  }
}

function containerName(pod: string, service: string): string {
  return `${pod}.${service}`
}

function ignoreMissing(error: unknown): string {
  if (!isFault(error)) throw error
  return ''
}

/** Runs a program, and returns the first part of its output. */
async function execute(
  [program, ...words]: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<ExecuteResult> {
  const options = { env, timeout: executeMs, maxBuffer: executeBytesMax }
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

function runWords({ name: pod, hostsFile, volumePrefix }: Pod, service: Pod['services'][number]): string[] {
  const { name, imageId, entrypoint, command, environment, user, workingFolder, temporary } = service
  const { volumes = [] } = service
  const memory = `${service.memoryBytes}`
  return [
    'run',
    '--detach',
    '--pod',
    pod,
    '--name',
    containerName(pod, name),
    '--pull',
    'never',
    '--cap-drop',
    'all',
    '--security-opt',
    'no-new-privileges',
    '--read-only',
    '--image-volume',
    'tmpfs',
    '--memory',
    memory,
    '--memory-swap',
    memory,
    '--cpus',
    `${service.processors}`,
    '--pids-limit',
    `${processesMax}`,
    '--restart',
    'on-failure:5',
    '--http-proxy=false',
    '--log-driver',
    'k8s-file',
    '--log-opt',
    'max-size=1mb',
    '--log-opt',
    `path=${service.logFile}`,
    ...Object.entries(environment).map(([key, value]) => `--env=${key}=${value}`),
    `--volume=${hostsFile}:/etc/hosts:ro`,
    ...temporary.map(path => `--tmpfs=${path}`),
    ...volumes.map(volume => `--volume=${volumePrefix}${volume.name}:${volume.path}:nodev,nosuid`),
    ...(user === '' ? [] : [`--user=${user}`]),
    ...(workingFolder === '' ? [] : [`--workdir=${workingFolder}`]),
    ...(entrypoint.length === 0 ? [] : [`--entrypoint=${JSON.stringify(entrypoint)}`]),
    imageId,
    ...command,
  ]
}

function usageOf(line: string): ContainerUsage[] {
  const [container, nanoseconds, bytes] = line.split(' ')
  if (container === undefined || container === '') return []
  return [{ container, cpuMs: Number(nanoseconds) / 1e6, memoryBytes: Number(bytes) }]
}
