// Starts a Valkey or Redis for one site, in a sandbox like that of functions: it runs the site's Lua scripts.
//
// The process sees its libraries and one folder, from which it loads its values and in which it opens its socket. It
// has no network, and writes no files afterwards: the log of the store is what lasts.

import { randomBytes } from 'node:crypto'
import { access, constants, mkdir, realpath, stat, writeFile } from 'node:fs/promises'
import { basename, delimiter, isAbsolute, join } from 'node:path'
import { launchSandbox, librariesOf, libraryPathOf, type Mount } from '../../io/bubblewrap.ts'

export interface EngineProgram {
  readonly path: string
  readonly libraries: readonly Mount[]
}

export interface EngineSettings {
  /** Clients may authenticate again as this user. */
  readonly label: string
  readonly bytesMax: number
}

export interface EngineProcess {
  /** Password of the user `_edge`, who may run all commands. */
  readonly password: string
  /** Resolves with the last line that the process printed. */
  readonly ended: Promise<string>
  kill(): void
}

/**
 * The last two are the same binaries, which act as servers when started under a server's name. Debian's valkey-tools
 * and redis-tools have only those, and unlike the server packages, start no service on the Redis port.
 */
const names = ['valkey-server', 'redis-server', 'valkey-check-rdb', 'redis-check-rdb']
const bufferBytes = 256 * 1024 * 1024
const outputMax = 2000
const siteRights = '~* &* +@all -@admin -migrate -script|debug -acl +acl|whoami +config|get +client|list'

/** `wanted` is a path, or `auto` for the first engine in PATH. Rejects if the program cannot run here. */
export async function findEngine(wanted: string): Promise<EngineProgram | undefined> {
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter(isAbsolute)
  const paths =
    wanted === 'auto' ? names.flatMap(name => folders.map(folder => join(folder, name))) : [wanted]
  for (const path of paths) {
    if (await access(path, constants.X_OK).catch(() => true)) continue
    return { path, libraries: await librariesOf(await realpath(path)) }
  }
  return undefined
}

/**
 * The engine starts as a replica without a primary, because a replica lets no key expire. An expiry before the edge
 * follows the changes would be missing in the log. engine-limit.ts sets `maxmemory` when the values are loaded.
 */
function configuration({ label, bytesMax }: EngineSettings, password: string): string {
  return `port 0
unixsocket /data/socket
dir /data
appendonly yes
appendfsync no
save ""
replicaof 127.0.0.1 1
repl-diskless-sync yes
repl-diskless-sync-delay 0
repl-backlog-size 16384
repl-timeout 2000000
repl-ping-replica-period 1000000
client-output-buffer-limit replica ${bufferBytes + bytesMax} 0 0
maxmemory-policy noeviction
maxmemory-clients ${bufferBytes}
maxclients 4000
proto-max-bulk-len 64mb
client-query-buffer-limit 128mb
loglevel warning
user _edge on >${password} ~* &* +@all
${[...new Set(['default', label])].map(user => `user ${user} on nopass ${siteRights}`).join('\n')}
`
}

/** The process gets the new folder `data`. `content` is an append-only file, which may begin with an RDB file. */
export async function startEngine(
  { path, libraries }: EngineProgram,
  settings: EngineSettings,
  data: string,
  content: Iterable<Uint8Array>,
): Promise<EngineProcess> {
  const password = randomBytes(24).toString('hex')
  await mkdir(data)
  await writeFile(join(data, 'appendonly.aof'), inLargeWrites(content))
  const { size } = await stat(join(data, 'appendonly.aof'))
  // `maxmemory` does not count what scripts allocate. A store above a lowered limit must still load.
  const memoryBytes = 4 * Math.max(settings.bytesMax, size) + 3 * bufferBytes
  const server = basename(path).startsWith('valkey') ? '/valkey-server' : '/redis-server'
  const { child } = launchSandbox({
    command: [server, '-'],
    mounts: [
      { access: 'device', from: '/dev/urandom', to: '/dev/urandom' },
      { access: 'device', from: '/dev/null', to: '/dev/null' },
      { access: 'write', from: data, to: '/data' },
      ...libraries,
      { access: 'read', from: path, to: server },
    ],
    variables: { LD_LIBRARY_PATH: libraryPathOf(libraries) },
    // For snapshots.
    mayFork: true,
    limits: { memoryBytes },
    stdin: 'pipe',
  })
  let output = ''
  for (const stream of [child.stdout!, child.stderr!])
    stream.on('data', text => {
      output = `${output}${text}`.slice(-outputMax)
    })
  child.stdin!.on('error', () => {}).end(configuration(settings, password))
  const ended = new Promise<string>(resolve => {
    child.once('error', ({ message }) => resolve(message))
    child.once('close', (code, signal) => resolve(`${signal ?? code}: ${output.trim().split('\n').at(-1)}`))
  })
  return { password, ended, kill: () => void child.kill('SIGKILL') }
}

function* inLargeWrites(content: Iterable<Uint8Array>): Generator<Uint8Array> {
  let parts: Uint8Array[] = []
  let bytes = 0
  for (const part of content) {
    parts.push(part)
    if ((bytes += part.length) < 1024 * 1024) continue
    yield Buffer.concat(parts)
    parts = []
    bytes = 0
  }
  yield Buffer.concat(parts)
}
