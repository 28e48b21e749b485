// Starts the process of features/stores/sqlite/, in a sandbox like that of functions, and exchanges its messages.
//
// The process sees Node.js, its own code, and the folder with the working copies of its site. It has no network.

import { type ChildProcess, spawn } from 'node:child_process'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import * as v from 'valibot'
import { Fault, withoutFault } from '../../../../base/fault.ts'
import { thisPlatform } from '../../../../base/io/platform.ts'
import { wholeNumber } from '../../../../base/schema.ts'
import {
  launchSandbox,
  librariesOf,
  libraryPathOf,
  type Mount,
  type ProcessLimits,
  type Sandboxed,
  tryNamespaces,
  withLimits,
} from '../../../../services/io/bubblewrap.ts'
import { setRelativePriority } from '../../../../services/io/process-priority.ts'
import type { Order } from '../../../../services/key-value/api/database-operations.ts'
import { digestsMax } from '../../../../services/key-value/api/migration-digest.ts'
import { systemCallFilter } from '../../../../services/system-call-filter.ts'
import { messageBytesMax, scriptBytesMaxOf } from '../../api/database-limits.ts'
import type { Reply, SqlProcess } from '../sql/databases.ts'

export interface ProcessOptions {
  /** The setting `functions.sandbox`. */
  readonly sandbox: string
  readonly folder: string
  /** Size limit of each database. */
  readonly bytesMax: number
  /** Whether the process only reads, and so works on a disk that cannot be written. */
  readonly isReadOnly?: boolean
}

const script = fileURLToPath(new URL('../../sqlite/main.ts', import.meta.url))
const root = join(script, '../../../..')
/** A build shares code among its entry points, so its whole folder is needed. */
const codeFolders = script.endsWith('.ts')
  ? [dirname(script), join(script, '../../api'), join(root, 'services/key-value/api')]
  : [root]
const inside = (path: string): string => join('/code', relative(root, path))
const memoryMb = 512
/** The limit of the kernel also counts the range that V8 reserves for compiled code. */
const reservedMb = 540
const nodeFlags = [
  '--no-warnings',
  '--v8-pool-size=1',
  '--max-semi-space-size=4',
  `--max-old-space-size=${memoryMb}`,
]
const startMs = 30_000
/** Duration of a request after which the process's priority is lowered for good. */
const slowMs = 250
const niceness = 5
const outputMax = 2000
const outcome = v.object({
  error: v.optional(v.pipe(v.string(), v.maxLength(outputMax))),
  cause: v.optional(v.picklist(['damage', 'size'])),
  hasMorePages: v.optional(v.boolean()),
  detail: v.optional(v.pipe(v.string(), v.maxLength(200))),
  digests: v.optional(v.pipe(v.array(v.pipe(v.string(), v.maxLength(16))), v.maxLength(digestsMax))),
  answerBytes: wholeNumber,
  pageCount: wholeNumber,
})

let nodeLibraries: Promise<Mount[]> | undefined

/** Checks that a sandbox can start here, and returns the libraries of Node.js. Fault function/unavailable. */
async function prepareSandbox(): Promise<Mount[]> {
  if (!thisPlatform.hasSandbox || systemCallFilter(process.arch) === undefined)
    throw new Fault('function/unavailable', 'the database sandbox needs Linux on x64 or arm64')
  await tryNamespaces('function/unavailable')
  return librariesOf(process.execPath).catch((cause: Error) => {
    throw new Fault('function/unavailable', `the libraries of Node.js are unknown: ${cause.message}`, {
      cause,
    })
  })
}

/** Faults: function/unavailable, function/failed. */
export async function startSqlite({
  sandbox,
  folder,
  bytesMax,
  isReadOnly,
}: ProcessOptions): Promise<SqlProcess> {
  nodeLibraries ??= prepareSandbox().catch(error => {
    nodeLibraries = undefined
    throw error
  })
  const libraries = await (sandbox === 'required' ? nodeLibraries : nodeLibraries.catch(withoutFault))
  await mkdir(folder, { recursive: true, mode: 0o700 })
    .then(() => (isReadOnly ? undefined : removeTemporaryFiles(folder)))
    .catch(cause => {
      throw new Fault('function/failed', `the folder of the databases cannot be used: ${cause.code}`, {
        cause,
      })
    })
  const limits = { memoryBytes: (memoryMb + reservedMb) * 1024 * 1024, fileBytes: scriptBytesMaxOf(bytesMax) }
  const args = [`${limits.fileBytes}`, isReadOnly ? 'read' : 'write']
  const { child, pid } =
    libraries === undefined
      ? spawnPlain(folder, args, limits)
      : spawnInSandbox(libraries, folder, args, limits)
  // The next start repeats a removal that has failed.
  const gone = new Promise(resolve => child.once('close', resolve)).then(() =>
    removeTemporaryFiles(folder).catch(() => {}),
  )
  const onSlow = (): void => void pid.then(id => setRelativePriority(id, niceness))
  const running = new SqliteProcess(child, gone, onSlow)
  await running.reply(startMs).catch(error => gone.then(() => Promise.reject(error)))
  return running
}

function spawnInSandbox(
  libraries: readonly Mount[],
  folder: string,
  args: readonly string[],
  limits: Required<ProcessLimits>,
): Sandboxed {
  return launchSandbox({
    command: ['/node', ...nodeFlags, inside(script), '/data', ...args],
    mounts: [
      ...libraries,
      { access: 'read', from: process.execPath, to: '/node' },
      ...codeFolders.map((from): Mount => ({ access: 'read', from, to: inside(from) })),
      { access: 'device', from: '/dev/urandom', to: '/dev/urandom' },
      { access: 'device', from: '/dev/null', to: '/dev/null' },
      { access: 'write', from: folder, to: '/data' },
    ],
    variables: { LD_LIBRARY_PATH: libraryPathOf(libraries), SQLITE_TMPDIR: '/data' },
    limits,
    stdin: 'pipe',
    launcherVariables: variablesFor(folder),
  })
}

function spawnPlain(folder: string, args: readonly string[], limits: Required<ProcessLimits>) {
  const command = [process.execPath, ...nodeFlags, script, folder, ...args] as const
  const [program, ...rest] = thisPlatform.hasSandbox ? withLimits(limits, command) : command
  const child = spawn(program, rest, { env: variablesFor(folder) })
  return { child, pid: Promise.resolve(child.pid!) }
}

function variablesFor(folder: string): NodeJS.ProcessEnv {
  return { PATH: process.env['PATH'], TZ: 'UTC', SQLITE_TMPDIR: folder }
}

/** Also removes write-ahead logs, from which SQLite would recover a transaction that the store may lack. */
async function removeTemporaryFiles(folder: string): Promise<void> {
  for (const name of await readdir(folder))
    if (!name.endsWith('.db')) await rm(join(folder, name), { recursive: true, force: true })
}

class SqliteProcess implements SqlProcess {
  readonly #child: ChildProcess
  readonly #gone: Promise<void>
  readonly #onSlow: () => void
  #chunks: Buffer[] = []
  #received = 0
  /** Length of the reply, or of its two length fields until they have arrived. */
  #needed = 8
  #waiting: PromiseWithResolvers<Reply> | undefined
  #failure: Fault | undefined

  constructor(child: ChildProcess, gone: Promise<void>, onSlow: () => void) {
    this.#onSlow = onSlow
    this.#child = child
    this.#gone = gone
    let output = ''
    child.stderr!.on('data', text => (output = `${output}${text}`.slice(-4 * outputMax)))
    child.stdout!.on('data', (chunk: Buffer) => this.#read(chunk))
    child.stdin!.on('error', () => {})
    child.once('error', ({ message }) => this.#fail(`SQLite does not start: ${message}`))
    child.once('close', (code, signal) => {
      const cause = /^(?:\w*Error|FATAL ERROR|bwrap): .*/m.exec(output)?.[0] ?? `${signal ?? code}`
      this.#fail(`SQLite has ended (${cause.slice(0, 300)})`)
    })
  }

  get hasEnded(): boolean {
    return this.#failure !== undefined
  }

  send(order: Order, parts: readonly Uint8Array[], timeoutMs: number): Promise<Reply> {
    const head = Buffer.from(`........${JSON.stringify(order)}`)
    const bytes = Buffer.concat([head, ...parts])
    bytes.writeUInt32BE(head.length - 8, 0)
    bytes.writeUInt32BE(bytes.length - head.length, 4)
    this.#child.stdin!.write(bytes)
    const timer = setTimeout(this.#onSlow, slowMs)
    return this.reply(timeoutMs).finally(() => clearTimeout(timer))
  }

  reply(timeoutMs: number): Promise<Reply> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    const timer = setTimeout(() => this.#fail(`the query timed out after ${timeoutMs / 1000} s`), timeoutMs)
    this.#waiting = Promise.withResolvers()
    return this.#waiting.promise.finally(() => clearTimeout(timer))
  }

  end(): Promise<void> {
    this.#fail('the database was closed')
    return this.#gone
  }

  /** The process runs untrusted SQL, so its replies are checked. */
  #read(chunk: Buffer): void {
    this.#chunks.push(chunk)
    if ((this.#received += chunk.length) < this.#needed || this.hasEnded) return
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks)
    const headEnd = 8 + bytes.readUInt32BE(0)
    this.#needed = headEnd + bytes.readUInt32BE(4)
    this.#chunks = [bytes]
    if (headEnd > 8 * outputMax || this.#needed > 2 * messageBytesMax) this.#fail('the reply is too large')
    else if (bytes.length >= this.#needed) this.#settle(bytes, headEnd)
  }

  #settle(bytes: Buffer, headEnd: number): void {
    const waiting = this.#waiting
    try {
      const head = v.parse(outcome, JSON.parse(bytes.toString('utf8', 8, headEnd)))
      const answerEnd = headEnd + head.answerBytes
      if (waiting === undefined || bytes.length > this.#needed) throw new RangeError()
      this.#chunks = []
      this.#received = 0
      this.#needed = 8
      this.#waiting = undefined
      waiting.resolve({
        ...head,
        answer: bytes.subarray(headEnd, answerEnd),
        pages: bytes.subarray(answerEnd),
      })
    } catch {
      this.#fail('the reply of SQLite is malformed')
    }
  }

  #fail(what: string): void {
    this.#failure ??= new Fault('function/failed', what)
    this.#waiting?.reject(this.#failure)
    this.#child.kill('SIGKILL')
  }
}
