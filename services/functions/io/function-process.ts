// One running workerd: starts it in the sandbox with the code of a site, collects its log, and ends it.

import { type ChildProcess, spawn } from 'node:child_process'
import { mkdir, mkdtemp, open, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import { stripVTControlCharacters } from 'node:util'
import { Fault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import type { Bindings } from '../binding-messages.ts'
import type { Program } from '../load-program.ts'
import { runtimeInput } from '../runtime-config.ts'
import { serveBindings } from './bindings-server.ts'
import { readLines } from './log-lines.ts'
import { setRelativePriority } from './process-priority.ts'
import { type ProcessUsage, usageOf } from './process-usage.ts'
import { bubblewrap, type Sandbox } from './sandbox.ts'

export interface LogLine {
  readonly level: string
  readonly text: string
}

export interface FunctionProcess {
  /** The process answers HTTP at this Unix socket. */
  readonly socket: string
  /** Returns undefined if the process has ended. */
  usage(): ProcessUsage | undefined
  /** A busy process has a lower priority than the edge itself and the functions of others. */
  setBusy(isBusy: boolean): void
  /** Resolves when the process has ended for any reason, to its last error. */
  readonly ended: Promise<string>
  end(): void
}

export interface ProcessOptions {
  readonly sandbox: Sandbox
  readonly program: Program
  readonly bindings: Bindings
  readonly heapMb: number
  /** The process may use this much CPU time until it listens. On a busy machine that takes much longer. */
  readonly startCpuMs: number
  readonly onLog: (line: LogLine) => void
  readonly onBug: (error: unknown) => void
}

const filterFile = 'system-calls'
const folderStart = 'inxt-function-'
/** A process that uses much CPU time gets this niceness, relative to the edge (sched(7)). */
const busyNiceness = 15
const startMsMax = 60_000
const checkMs = 100
/** The last lines of an error explain it. */
const errorsMax = 5
/** workerd prints this in every sandbox without /proc. */
const isNoise = /program executable/

/** Fault function/failed with the error of the runtime if the code does not load. */
export async function startProcess(options: ProcessOptions): Promise<FunctionProcess> {
  const runtime = { edgeSocket: '/run/edge', siteSocket: '/run/site', heapMb: options.heapMb }
  const { compatibilityDate } = options.sandbox
  const { config, code: files } = runtimeInput(options.program, { ...runtime, compatibilityDate })
  const folder = await writeCode(options.sandbox, files).catch(cause => {
    throw new Fault('function/unavailable', `the code cannot be written: ${cause.message}`, { cause })
  })
  const [code, sockets] = [join(folder, 'code'), join(folder, 'run')]
  const server = await serveBindings(join(sockets, 'edge'), options.bindings, options.onBug)
  const words = options.sandbox.arguments(code, sockets, ['serve', '--control-fd=3', '/config.capnp'])
  const filter = await open(join(folder, filterFile))
  const child = spawn(...bubblewrap(['--json-status-fd', '4', ...words]), {
    stdio: ['ignore', 'pipe', 'pipe', 'pipe', 'pipe', filter.fd, 'pipe'],
  })
  // A process that ends before it has read this says why.
  const input = (child.stdio as readonly unknown[])[6] as Writable
  input.on('error', () => {}).end(config)
  await filter.close()
  const errors: string[] = []
  const note = (line: LogLine): void => {
    if (line.level === 'error' || line.level === 'fatal') errors.push(line.text)
    if (errors.length > errorsMax) errors.shift()
    options.onLog(line)
  }
  const ended = new Promise<void>(resolve => {
    child.once('error', () => resolve())
    child.once('close', () => resolve())
  }).then(async () => {
    server.close()
    await rm(folder, { recursive: true, force: true })
    return errors.join(' ')
  })
  const pid = await whenListening(child, options.startCpuMs, note, ended)
  setRelativePriority(pid, 0)
  return {
    socket: join(sockets, 'site'),
    usage: () => usageOf(pid),
    setBusy: isBusy => setRelativePriority(pid, isBusy ? busyNiceness : 0),
    ended,
    end: () => void child.kill('SIGKILL'),
  }
}

/** Removes the folders of edges that were killed. */
export async function removeLeftovers(): Promise<void> {
  for (const name of await readdir(tmpdir())) {
    const pid = name.startsWith(folderStart) ? Number.parseInt(name.slice(folderStart.length), 10) : 0
    if (pid > 0 && !isRunning(pid)) await rm(join(tmpdir(), name), { recursive: true, force: true })
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH'
  }
}

/** Returns the folder with the code, and one for sockets. */
async function writeCode(sandbox: Sandbox, files: ReadonlyMap<string, Uint8Array>): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), `${folderStart}${process.pid}-`))
  try {
    const code = join(folder, 'code')
    await Promise.all([mkdir(code), mkdir(join(folder, 'run'))])
    await writeFile(join(folder, filterFile), sandbox.systemCalls)
    await Promise.all([...files].map(([name, bytes]) => writeFile(join(code, name), bytes)))
    return folder
  } catch (error) {
    await rm(folder, { recursive: true, force: true })
    throw error
  }
}

/** Returns the process id of workerd. */
async function whenListening(
  child: ChildProcess,
  startCpuMs: number,
  note: (line: LogLine) => void,
  ended: Promise<string>,
): Promise<number> {
  for (const stream of [child.stdout!, child.stderr!]) {
    readLines(stream, text => {
      if (!isNoise.test(text)) note(logLine(text))
    })
  }
  const pid = firstMatch(child.stdio[4] as Readable, /child-pid/).then(status =>
    Number(JSON.parse(status)['child-pid']),
  )
  const listening = firstMatch(child.stdio[3] as Readable, /"event":"listen"/)
  const done = new AbortController()
  const late = awaitLimit(pid, startCpuMs, done.signal)
  const failure = await Promise.race([listening.then(() => undefined), late, ended])
  done.abort()
  if (failure !== undefined) {
    child.kill('SIGKILL')
    const what = /heap out of memory/.test(failure)
      ? 'its start took too much memory'
      : failure.slice(0, 1000)
    throw new Fault('function/failed', what || 'the runtime ended at once')
  }
  return pid
}

/** Resolves with the reason when a start takes too long. */
async function awaitLimit(pid: Promise<number>, cpuMs: number, done: AbortSignal): Promise<string> {
  const startedAt = realClock.now()
  while (!done.aborted) {
    await delay(checkMs, done)
    const isLate = realClock.now() - startedAt > startMsMax
    const usage = isLate ? undefined : usageOf(await pid)
    if (isLate) return `it did not start within ${startMsMax} ms`
    if (usage !== undefined && usage.cpuMs > cpuMs) return `its start took more than ${cpuMs} ms of CPU time`
  }
  return ''
}

/** Matches the stack lines of our own module, and the folder in all other lines. */
const notOfSite = /\n +at [^\n]*inxt-entry\.js[^\n]*|file:\/\/\/bundle\//g

/** workerd writes one JSON object a line; what V8 prints before it gives up is plain text. */
function logLine(text: string): LogLine {
  try {
    const { level, message } = JSON.parse(text)
    return { level: `${level}`, text: plainText(`${message}`) }
  } catch {
    return { level: 'error', text }
  }
}

/** Frameworks colour their lines for terminals. */
function plainText(message: string): string {
  return stripVTControlCharacters(message)
    .replace(/^service site: /, '')
    .replace(notOfSite, '')
    .trim()
}

function firstMatch(stream: Readable, pattern: RegExp): Promise<string> {
  return new Promise(resolve => {
    readLines(stream, line => {
      if (pattern.test(line)) resolve(line)
    })
  })
}
