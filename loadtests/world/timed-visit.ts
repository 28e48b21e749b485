// A visit over HTTP/2 with the flow-control windows of Chromium. It runs on the host of the visitors.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type ClientHttp2Session, connect } from 'node:http2'
import { finished } from 'node:stream/promises'
import { connect as connectTls } from 'node:tls'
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
