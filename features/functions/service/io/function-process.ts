// One running workerd: starts it with the code of a site, collects its log, and ends it.

import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { stripVTControlCharacters } from 'node:util'
import { Fault } from '../../../../base/fault.ts'
import { delay, realClock } from '../../../../base/io/clock.ts'
import { isAlive } from '../../../../base/io/file.ts'
import { runtimeVersion } from '../../../../base/io/optional-packages.ts'
import { stackTranslator } from '../../../../content/source-lines.ts'
import type { Program } from '../../../../services/function-files/load-program.ts'
import { makeProcessFolder } from '../../../../services/io/process-folder.ts'
import { setRelativePriority } from '../../../../services/io/process-priority.ts'
import type { LogLine } from '../../../../services/site-logs.ts'
import type { Bindings } from '../binding-messages.ts'
import { runtimeInput } from '../runtime-config.ts'
import { type BindingsListener, type BindingsServer, serveBindings } from './bindings-server.ts'
import { readLines } from './log-lines.ts'
import { type ProcessUsage, usageOf } from './process-usage.ts'
import { splitName } from './request-names.ts'
import { requireRuntime, type Sandbox } from './sandbox.ts'
import type { TcpTunnels } from './tcp-tunnels.ts'

export interface FunctionProcess {
  /** The process answers HTTP here: at a Unix socket in a sandbox, and on loopback without one. */
  readonly origin: { readonly url: string; readonly socketPath?: string }
  /** Returns undefined if the process has ended. */
  usage(): ProcessUsage | undefined
  /** Sets its niceness relative to the edge (sched(7)). */
  setNiceness(niceness: number): void
  /** Resolves when the process has ended for any reason, to its last error. */
  readonly ended: Promise<string>
  end(): void
}

export interface ProcessOptions {
  /** Without a sandbox, the code must be that of the user. */
  readonly sandbox: Sandbox | undefined
  readonly program: Program
  readonly bindings: Bindings
  /** Opens a server that replaces `bindings.assets`, if it can. */
  readonly serveAssets?: (listener: BindingsListener) => Promise<BindingsServer | undefined>
  readonly tunnels?: TcpTunnels
  readonly heapMb: number
  /** CPU time limit until the process listens. On a busy machine, the elapsed time is much longer. */
  readonly startCpuMs: number
  /** The fault that replaces an error of the code at startup, which may quote secrets. `onLog` still gets that. */
  readonly publicFault?: Fault | undefined
  readonly onLog: (line: LogLine) => void
  readonly onBug: (error: unknown) => void
}

/** The version of workerd contains the newest date that it knows. */
const compatibilityDate = runtimeVersion.replace(/^\d+\.(\d{4})(\d\d)(\d\d).*/, '$1-$2-$3')
const configFile = 'config.capnp'
const unmeasured: ProcessUsage = { cpuMs: 0, memoryBytes: 0 }
const folderStart = 'inxt-function-'
const startMsMax = 60_000
const checkMs = 100
/** Number of final error lines kept to explain an exit. */
const errorsMax = 5
/** workerd prints this in every sandbox without /proc. */
const isNoise = /program executable/

/** Fault function/failed with the error of the runtime if the code does not load. */
export async function startProcess(options: ProcessOptions): Promise<FunctionProcess> {
  const { sandbox, program, heapMb } = options
  const folder = await makeProcessFolder(`${folderStart}${process.pid}-`).catch(unwritten)
  await using stack = new AsyncDisposableStack()
  stack.defer(() => rm(folder, { recursive: true, force: true, maxRetries: 5 }))
  const sockets = join(folder, 'run')
  await mkdir(sockets).catch(unwritten)
  const { config, code } = runtimeInput(program, {
    ...(await openBindings(options, sockets, stack)),
    tlsMarker: options.tunnels?.tlsMarker ?? '',
    heapMb,
    compatibilityDate,
  })
  await writeCode(join(folder, 'code'), code).catch(unwritten)
  const started = sandbox === undefined ? await spawnPlain(folder, config) : spawnIn(sandbox, folder, config)
  const { child } = started
  const errors: string[] = []
  const withSources = stackTranslator(program.modules)
  const note = (printed: LogLine): void => {
    const line = { ...printed, text: withSources(printed.text) }
    if (line.level === 'error' || line.level === 'fatal') errors.push(line.text)
    if (errors.length > errorsMax) errors.shift()
    options.onLog(line)
  }
  const resources = stack.move()
  const ended = started.closed.then(async () => {
    await resources.disposeAsync()
    return errors.join(' ')
  })
  const port = await whenListening(started, options, note, ended)
  const pid = await started.pid
  setRelativePriority(pid, 0)
  // If the machine runs out of memory, the kernel should kill this process, not the edge (proc_pid_oom_score_adj(5)).
  await writeFile(`/proc/${pid}/oom_score_adj`, '1000').catch(() => {})
  // The file contains secrets, and the runtime has read it.
  await rm(join(folder, configFile), { force: true }).catch(() => {})
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null
  return {
    origin: sandbox
      ? { url: 'http://function', socketPath: join(sockets, 'site') }
      : { url: `http://127.0.0.1:${port}` },
    usage: () => usageOf(pid) ?? (sandbox === undefined && isRunning() ? unmeasured : undefined),
    setNiceness: niceness => setRelativePriority(pid, niceness),
    ended,
    end: () => void child.kill('SIGKILL'),
  }
}

/** Returns the addresses as the process sees them. */
async function openBindings(options: ProcessOptions, sockets: string, stack: AsyncDisposableStack) {
  const { sandbox, bindings, onBug, tunnels } = options
  const token = sandbox === undefined ? randomUUID() : ''
  const listenerOf = (name: string): BindingsListener => ({ socket: sandbox && join(sockets, name), token })
  const addressOf = (name: string, port: number): string =>
    sandbox ? `unix:/run/${name}` : `127.0.0.1:${port}`
  const server = await serveBindings(listenerOf('edge'), bindings, onBug, tunnels)
  stack.defer(() => tunnels?.close())
  stack.defer(server.close)
  const assets = await options.serveAssets?.(listenerOf('file'))
  stack.defer(() => assets?.close())
  const edgeAddress = addressOf('edge', server.port)
  const assetsAddress = assets === undefined ? edgeAddress : addressOf('file', assets.port)
  return { token, edgeAddress, assetsAddress, siteAddress: addressOf('site', 0) }
}

interface Started {
  readonly child: ChildProcess
  /** In a sandbox, workerd is a child of `child`. */
  readonly pid: Promise<number>
  readonly closed: Promise<void>
}

function spawnIn(sandbox: Sandbox, folder: string, config: Uint8Array): Started {
  const { child, pid } = sandbox.launch({
    codeFolder: join(folder, 'code'),
    socketFolder: join(folder, 'run'),
    config,
  })
  return { child, pid, closed: closeOf(child) }
}

async function spawnPlain(folder: string, config: Uint8Array): Promise<Started> {
  await writeFile(join(folder, configFile), config, { mode: 0o600 }).catch(unwritten)
  const child = spawn(requireRuntime(), ['serve', '--control-fd=3', configFile], {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    windowsHide: true,
  })
  // Only a sandbox ends with its parent by itself.
  const end = (): void => void child.kill('SIGKILL')
  process.once('exit', end)
  return {
    child,
    pid: Promise.resolve(child.pid!),
    closed: closeOf(child).then(() => void process.off('exit', end)),
  }
}

function closeOf(child: ChildProcess): Promise<void> {
  return new Promise(resolve => {
    child.once('error', () => resolve())
    child.once('close', () => resolve())
  })
}

function unwritten(cause: Error): never {
  throw new Fault('function/unavailable', `the code cannot be written: ${cause.message}`, { cause })
}

/** Removes the folders of edges that were killed. */
export async function removeLeftovers(parent = tmpdir()): Promise<void> {
  for (const name of await readdir(parent)) {
    const pid = name.startsWith(folderStart) ? Number.parseInt(name.slice(folderStart.length), 10) : 0
    const folder = join(parent, name)
    if (pid > 0 && !isAlive(pid) && (await isAbandoned(folder)))
      await rm(folder, { recursive: true, force: true })
  }
}

/** An edge in another PID namespace looks dead, but still listens on the socket of the bindings. */
async function isAbandoned(folder: string): Promise<boolean> {
  const socket = connect(join(folder, 'run', 'edge'))
  const code = await once(socket, 'connect').then(
    () => void socket.destroy(),
    (error: NodeJS.ErrnoException) => error.code,
  )
  if (code !== 'ENOENT') return code === 'ECONNREFUSED'
  // A process has no socket while it starts, or without a sandbox.
  return Date.now() - (await stat(folder)).mtimeMs > startMsMax
}

async function writeCode(folder: string, files: ReadonlyMap<string, Uint8Array>): Promise<void> {
  await mkdir(folder)
  await Promise.all([...files].map(([name, bytes]) => writeFile(join(folder, name), bytes)))
}

/** Returns the port of workerd, which is 0 for a Unix socket. */
async function whenListening(
  { child, pid }: Started,
  { startCpuMs, publicFault }: ProcessOptions,
  note: (line: LogLine) => void,
  ended: Promise<string>,
): Promise<number> {
  for (const stream of [child.stdout!, child.stderr!]) {
    readLines(stream, text => {
      if (!isNoise.test(text)) note(logLine(text))
    })
  }
  const listening = firstMatch(child.stdio[3] as Readable, /"event":"listen"/)
  const done = new AbortController()
  const late = awaitLimit(pid, startCpuMs, done.signal)
  const failed = (what: string): Fault => new Fault('function/failed', what)
  const exited = ended.then(output => {
    if (output === '') return endFault(child)
    if (/heap out of memory/.test(output)) return failed('it used too much memory at startup')
    return publicFault ?? failed(output.slice(0, 1000))
  })
  const failure = await Promise.race([listening.then(() => undefined), late.then(failed), exited])
  done.abort()
  if (failure !== undefined) {
    child.kill('SIGKILL')
    throw failure
  }
  return Number(JSON.parse(await listening).port)
}

/** bubblewrap reports a signal as 128 plus its number. */
function endFault({ exitCode, signalCode }: ChildProcess): Fault {
  const what =
    signalCode === 'SIGSYS' || exitCode === 128 + constants.signals.SIGSYS
      ? 'the runtime was killed for a forbidden system call (SIGSYS): check the SystemCallFilter of the service'
      : `the runtime exited immediately with ${signalCode ?? `exit code ${exitCode}`}`
  return new Fault('function/failed', what, {
    meaning: 'The runtime of functions does not start on this edge.',
    hint: 'If other edges run the function, the operator must repair this one.',
  })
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

/** Matches the stack lines of our own modules, and the folder in all other lines. */
const notOfSite =
  /\n +at [^\n]*inxt-(entry|background|request-names|links|env|sockets)\.js[^\n]*|file:\/\/\/bundle\//g

/** workerd writes one JSON object a line; what V8 prints before it gives up is plain text. */
function logLine(text: string): LogLine {
  try {
    const { level, message } = JSON.parse(closed(text))
    return { level: `${level}`, ...splitName(plainText(`${message}`)) }
  } catch {
    return { level: 'error', text }
  }
}

/** Completes the object of a long line that was cut within its message. */
function closed(text: string): string {
  const start = /^\{.{0,200}?"message":"(?:[^"\\]|\\u[0-9a-fA-F]{4}|\\[^u])*/.exec(text)?.[0]
  return start === undefined || text[start.length] === '"' ? text : `${start}"}`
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
