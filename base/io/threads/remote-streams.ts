// Lets a thread use a stream that only another thread can open, such as one of the channel between edges.
//
// Each direction has one write under way, so a slow reader slows the writer in the other thread.

import { Duplex, pipeline } from 'node:stream'
import { Fault } from '../../fault.ts'
import { type Link, type Topic, topic } from './link.ts'

export type StreamTopic<Question> = Topic<{ readonly id: number; readonly question: Question }>

export function streamTopic<Question>(name: string): StreamTopic<Question> {
  return topic(name)
}

/** `bytes` is null at the end. The answer asks for more. */
const writeTopic = topic<{ id: number; bytes: Uint8Array | null }>('streams.write')
const resetTopic = topic<number>('streams.reset')
const highWaterMark = 64 * 1024

const streamsByLink = new WeakMap<Link, Map<number, LinkStream>>()
let lastId = 0

/** Only one end of a link may serve streams, because the other one numbers them. */
export function serveStreams<Question>(
  link: Link,
  name: StreamTopic<Question>,
  open: (question: Question) => Promise<Duplex>,
): void {
  streamsOf(link)
  link.handle(name, async ({ id, question }) => {
    const stream = await open(question)
    if (link.isClosed) return void stream.destroy()
    const near = new LinkStream(link, id)
    // A peer that answers and closes fails only the direction towards it: its last bytes must still arrive.
    near.pipe(stream.on('error', () => {}))
    near.once('close', () => (near.readableEnded && near.writableFinished ? stream.end() : stream.destroy()))
    pipeline(stream, near, () => {
      if (stream.destroyed) near.destroy()
      else stream.once('close', () => near.destroy())
    })
  })
}

/** Rejects with the error of `open`. The stream fails with Fault net/unreachable. */
export async function openStream<Question>(
  link: Link,
  name: StreamTopic<Question>,
  question: NoInfer<Question>,
): Promise<Duplex> {
  const id = ++lastId
  const stream = new LinkStream(link, id)
  try {
    await link.call(name, { id, question })
  } catch (error) {
    stream.destroy()
    throw error
  }
  if (stream.destroyed) throw broken()
  return stream
}

function streamsOf(link: Link): Map<number, LinkStream> {
  const known = streamsByLink.get(link)
  if (known !== undefined) return known
  const streams = new Map<number, LinkStream>()
  streamsByLink.set(link, streams)
  link.handle(writeTopic, ({ id, bytes }) => streams.get(id)?.receive(bytes))
  link.handle(resetTopic, id => streams.get(id)?.reset())
  link.onClose(() => {
    for (const stream of streams.values()) stream.destroy(broken())
  })
  return streams
}

const broken = (): Fault => new Fault('net/unreachable', 'the connection was reset')

class LinkStream extends Duplex {
  readonly #link: Link
  readonly #id: number
  #hasAllBytes = false
  #askForMore = (): void => {}

  constructor(link: Link, id: number) {
    super({ highWaterMark })
    this.#link = link
    this.#id = id
    streamsOf(link).set(id, this)
    // A reset can arrive before the caller has added its listeners.
    this.on('error', () => {})
  }

  receive(bytes: Uint8Array | null): Promise<void> | undefined {
    this.#hasAllBytes = bytes === null
    if (this.push(bytes) || bytes === null || this.destroyed) return undefined
    return new Promise(resolve => {
      this.#askForMore = resolve
    })
  }

  reset(): void {
    if (!this.#hasAllBytes) this.destroy(broken())
    else if (this.readableEnded) this.destroy()
    else this.once('end', () => this.destroy())
  }

  override _read(): void {
    this.#askForMore()
  }

  override _writev(chunks: { chunk: Buffer }[], done: (error?: Error) => void): void {
    const bytes = Buffer.allocUnsafeSlow(chunks.reduce((sum, { chunk }) => sum + chunk.length, 0))
    let at = 0
    for (const { chunk } of chunks) at += chunk.copy(bytes, at)
    this.#link
      .call(writeTopic, { id: this.#id, bytes }, { transfer: [bytes.buffer] })
      .then(() => done(), done)
  }

  override _final(done: () => void): void {
    this.#link.send(writeTopic, { id: this.#id, bytes: null })
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    streamsOf(this.#link).delete(this.#id)
    this.#link.send(resetTopic, this.#id)
    this.#askForMore()
    done(error)
  }
}
