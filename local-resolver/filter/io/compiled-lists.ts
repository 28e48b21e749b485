// The compiled files of large lists. A child process writes them, because its end returns all the memory that parsing
// took. They are a cache: a missing, damaged or outdated file is compiled again, and a list works without its file.

import { fork } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { open, readdir, rm } from 'node:fs/promises'
import { constants, getPriority, setPriority } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../../base/fault.ts'
import { envWithCompileCache } from '../../../base/io/compile-cache.ts'
import type { Log } from '../../../base/io/log.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import { type CompiledList, compiledFormat, decodeList, keyBytesMax } from '../compiled-list.ts'
import { listLimits } from '../parse-block-lists.ts'
import type { CompilerFault, CompilerJob, CompilerReply } from './list-compiler.ts'
import type { ListFormat } from './parse-list.ts'

export interface LargeList extends ListFormat {
  /** Identifies the list. */
  readonly id: string
  /** File with its text. */
  readonly path: string
  /** Changes with the text. */
  readonly version: string
}

const program = fileURLToPath(new URL('./list-compiler.ts', import.meta.url))
const smallHeap = ['--max-semi-space-size=1', '--heap-growing-percent=40']
const extension = '.compiled'
const fileBytesMax = 2 * listLimits.fileBytesMax
/** One compiler runs at a time, also while new settings replace the lists. */
const inTurn = createKeyedMutex()

export class CompiledLists implements Disposable {
  /** False while DNS waits for the lists. */
  isBackground = true
  readonly #folder: string
  readonly #log: Log
  readonly #closed = new AbortController()

  constructor(folder: string, log: Log) {
    this.#folder = folder
    this.#log = log
  }

  /** Compiles the list if necessary. Fault config/unreadable. */
  async load(list: LargeList): Promise<CompiledList> {
    const target = this.#fileOf(list.id)
    const key = keyOf(list)
    const saved = await readCompiled(target, key)
    if (saved !== undefined) return saved
    let { parts } = await this.#compile(list, target, 0)
    const written = parts === undefined ? await readCompiled(target, key) : undefined
    if (written !== undefined) return written
    // Another resolver with this folder may have replaced the file.
    parts ??= (await this.#compile(list, undefined, 0)).parts!
    // A `Buffer` may be part of a larger one.
    return (await runInSlices(decodeList(new Uint8Array(Buffer.concat(parts)).buffer, key)))!
  }

  /** Compiles an update for a later `load`, unless it has fewer than `namesMin` names. Returns their number. */
  async prepare(list: LargeList, namesMin: number): Promise<number> {
    return (await this.#compile(list, this.#fileOf(list.id), namesMin)).names
  }

  /** Deletes the files of all other lists. */
  async keepOnly(ids: readonly string[]): Promise<void> {
    const kept = new Set(ids.map(id => this.#fileOf(id)))
    for (const name of await readdir(this.#folder).catch(() => [])) {
      const file = join(this.#folder, name)
      if (name.endsWith(extension) && !kept.has(file)) await rm(file).catch(() => {})
    }
  }

  [Symbol.dispose](): void {
    this.#closed.abort()
  }

  #fileOf(id: string): string {
    return join(this.#folder, hash('sha256', id).slice(0, 32) + extension)
  }

  async #compile(list: LargeList, target: string | undefined, namesMin: number): Promise<CompilerReply> {
    const { kind, isDownloaded, path } = list
    const job = { kind, isDownloaded, path, key: keyOf(list), target, namesMin }
    const reply = await inTurn('', () => runCompiler(job, this.isBackground, this.#closed.signal))
    if ('code' in reply) throw new Fault(reply.code, reply.what, { hint: reply.hint, cause: reply.cause })
    if (reply.unwritten !== undefined)
      this.#log.warn(
        { what: reply.unwritten },
        'a compiled list is not saved, so the next start takes longer',
      )
    return reply
  }
}

function keyOf({ kind, isDownloaded, version }: LargeList): string {
  return [compiledFormat, kind, isDownloaded, version].join(' ')
}

async function readCompiled(path: string, key: string): Promise<CompiledList | undefined> {
  const buffer = await readBuffer(path, key).catch(() => undefined)
  return buffer && runInSlices(decodeList(buffer, key))
}

/** Leaves an outdated file unread, because the compiler is about to need the memory. */
async function readBuffer(path: string, key: string): Promise<ArrayBuffer | undefined> {
  await using file = await open(path)
  const { size } = await file.stat()
  const { buffer: start } = await file.read(Buffer.alloc(keyBytesMax), 0, keyBytesMax, 0)
  if (size > fileBytesMax || !start.includes(key)) return undefined
  const bytes = new Uint8Array(size)
  await file.read(bytes, 0, size, 0)
  return bytes.buffer
}

/** Resolves when the process has ended, so that its memory is free before the result is loaded. */
async function runCompiler(job: CompilerJob, isBackground: boolean, signal: AbortSignal) {
  let reply: CompilerReply | CompilerFault | undefined
  let reason: string
  try {
    signal.throwIfAborted()
    const child = fork(program, {
      execArgv: smallHeap,
      env: envWithCompileCache(),
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      signal,
    })
    child.once('message', message => (reply = message as typeof reply))
    child.once('spawn', () => {
      child.send(job, () => {})
      if (isBackground) lowerPriority(child.pid!)
    })
    const [code, signalName] = await once(child, 'close')
    reason = `its process ended with ${signalName ?? `status ${code}`}`
    if (signalName === 'SIGKILL') reason += ', probably for lack of memory'
  } catch (error) {
    reason = (error as Error).message
  }
  if (reply !== undefined) return reply
  throw new Fault('config/unreadable', `${job.path} cannot be compiled: ${reason}`, {
    hint: 'The machine may have too little memory for this list.',
  })
}

function lowerPriority(pid: number): void {
  try {
    setPriority(pid, Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL))
  } catch {
    // The process has ended, or a sandbox forbids the call.
  }
}
