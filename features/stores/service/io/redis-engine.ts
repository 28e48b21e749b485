// A Valkey or Redis process as the engine of a store. Its own replication says what has changed.

import { lstat, readdir, rename, rm } from 'node:fs/promises'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { Fault } from '../../../../base/fault.ts'
import { delay } from '../../../../base/io/clock.ts'
import { makeProcessFolder } from '../../../../services/io/process-folder.ts'
import { connectEngine, type EngineClient } from '../../../../services/key-value/io/engine-client.ts'
import {
  type EngineProcess,
  type EngineProgram,
  startEngine,
} from '../../../../services/key-value/io/engine-process.ts'
import type { Engine, EngineOptions } from '../leader/engine.ts'
import type { KeyRequest, KeyResult } from '../leader/store-messages.ts'
import type { StoreAccount } from '../store-accounts.ts'
import { EngineLimit } from './engine-limit.ts'
import { EngineOffsets } from './engine-offsets.ts'
import { ReplicationStream } from './replication-stream.ts'
import { settleHiddenKeys } from './settle-hidden-keys.ts'

export interface RedisSettings {
  readonly label: string
  readonly account: StoreAccount
  readonly evictionPolicy: string
}

interface Parts {
  readonly socket: string
  readonly process: EngineProcess
  readonly offsets: EngineOffsets
  readonly control: EngineClient
  readonly stream: ReplicationStream
  /** Version of the RDB files that the engine writes. */
  readonly format: number
}

const startMsMax = 120_000
/** A larger store gets more time, in proportion. */
const startBytes = 64 * 1024 * 1024
const pollMs = 10
const readBuffer = Buffer.allocUnsafe(64 * 1024)

export class RedisEngine implements Engine {
  readonly #parts: Parts
  readonly #limit: EngineLimit
  #copy: ReplicationStream | undefined

  private constructor(parts: Parts, limit: EngineLimit) {
    this.#parts = parts
    this.#limit = limit
  }

  /** `onEnd` is called in any case, when the process and its folder are gone. Fault net/unreachable. */
  static async open(
    program: EngineProgram,
    { label, account, evictionPolicy }: RedisSettings,
    { content, onChange, onEnd }: Omit<EngineOptions, 'space'>,
  ): Promise<RedisEngine> {
    let folder: string | undefined
    let process: EngineProcess | undefined
    const end = async (why: string): Promise<void> => {
      if (folder !== undefined) await rm(folder, { recursive: true, force: true }).catch(() => {})
      onEnd(why)
    }
    try {
      // The path of a socket has at most 107 bytes, which the data folder may exceed.
      folder = await makeProcessFolder('inxt-store-')
      process = await startEngine(
        program,
        { label, bytesMax: account.bytesMax },
        join(folder, 'data'),
        content,
      )
      void process.ended.then(end)
      const timer = setTimeout(process.kill, startMsMax * Math.max(1, account.bytesMax / startBytes))
      const parts = await takeOver(process, folder, onChange).finally(() => clearTimeout(timer))
      const limit = new EngineLimit(parts.control, account, evictionPolicy)
      await limit.start()
      return new RedisEngine(parts, limit)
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
    const { stream, offsets } = this.#parts
    const changes = await stream.upTo(await offsets.next())
    await this.#limit.afterChanges(changes.length)
    return changes
  }

  async snapshot(): ReturnType<Engine['snapshot']> {
    const { socket, process, control, stream } = this.#parts
    // By default, Valkey 9 writes the format that older engines read, and fails at a field with an expiry.
    const info = `${await control.send(['INFO', 'keyspace'])}`
    const version = /keys_with_volatile_items=[1-9]/.test(info) ? '9.0.0' : undefined
    const copy = new ReplicationStream(socket, process.password, { version })
    const offset = await copy.offset
    this.#copy = copy
    const parts = Promise.resolve(copy.snapshot.once('close', () => copy.close()))
    return { changes: await stream.upTo(offset), parts }
  }

  /** The connections end with the process, except one that waits for its reader. */
  close(): void {
    this.#copy?.close()
    this.#parts.process.kill()
  }
}

/** Waits until the engine has loaded its values, and makes it a primary whose changes this edge follows. */
async function takeOver(process: EngineProcess, folder: string, onChange: () => void): Promise<Parts> {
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
  await settleHiddenKeys(control)
  const offsets = new EngineOffsets(socket, process.password)
  return { socket, process, offsets, stream, format, control }
}

/** Returns true for an error of an engine that is still starting, and throws all others. */
function isPassing(error: NodeJS.ErrnoException): boolean {
  const cause = error.cause as NodeJS.ErrnoException | undefined
  const isLoading = cause?.message.includes('LOADING') ?? false
  if (error.code === 'ENOENT' || cause?.code === 'ECONNREFUSED' || isLoading) return true
  throw error
}
