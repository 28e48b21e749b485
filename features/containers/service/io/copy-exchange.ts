// Carries the messages of volume replicas, and their copies, over the channel between edges.
//
// A copy has a stream of its own: the request, then the description of the copy, its parts, and an empty message.

import type { Duplex } from 'node:stream'
import * as v from 'valibot'
import { Fault, isFault } from '../../../../base/fault.ts'
import { faultIn, readMessage, writeMessage } from '../../../../overlay/io/channel-messages.ts'
import type { ChannelStream } from '../../../../overlay/io/channel-stream.ts'
import { PeerRequests } from '../../../../overlay/io/peer-requests.ts'
import { jsonMessage, readJsonMessage } from '../../../../overlay/json-messages.ts'
import type { Host } from '../../../../services/host.ts'
import { labelOfTenure } from '../../../../services/tenures.ts'
import { copy, copyId } from '../../../../services/volume-copy.ts'
import { type ReplicaMessage, replicaMessage, type VolumeReplica } from '../volume-replica.ts'
import type { CopyStream, VolumeStore } from './volume-store.ts'

export type ExchangeHost = Pick<Host, 'log'> & {
  readonly peers: Pick<Host['peers'], 'channel'>
  readonly tenures: Pick<Host['tenures'], 'keyOf' | 'ownerOf' | 'isCurrent'>
}

type Find = (tenure: string) => { readonly replica: VolumeReplica; readonly store: VolumeStore } | undefined

const about = { name: v.string(), owner: v.optional(v.string()) }
const envelope = v.object({ ...about, message: replicaMessage })
const request = v.object({ ...about, ids: v.array(copyId) })
const subject = 'the message about volumes'
const copyService = 'volume-copies'
const messageBytesMax = 256 * 1024
/** A machine that vanishes while it sends a copy does not end the connection. */
const silentMs = 10_000
/** Opening a stream takes two round trips, so that of the next copy is opened early, and kept this long. */
const spareMs = silentMs / 2

export class CopyExchange {
  readonly #host: ExchangeHost
  readonly #find: Find
  readonly #messages: PeerRequests
  /** A machine gets one copy of an application at a time. */
  readonly #served = new Map<string, Duplex>()
  readonly #spares = new Map<string, ChannelStream>()
  readonly #sending = new Set<Promise<unknown>>()

  constructor(host: ExchangeHost, find: Find) {
    const { channel } = host.peers
    const onBug = (err: unknown): void => host.log.error({ err }, 'copying volumes failed because of a bug')
    this.#host = host
    this.#find = find
    this.#messages = new PeerRequests(channel, {
      name: 'volumes',
      bytesMax: messageBytesMax,
      timeoutMs: silentMs,
      onBug,
      answer: (bytes, from) => {
        const { message, ...about } = readJsonMessage(envelope, bytes, subject)
        this.#open(about, from).replica.receive(message, from)
        return new Uint8Array()
      },
    })
    channel.listen(copyService, {
      accept: from => stream => {
        stream.setTimeout(silentMs, () => stream.destroy())
        this.#serve(stream, from.peer).then(
          () => stream.end().resume(),
          error => {
            if (isFault(error)) writeMessage(stream, 0, error)
            else if (!stream.destroyed) onBug(error)
            stream.end().resume()
          },
        )
      },
    })
  }

  send(tenure: string, peer: string, message: ReplicaMessage): void {
    if (!this.#host.tenures.isCurrent(tenure)) return
    const sent: Promise<unknown> = this.#messages
      .ask(peer, jsonMessage({ ...this.#about(tenure), message }))
      .catch(() => {})
      .then(() => this.#sending.delete(sent))
    this.#sending.add(sent)
  }

  /** Resolves when the messages so far have arrived or failed. */
  async flush(): Promise<void> {
    await Promise.all(this.#sending)
  }

  /** Faults: net/unreachable, content/missing, bytes/malformed. */
  async request(tenure: string, peer: string, ids: readonly string[]): Promise<CopyStream & Disposable> {
    if (!this.#host.tenures.isCurrent(tenure))
      throw new Fault('content/missing', 'the name has another owner')
    const spare = ids.length > 0 ? this.#spares.get(peer) : undefined
    if (spare !== undefined) this.#spares.delete(peer)
    // A first copy is large. Later ones are small and awaited, so their spare stream uses the warm connection.
    const stream =
      spare?.destroyed === false
        ? spare
        : await this.#host.peers.channel.connect(peer, copyService, '', { isBulk: true })
    stream.setTimeout(silentMs, () => stream.destroy())
    const parts = async function* () {
      for (let part = await next(stream); part.length > 0; part = await next(stream)) yield part
    }
    try {
      writeMessage(stream, 0, jsonMessage({ ...this.#about(tenure), ids }))
      const described = readJsonMessage(copy, await next(stream), subject)
      const dispose = (): void => {
        stream.destroy()
        this.#openSpare(peer).catch(() => {})
      }
      return { copy: described, parts: parts(), [Symbol.dispose]: dispose }
    } catch (error) {
      stream.destroy()
      throw error
    }
  }

  async #openSpare(peer: string): Promise<void> {
    const stream = await this.#host.peers.channel.connect(peer, copyService)
    this.#spares.get(peer)?.destroy()
    this.#spares.set(peer, stream)
    stream.setTimeout(spareMs, () => stream.destroy())
  }

  async #serve(stream: Duplex, from: string): Promise<void> {
    const { ids, ...about } = readJsonMessage(request, await next(stream), subject)
    const { store } = this.#open(about, from)
    const key = `${from} ${about.name}`
    this.#served.get(key)?.destroy()
    this.#served.set(key, stream)
    stream.once('close', () => this.#served.get(key) === stream && this.#served.delete(key))
    await store.read(ids, async ({ copy, parts }) => {
      writeMessage(stream, 0, jsonMessage(copy))
      for await (const part of parts)
        for (let at = 0; at < part.length; at += messageBytesMax) {
          writeMessage(stream, 0, part.subarray(at, at + messageBytesMax))
          await drained(stream)
        }
      writeMessage(stream, 0, new Uint8Array())
    })
  }

  #about(tenure: string): { readonly name: string; readonly owner: string | undefined } {
    const name = labelOfTenure(tenure)
    return { name, owner: this.#host.tenures.ownerOf(name) }
  }

  /** Edges learn of a sale at different times, and exchange nothing meanwhile. Fault content/missing. */
  #open({ name, owner }: { name: string; owner?: string | undefined }, from: string) {
    const { tenures } = this.#host
    const found = owner === tenures.ownerOf(name) ? this.#find(tenures.keyOf(name)) : undefined
    if (found?.replica.lists(from)) return found
    throw new Fault('content/missing', 'this machine shares no such volumes with yours')
  }
}

async function next(stream: Duplex): Promise<Uint8Array> {
  const message = await readMessage(stream, messageBytesMax).catch(cause => {
    throw new Fault('net/unreachable', `the copy was interrupted: ${cause.message}`, { cause })
  })
  if (message.isError) throw faultIn(message, 'the other machine')
  return message.payload
}

async function drained(stream: Duplex): Promise<void> {
  if (stream.writableNeedDrain)
    await new Promise<void>(resolve => {
      const done = (): void => resolve(void stream.off('drain', done).off('close', done))
      stream.on('drain', done).on('close', done)
    })
  if (stream.destroyed) throw new Fault('net/unreachable', 'the other machine is gone')
}
