// A redis-server or valkey-server of this edge, which stores values in its own memory and thread.
//
// It listens on a Unix socket in its own folder, and on no port. It is started again when it ends, and it ends with the
// edge, even if the edge is killed: a shell waits for the end of a pipe that the edge holds.

import { type ChildProcess, spawn } from 'node:child_process'
import { access, constants, mkdir, writeFile } from 'node:fs/promises'
import { delimiter, isAbsolute, join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'

export interface LocalRedisOptions {
  readonly program: string
  readonly folder: string
  readonly bytesMax: number
  /** Called with the last line of its log when it ends by itself. It starts again. */
  readonly onExit: (reason: string) => void
}

export interface LocalRedis {
  readonly socket: string
  /** The process id changes when the server starts again. */
  pid(): number | undefined
  close(): Promise<void>
}

const programs = ['valkey-server', 'redis-server']
const [restartMs, restartMsMax] = [200, 10_000]
/** A socket address in Linux has 108 bytes with its end (man 7 unix). */
const socketBytesMax = 107
const outputMax = 2000

/** The first word is the file with the configuration. It prints the id of the server. */
const script = `"$0" "$1" 3<&- & server=$!; echo "pid $server"
{ cat <&3 > /dev/null; kill "$server"; } 2> /dev/null &
exec 3<&-; wait "$server"`

/** Returns `wanted` if it is a program, or the first server in PATH if it is empty. Else it returns undefined. */
export async function findRedisServer(wanted: string): Promise<string | undefined> {
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter(Boolean)
  const names = wanted === '' ? programs : [wanted]
  const paths = names.flatMap(name => (isAbsolute(name) ? [name] : folders.map(folder => join(folder, name))))
  for (const path of paths) {
    const isProgram = await access(path, constants.X_OK).then(
      () => true,
      () => false,
    )
    if (isProgram) return path
  }
  return undefined
}

/**
 * Changes are written to a file and synchronized each second, so values survive a restart. When the memory is used up,
 * values that expire are removed first, those least used before others; then writes are refused.
 */
const configuration = (socket: string, folder: string, bytesMax: number): string => `port 0
unixsocket "${socket}"
unixsocketperm 700
dir "${folder}"
maxmemory ${bytesMax}
maxmemory-policy volatile-lfu
maxclients 32
save ""
appendonly yes
appendfsync everysec
loglevel warning
logfile ""
daemonize no
`

/** Fault config/invalid for a folder whose path is too long. */
export async function startLocalRedis(options: LocalRedisOptions): Promise<LocalRedis> {
  const { program, folder, bytesMax, onExit } = options
  const socket = join(folder, 'socket')
  if (Buffer.byteLength(socket) > socketBytesMax || /["\n\\]/.test(socket))
    throw new Fault('config/invalid', `the path of the socket ${socket} is too long or has quotes`)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const file = join(folder, 'server.conf')
  await writeFile(file, configuration(socket, folder, bytesMax))
  let child: ChildProcess
  let pid: number | undefined
  let isClosing = false
  const run = async (): Promise<void> => {
    for (let waitMs = restartMs; !isClosing; waitMs = Math.min(2 * waitMs, restartMsMax)) {
      let output = ''
      const startedAt = performance.now()
      child = spawn('/bin/sh', ['-c', script, program, file], { stdio: ['ignore', 'pipe', 'pipe', 'pipe'] })
      const note = (text: Buffer): void => {
        output = `${output}${text}`.slice(-outputMax)
        pid ??= Number(/^pid (\d+)$/m.exec(output)?.[1]) || undefined
      }
      child.stdout!.on('data', note)
      child.stderr!.on('data', note)
      await new Promise<void>(resolve => {
        child.once('error', () => resolve())
        child.once('exit', () => resolve())
      })
      child.stdio[3]?.destroy()
      pid = undefined
      if (isClosing) return
      onExit(output.trim().split('\n').at(-1) ?? '')
      if (performance.now() - startedAt > restartMsMax) waitMs = restartMs
      await delay(waitMs)
    }
  }
  const ended = run()
  return {
    socket,
    pid: () => pid,
    close() {
      isClosing = true
      child.stdio[3]?.destroy()
      return ended
    },
  }
}
