// Reads the commands of a connection to the embedded store, and writes the replies in their order. A client that sends
// faster than it reads has to wait, so that its commands and replies take a bounded amount of memory.

import { type Duplex, duplexPair } from 'node:stream'
import { boundedCache } from '../../../../base/cache-bound.ts'
import type { FairShare } from '../../../../base/limits/fair-share.ts'
import { CommandReader } from '../redis-command-reader.ts'
import { type Reply, writeReply } from '../redis-protocol.ts'
import { RedisSession, type SessionOptions } from './redis-session.ts'
import { valueBytesMax } from './redis-values.ts'

export interface EmbeddedOptions extends Pick<SessionOptions, 'now' | 'random'> {
  /** The commands of all connections share this memory while they are read. */
  readonly memory: FairShare
  readonly onBug: (error: unknown) => void
}

const commandLimits = {
  argumentsMax: 10_000,
  argumentBytesMax: valueBytesMax,
  commandBytesMax: 16 * 1024 * 1024,
}
const replyBytesMax = 64 * 1024 * 1024
const unsentBytesMax = 64 * 1024
const cursorsMax = 1000

/** Returns a function that opens a connection to the values of one site. */
export function embeddedServer(
  options: EmbeddedOptions,
  store: Pick<SessionOptions, 'values' | 'site' | 'inOneStep'>,
): () => Duplex {
  const session = { ...options, ...store, ...rememberCursors() }
  return () => {
    const [outside, inside] = duplexPair()
    outside.on('error', () => {}).once('close', () => inside.destroy())
    inside.on('error', () => {})
    outside.once('end', () => outside.destroy())
    serveCommands(inside, new RedisSession(session), store.site, options.memory).catch(error => {
      if (!inside.destroyed) options.onBug(error)
      outside.destroy()
    })
    return outside
  }
}

async function serveCommands(
  stream: Duplex,
  session: RedisSession,
  site: string,
  memory: FairShare,
): Promise<void> {
  const reader = new CommandReader()
  const output = new Output(stream)
  let reserved = 0
  const reserve = (bytes: number): boolean => memory.acquire(site, bytes) && (reserved += bytes) >= 0
  const limits = { ...commandLimits, reserve }
  /** Returns false when the connection must end. */
  const answerAll = async (): Promise<boolean> => {
    for (let command = reader.next(limits); command !== undefined; command = reader.next(limits)) {
      if ('error' in command) output.add({ error: `ERR Protocol error: ${command.error}` }, 2)
      if ('error' in command || stream.destroyed) return false
      if (command.args.length > 0) output.add(await session.run(command.args), session.version)
      memory.release(site, command.bytes)
      reserved -= command.bytes
      if (command.args[0]?.toString('latin1').toLowerCase() === 'quit') return false
      if (output.isFull) await output.flush()
    }
    return true
  }
  try {
    for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
      reader.push(chunk)
      const goesOn = await answerAll()
      await output.flush()
      if (!goesOn) break
    }
    stream.end().resume()
  } finally {
    memory.release(site, reserved)
  }
}

class Output {
  readonly #stream: Duplex
  #parts: Uint8Array[] = []
  #bytes = 0

  constructor(stream: Duplex) {
    this.#stream = stream
  }

  get isFull(): boolean {
    return this.#bytes > unsentBytesMax
  }

  add(reply: Reply, version: number): void {
    const { length } = this.#parts
    writeReply(reply, version, this.#parts)
    let bytes = 0
    for (let i = length; i < this.#parts.length; i++) bytes += this.#parts[i]!.length
    if (bytes <= replyBytesMax) this.#bytes += bytes
    else {
      this.#parts.length = length
      this.add(
        { error: `ERR the reply would be larger than ${replyBytesMax} bytes: ask for fewer keys` },
        version,
      )
    }
  }

  async flush(): Promise<void> {
    const stream = this.#stream
    // Large replies are not copied: their parts are the values in memory.
    const parts = this.#bytes <= valueBytesMax ? [Buffer.concat(this.#parts, this.#bytes)] : this.#parts
    this.#parts = []
    this.#bytes = 0
    for (const part of parts) {
      if (part.length === 0 || stream.write(part) || stream.destroyed) continue
      await new Promise<void>(resolve => {
        const wake = (): void => resolve(void stream.off('drain', wake).off('close', wake))
        stream.on('drain', wake).on('close', wake)
      })
    }
  }
}

/** Cursors are numbers for clients, and keys for the store. The oldest are forgotten. */
function rememberCursors(): Pick<SessionOptions, 'cursorOf' | 'afterOf'> {
  const keys = boundedCache<string, string>(cursorsMax)
  let next = 0
  return {
    cursorOf(after) {
      keys.set(`${++next}`, after)
      return next
    },
    afterOf: cursor => keys.peek(cursor),
  }
}
