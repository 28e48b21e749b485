// A visit over HTTP/2 with the flow-control windows of Chromium. It runs on the host of the visitors.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type ClientHttp2Session, connect } from 'node:http2'
import { finished } from 'node:stream/promises'
import { connect as connectTls } from 'node:tls'
import { within } from '../../base/concurrency/within.ts'
import { delay, realClock } from '../../base/io/clock.ts'

export interface Target {
  readonly address: string
  readonly port: number
  readonly host: string
}

export interface Visit {
  /** Requested at the same time. */
  readonly paths: readonly string[]
  /** Makes the requests POSTs. */
  readonly bodyBytes?: number
  /** If set, the visitor first loads a page and pauses for this time. Otherwise the handshakes count. */
  readonly afterPageMs?: number
}

/** Returns the time until the last response has ended. */
export async function timedVisit(target: Target, { paths, bodyBytes, afterPageMs }: Visit): Promise<number> {
  let session: ClientHttp2Session | undefined
  if (afterPageMs !== undefined) {
    session = await open(target)
    await request(session, '/page')
    await delay(afterPageMs)
  }
  const body = bodyBytes === undefined ? undefined : Buffer.alloc(bodyBytes)
  const startedAt = realClock.now()
  const used = session === undefined || session.closed || session.destroyed ? await open(target) : session
  await Promise.all(paths.map(path => request(used, path, body)))
  used.close()
  return realClock.now() - startedAt
}

export interface Calls {
  readonly forMs: number
  /** Makes the calls POSTs. */
  readonly bodyBytes?: number
}

const callEveryMs = 200
const callMsMax = 20_000

/** Returns the time of each small call on one connection, or null if it failed. No call waits for another. */
export async function timedCalls(target: Target, { forMs, bodyBytes }: Calls): Promise<(number | null)[]> {
  const session = await open(target)
  const body = bodyBytes === undefined ? undefined : Buffer.alloc(bodyBytes)
  const calls: Promise<number | null>[] = []
  for (let i = 0; i < forMs / callEveryMs; i++) {
    const startedAt = realClock.now()
    const answered = request(session, `/api/${i}?kb=1`, body).then(
      () => realClock.now() - startedAt,
      () => null,
    )
    calls.push(within(realClock, callMsMax, answered).then(ms => ms ?? null))
    await delay(callEveryMs)
  }
  return await Promise.all(calls).finally(() => session.destroy())
}

/** Returns the Mbit/s of `count` endless downloads, each on a connection of its own. */
export async function downloadRate(target: Target, count: number, forMs: number): Promise<number> {
  const ended = delay(forMs)
  let bytes = 0
  const download = async (_: unknown, i: number): Promise<void> => {
    const session = await open(target)
    const stream = session.request({ ':path': `/export/${count}-${i}` }).on('error', () => {})
    stream.on('data', (part: Buffer) => (bytes += part.length))
    await ended
    session.destroy()
  }
  await Promise.all(Array.from({ length: count }, download))
  return (8 * bytes) / forMs / 1000
}

async function open({ address, port, host }: Target): Promise<ClientHttp2Session> {
  const tls = { host: address, port, servername: host, ALPNProtocols: ['h2'], rejectUnauthorized: false }
  const session = connect(`https://${host}`, {
    createConnection: () => connectTls(tls).setNoDelay(),
    settings: { initialWindowSize: 6 * 2 ** 20 },
    maxSessionMemory: 100,
  })
  await once(session, 'connect')
  session.setLocalWindowSize(15 * 2 ** 20)
  return session.on('error', () => {})
}

async function request(session: ClientHttp2Session, path: string, body?: Buffer): Promise<void> {
  const post = body && { ':method': 'POST', 'content-length': body.length }
  const stream = session.request({ ':path': path, 'accept-encoding': 'gzip', ...post })
  if (body !== undefined) stream.end(body)
  const [fields] = await once(stream, 'response')
  assert.equal(fields[':status'], 200, path)
  await finished(stream.resume())
}
