// How visitors connect: HTTP/1.1 with a new connection for each request, as scripts do, or with a kept one, as browsers
// do; HTTP/2 with all requests on one connection for each host. HTTP/1.1 runs with and without TLS.

import * as http from 'node:http'
import * as http2 from 'node:http2'
import * as https from 'node:https'
import { connect } from 'node:tls'
import { beginRequest } from './visitor.ts'

export const manners = ['http', 'http kept', 'https', 'https kept', 'h2'] as const

export type Manner = (typeof manners)[number]

export function isPlain(manner: Manner): boolean {
  return manner === 'http' || manner === 'http kept'
}

export interface Question {
  readonly manner: Manner
  readonly address: string
  readonly port: number
  /** Without a port. */
  readonly host: string
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
}

/** The events of a request, in this order. Nothing follows `end` and `failed`. */
export interface ResponseEvents {
  connected(isReused: boolean): void
  head(status: number, headers: http.IncomingHttpHeaders): void
  part(bytes: Buffer): void
  end(): void
  failed(why: string): void
}

/** The connections of one visitor. */
export interface Connections {
  /** The returned function cancels the request. */
  sendRequest(question: Question, responseEvents: ResponseEvents): () => void
  close(): void
}

/** `localAddress` is the visitor's own address, `authority` the PEM of the edges' certificate authority. */
export function openConnections(localAddress: string, authority: string): Connections {
  const kept = { plain: new http.Agent({ keepAlive: true }), secure: new https.Agent({ keepAlive: true }) }
  const sessions = new Map<string, http2.ClientHttp2Session>()

  const sessionTo = ({
    address,
    port,
    host,
  }: Question): { session: http2.ClientHttp2Session; isNew: boolean } => {
    const key = `${address} ${host}`
    const known = sessions.get(key)
    if (known !== undefined && !known.closed && !known.destroyed) return { session: known, isNew: false }
    const secured = {
      host: address,
      port,
      localAddress,
      servername: host,
      ca: authority,
      ALPNProtocols: ['h2'],
    }
    const session = http2.connect(`https://${host}:${port}`, { createConnection: () => connect(secured) })
    sessions.set(key, session)
    // The streams report the error.
    session.on('error', () => {})
    session.on('close', () => {
      if (sessions.get(key) === session) sessions.delete(key)
    })
    return { session, isNew: true }
  }

  const requestOverHttp2 = (question: Question, handlers: ResponseEvents): (() => void) => {
    const { host, port, path, headers } = question
    const { session, isNew } = sessionTo(question)
    if (session.connecting) session.once('connect', () => handlers.connected(!isNew))
    else handlers.connected(true)
    const stream = session.request({ ':path': path, ':authority': `${host}:${port}`, ...headers })
    let isEnded = false
    // Node can emit the body and its end before the response headers.
    let delayed: (() => void)[] | undefined = []
    const whenReady = (what: () => void): void => {
      if (delayed === undefined) what()
      else delayed.push(what)
    }
    stream.on('response', heads => {
      handlers.head(Number(heads[':status']), heads)
      const all = delayed ?? []
      delayed = undefined
      for (const what of all) what()
    })
    stream.on('data', (bytes: Buffer) => whenReady(() => handlers.part(bytes)))
    stream.on('end', () =>
      whenReady(() => {
        isEnded = true
        // Node ends a stream that was reset with CANCEL as if it were complete.
        if (stream.rstCode) handlers.failed(`the stream was reset with code ${stream.rstCode}`)
        else handlers.end()
      }),
    )
    stream.on('error', error => handlers.failed(error.message))
    stream.on('close', () => isEnded || handlers.failed(`the stream ended with code ${stream.rstCode}`))
    return () => stream.close(http2.constants.NGHTTP2_CANCEL)
  }

  return {
    sendRequest(question, responseEvents) {
      return question.manner === 'h2'
        ? requestOverHttp2(question, responseEvents)
        : requestAlone(question, responseEvents, { localAddress, ca: authority, kept })
    },
    close() {
      kept.plain.destroy()
      kept.secure.destroy()
      for (const session of sessions.values()) session.destroy()
    },
  }
}

interface Client {
  readonly localAddress: string
  readonly ca: string
  readonly kept: { readonly plain: http.Agent; readonly secure: https.Agent }
}

function requestAlone(
  question: Question,
  responseEvents: ResponseEvents,
  { localAddress, ca, kept }: Client,
): () => void {
  const { manner, port, host } = question
  const scheme = isPlain(manner) ? 'http' : 'https'
  const agent = manner.endsWith('kept') && (isPlain(manner) ? kept.plain : kept.secure)
  const queried = beginRequest({ ...question, host: `${host}:${port}`, scheme, agent, localAddress, ca })
  queried.on('error', error => responseEvents.failed(error.message))
  queried.on('socket', socket => {
    if (queried.reusedSocket) responseEvents.connected(true)
    else socket.once('connect', () => responseEvents.connected(false))
  })
  queried.on('response', response => {
    responseEvents.head(response.statusCode!, response.headers)
    response.on('data', responseEvents.part)
    response.on('error', error => responseEvents.failed(error.message))
    response.on('end', responseEvents.end)
  })
  queried.end()
  return () => queried.destroy()
}
