// A server under load: started on one core, observed through /proc, and stopped.

import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { readdirSync, readFileSync } from 'node:fs'
import { delay } from '../base/io/clock.ts'

export interface ServerCommand {
  readonly name: string
  readonly command: string
  readonly words: readonly string[]
}

/** `core`: the only one that the server may use. */
export function startOn(core: number, { command, words }: ServerCommand): ChildProcess {
  return spawn('taskset', ['-c', `${core}`, command, ...words], { stdio: 'ignore' })
}

/** Resolves when the server answers `probe`, a DNS query. */
export async function whenAnswering(
  { name }: ServerCommand,
  child: ChildProcess,
  [port, address]: readonly [number, string],
  probe: Uint8Array,
  triesMax = 600,
): Promise<void> {
  const socket = createSocket('udp4')
  let isUp = false
  // The first octet of the flags has QR; the last four bits of the second are the response code.
  socket
    .on('error', () => {})
    .on('message', answer => {
      isUp ||= (answer[2]! & 0x80) !== 0 && (answer[3]! & 0xf) === 0
    })
  try {
    for (let tries = 0; !isUp; tries++) {
      if (tries > triesMax || child.exitCode !== null) throw new Error(`${name} does not answer`)
      socket.send(probe, port, address)
      await delay(100)
    }
  } finally {
    socket.close()
  }
}

/** CPU time that the server has used so far, in µs. */
export function cpuTimeUs({ pid }: Pick<ChildProcess, 'pid'>): number {
  return treeOf(pid!).reduce((sum, id) => sum + cpuTimeIn(`/proc/${id}/stat`), 0)
}

/** The same without child processes. */
export function ownTimeUs({ pid }: Pick<ChildProcess, 'pid'>): number {
  return cpuTimeIn(`/proc/${pid}/stat`)
}

/** schedstat has nanoseconds, which a small share of a short round needs. */
export function mainThreadTimeUs({ pid }: Pick<ChildProcess, 'pid'>): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8'), 10) / 1000
}

/** CPU time of V8's threads for compilation and garbage collection. */
export function engineTimeUs({ pid }: Pick<ChildProcess, 'pid'>): number {
  const timeOf = (thread: string): number => {
    try {
      const read = (file: string): string => readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'utf8')
      return read('comm') === 'V8Worker\n' ? Number.parseInt(read('schedstat'), 10) / 1000 : 0
    } catch {
      // Another kind of thread has ended.
      return 0
    }
  }
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + timeOf(thread), 0)
}

/** CPU time of the child processes that have ended. */
export function endedChildrenTimeUs({ pid }: Pick<ChildProcess, 'pid'>): number {
  return cpuTimeIn(`/proc/${pid}/stat`, 'children')
}

/** proc(5): fields 14 and 15, or 16 and 17 for children, in hundredths of a second. */
function cpuTimeIn(statFile: string, whose: 'own' | 'children' = 'own'): number {
  const fields = readFileSync(statFile, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
  const [user, system] = fields.slice(whose === 'own' ? 11 : 13)
  return (Number(user) + Number(system)) * 10_000
}

export function residentMb({ pid }: Pick<ChildProcess, 'pid'>): number {
  return memoryMib(pid!, 'VmRSS')
}

/** Resident memory without the pages of files. */
export function privateMib({ pid }: Pick<ChildProcess, 'pid'>): number {
  return memoryMib(pid!, 'RssAnon')
}

/** Adds up a field of proc_pid_status(5) for the process and its descendants. */
function memoryMib(pid: number, field: string): number {
  const pattern = new RegExp(`${field}:\\s+(\\d+)`)
  return treeOf(pid).reduce(
    (sum, id) => sum + Number(pattern.exec(procText(`${id}/status`))?.[1] ?? 0) / 1024,
    0,
  )
}

/** Bytes that the server has caused to be written to a disk, in whole pages. */
export function writtenBytes({ pid }: Pick<ChildProcess, 'pid'>): number {
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1])
}

/** The process and its descendants: NSD answers in a child. */
function treeOf(pid: number): number[] {
  const children = procText(`${pid}/task/${pid}/children`).split(' ').filter(Boolean)
  return [pid, ...children.flatMap(child => treeOf(Number(child)))]
}

/** Returns nothing for a process that has just ended. */
function procText(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8')
  } catch {
    return ''
  }
}

export function isInstalled(command: string): boolean {
  return spawnSync('which', [command]).status === 0
}
