// A Valkey or Redis process as the engine of a store. Its own replication says what has changed.

import { lstat, readdir, rename, rm } from 'node:fs/promises'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import type { ClockHistory, SkippedDates } from '../../../base/clock-history.ts'
import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { makeProcessFolder } from '../../io/process-folder.ts'
import type { Engine, EngineOptions } from '../leader/engine.ts'
import type { KeyRequest, KeyResult } from '../leader/store-messages.ts'
import type { StoreAccount } from '../store-accounts.ts'
import { connectEngine, type EngineClient } from './engine-keys.ts'
import { EngineLimit } from './engine-limit.ts'
import { EngineOffsets } from './engine-offsets.ts'
import { bufferBytes, type EngineProcess, type EngineProgram, startEngine } from './engine-process.ts'
import { HiddenKeys } from './hidden-keys.ts'
import { withPostponedExpiry } from './postponed-expiry.ts'
import { ReplicationStream } from './replication-stream.ts'

export interface RedisSettings {
  readonly label: string
  readonly account: StoreAccount
  readonly evictionPolicy: string
  readonly clockHistory: ClockHistory | undefined
}

interface Parts {
  readonly socket: string
  readonly process: EngineProcess
  readonly offsets: EngineOffsets
  readonly control: EngineClient
  readonly stream: ReplicationStream
  readonly hidden: HiddenKeys
  /** Version of the RDB files that the engine writes. */
  readonly format: number
}

const startMsMax = 120_000
/** A larger store gets more time, in proportion. */
const startBytes = 64 * 1024 * 1024
const pollMs = 10
const clockCheckMs = 250
const clockChanged = 'the clock has jumped, so the values are loaded again'
const readBuffer = Buffer.allocUnsafe(64 * 1024)

export class RedisEngine implements Engine {
  readonly #parts: Parts
  readonly #limit: EngineLimit
  #copy: ReplicationStream | undefined
  readonly #hasClockChanged: () => boolean

  private constructor(parts: Parts, limit: EngineLimit, hasClockChanged: () => boolean) {
    this.#parts = parts
    this.#limit = limit
    this.#hasClockChanged = hasClockChanged
  }

  /** `onEnd` is called in any case, when the process and its folder are gone. Fault net/unreachable. */
  static async open(
    program: EngineProgram,
    { label, account, evictionPolicy, clockHistory }: RedisSettings,
    { content, onChange, onEnd }: Omit<EngineOptions, 'space'>,
  ): Promise<RedisEngine> {
    const jumpCount = clockHistory?.jumpCount()
    const skipped = clockHistory?.skipped() ?? []
    const gaps = (): SkippedDates[] => clockHistory?.gaps() ?? []
    const hasClockChanged = (): boolean =>
      clockHistory !== undefined &&
      (clockHistory.jumpCount() !== jumpCount || clockHistory.skipped().length !== skipped.length)
    const watch = setInterval(() => hasClockChanged() && process?.kill(), clockCheckMs).unref()
    let folder: string | undefined
    let process: EngineProcess | undefined
    const end = async (why: string): Promise<void> => {
      clearInterval(watch)
      if (folder !== undefined) await rm(folder, { recursive: true, force: true }).catch(() => {})
      onEnd(hasClockChanged() ? clockChanged : why)
    }
    try {
      // The path of a socket has at most 107 bytes, which the data folder may exceed.
      folder = await makeProcessFolder('inxt-store-')
      process = await startEngine(
        program,
        // Hidden keys and their monitor need memory beyond the limit.
        { label, bytesMax: gaps().length > 0 ? 2 * (account.bytesMax + bufferBytes) : account.bytesMax },
        join(folder, 'data'),
        withPostponedExpiry(content, skipped, gaps()),
      )
      void process.ended.then(end)
      const timer = setTimeout(process.kill, startMsMax * Math.max(1, account.bytesMax / startBytes))
      const parts = await takeOver(process, folder, onChange, gaps).finally(() => clearTimeout(timer))
      const limit = new EngineLimit(parts.control, account, evictionPolicy, parts.hidden)
      await limit.start()
      return new RedisEngine(parts, limit, hasClockChanged)
    } catch (cause) {
      process?.kill()
      const why = `${(cause as Error).message} (${await (process?.ended ?? end('').then(() => 'no process'))})`
      throw new Fault('net/unreachable', `${program.path} does not start: ${why}`, { cause })
    }
  }

  get format(): number {
    return this.#parts.format
  }

  /** One buffer for all reads saves the allocation of 64 kB for each reply. */
  connect(): Socket {
    this.#limit.onRedisClient()
    const callback = (length: number): boolean => {
      socket.emit('data', Buffer.from(readBuffer.subarray(0, length)))
      return true
    }
    const socket: Socket = connect({ path: this.#parts.socket, onread: { buffer: readBuffer, callback } })
    return socket
  }

  run(request: KeyRequest): Promise<KeyResult> {
    return this.#limit.run(request)
  }

  /** A script that runs for too long makes this fail, which ends the engine with all that is not committed. */
  async changes(): Promise<Uint8Array> {
    const { hidden, offsets } = this.#parts
    const changes = await this.#changesUpTo(await hidden.cut(() => offsets.next()))
    await this.#limit.afterChanges(changes.length)
    return changes
  }

  async snapshot(): ReturnType<Engine['snapshot']> {
    const { socket, process, control, hidden } = this.#parts
    let copy!: ReplicationStream
    const offset = await hidden.cut(async () => {
      copy?.close()
      // By default, Valkey 9 writes the format that older engines read, and fails at a field with an expiry.
      const info = `${await control.send(['INFO', 'keyspace'])}`
      const version = /keys_with_volatile_items=[1-9]/.test(info) ? '9.0.0' : undefined
      copy = new ReplicationStream(socket, process.password, { version })
      return copy.offset
    })
    this.#copy = copy
    const parts = Promise.resolve(copy.snapshot.once('close', () => copy.close()))
    return { changes: await this.#changesUpTo(offset), parts }
  }

  /** The connections end with the process, except one that waits for its reader. */
  close(): void {
    this.#copy?.close()
    this.#parts.process.kill()
  }

  /** The engine deletes keys as soon as the clock jumps. These deletions must not reach the log. */
  async #changesUpTo(offset: number): Promise<Uint8Array> {
    const changes = await this.#parts.stream.upTo(offset)
    if (this.#hasClockChanged()) throw new Fault('net/unreachable', clockChanged)
    return changes
  }
}

/** Waits until the engine has loaded its values, and makes it a primary whose changes this edge follows. */
async function takeOver(
  process: EngineProcess,
  folder: string,
  onChange: () => void,
  gaps: () => SkippedDates[],
): Promise<Parts> {
  const data = join(folder, 'data')
  const socket = join(folder, 'socket')
  let hasEnded = false
  void process.ended.then(() => {
    hasEnded = true
  })
  const until = async (attempt: () => Promise<unknown>): Promise<void> => {
    while (await attempt().then(() => false, isPassing)) {
      if (hasEnded) throw new Error('it has exited')
      await delay(pollMs)
    }
  }
  // Outside its folder, the process cannot replace the socket by a link to another one.
  await until(async () => {
    await lstat(join(data, 'socket'))
    await delay(pollMs)
    await rename(join(data, 'socket'), socket)
  })
  if (!(await lstat(socket)).isSocket()) throw new Error('it has not opened a socket')
  let control!: EngineClient
  await until(async () => (control = await connectEngine(socket)))
  await control.send(['AUTH', '_edge', process.password])
  await until(() => control.send(['DBSIZE']))
  await control.send(['CONFIG', 'SET', 'appendonly', 'no'])
  // A pause also stops expiry and eviction.
  await control.send(['CLIENT', 'PAUSE', `${startMsMax}`, 'WRITE'])
  await control.send(['REPLICAOF', 'NO', 'ONE'])
  const stream = new ReplicationStream(socket, process.password, { onChange })
  const head = Buffer.concat(await stream.snapshot.toArray())
  await control.send(['CLIENT', 'UNPAUSE'])
  for (const name of await readdir(data)) await rm(join(data, name), { recursive: true, force: true })
  const format = Number(/^[A-Z]+(\d{3,4})/.exec(`${head.subarray(0, 9)}`)?.[1])
  if (!(format > 0)) throw new Error('its snapshot has an unknown format')
  await control.send(['CLIENT', 'NO-EVICT', 'on'])
  const hidden = new HiddenKeys(control, gaps)
  await hidden.start(socket, process.password)
  const offsets = new EngineOffsets(socket, process.password)
  return { socket, process, offsets, stream, format, control, hidden }
}

/** Returns true for an error of an engine that is still starting, and throws all others. */
function isPassing(error: NodeJS.ErrnoException): boolean {
  const cause = error.cause as NodeJS.ErrnoException | undefined
  const isLoading = cause?.message.includes('LOADING') ?? false
  if (error.code === 'ENOENT' || cause?.code === 'ECONNREFUSED' || isLoading) return true
  throw error
}
