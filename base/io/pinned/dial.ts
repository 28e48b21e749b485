// Opens TLS to an edge that is known by its registered key (docs/decisions/0074).
//
// Both ports of an edge take it. Where a front or a company's proxy answers instead, it runs inside an upgrade.

import type { KeyObject } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { LRUCache } from 'lru-cache'
import { transportApi } from '../../api/transport.ts'
import { entriesUpTo } from '../../cache-bound.ts'
import { upgrade } from '../http-upgrade.ts'
import { openTcp, startTls } from '../https-proxy.ts'
import { listenAddressText } from '../listen.ts'
import { reachedAt } from '../own-edge.ts'
import {
  isPinned,
  pinnedOptions,
  pinnedProtocol,
  pinnedProtocols,
  processKey,
  remoteKeyOf,
} from './key-certificate.ts'

export interface EdgePlace {
  readonly address: string
  readonly httpPort: number
  /** Absent in tokens and invitations, and 0 without HTTPS. */
  readonly httpsPort?: number | undefined
  readonly overlayPort?: number | undefined
  /** The registered key, as 0x and 64 digits. */
  readonly peerKey?: string | undefined
  /** The caller's Ed25519 key. The default is `processKey()`. */
  readonly ownKey?: KeyObject | undefined
  /** Lets the edge choose HTTP/2, which `alpnProtocol` of the connection then shows. */
  readonly offersHttp2?: boolean
  /** Calls the public address even on the edge's own server, where a proxy or another machine may answer. */
  readonly isFromOutside?: boolean
}

type Attempt<T> = (signal: AbortSignal) => Promise<T>

/** The head start of each attempt, as in RFC 8305. A port that has worked before gets a longer one. */
const headStartMs = { unknown: 300, known: 3000 }
const workingPorts = new LRUCache<string, number>(entriesUpTo(10_000))

export function edgeOrigin({ address, httpPort }: EdgePlace): string {
  return `http://${listenAddressText({ address, port: httpPort })}`
}

/** Returns the place to which this process connects. It differs only on the server of the edge. */
export function reachedPlace(edge: EdgePlace, port = edge.httpPort): Pick<EdgePlace, 'address' | 'httpPort'> {
  if (edge.isFromOutside) return { address: edge.address, httpPort: port }
  const reached = reachedAt(edge.address, port)
  return { address: reached.host, httpPort: reached.port }
}

class WrongKey extends Error {
  readonly key: string | undefined

  constructor(key: string | undefined) {
    super('the server does not have the expected key')
    this.key = key
  }
}

/** A failure of the last resort that says more than the failed handshake. */
export class UnprovenEdge extends Error {}

/** Returns the key that answered in place of the expected one, if that made a call fail. */
export function otherKeyIn({ cause }: Error): string | undefined {
  return cause instanceof DialError ? cause.errors.find(error => error instanceof WrongKey)?.key : undefined
}

/** Carries the message and code of the most informative attempt. */
export class DialError extends AggregateError {
  readonly code: string | undefined

  constructor(errors: readonly NodeJS.ErrnoException[]) {
    const telling: NodeJS.ErrnoException =
      errors.find(error => error instanceof WrongKey) ??
      errors.find(error => error instanceof UnprovenEdge) ??
      errors.find(({ code }) => code !== 'ECONNREFUSED') ??
      errors[0]!
    super(errors, telling.message)
    this.code = telling.code
  }
}

/** Takes any key if the edge names none. `lastResort` runs if the HTTP port shows no key. Throws a DialError. */
export function dialEdge(
  edge: EdgePlace,
  signal: AbortSignal,
  lastResort?: Attempt<undefined>,
): Promise<TLSSocket | undefined> {
  const { httpPort, httpsPort } = edge
  const known = workingPorts.get(edgeOrigin(edge))
  // A port that has been closed since then loses its head start.
  workingPorts.delete(edgeOrigin(edge))
  const ports = new Set([known, httpsPort, httpPort === 80 && httpsPort === undefined && 443, httpPort, 443])
  const attemptAt = (port: number) => (stop: AbortSignal) =>
    dialPort(edge, port, stop).catch(error => {
      const isFinal =
        port !== httpPort || error instanceof WrongKey || error.code === 'ECONNREFUSED' || stop.aborted
      if (isFinal || lastResort === undefined) throw error
      return lastResort(stop).catch(cause => Promise.reject(cause instanceof UnprovenEdge ? cause : error))
    })
  const attempts = [...ports].flatMap(port => (port ? attemptAt(port) : []))
  return race(attempts, headStartMs[known ? 'known' : 'unknown'], signal)
}

/** Returns the key that answers at a place, for which nobody has vouched yet. An edge of 0.4.0 shows none. */
export async function keyAt(
  place: EdgePlace,
  signal = AbortSignal.timeout(5000),
): Promise<string | undefined> {
  const socket = await dialEdge({ ...place, peerKey: undefined }, signal).catch(() => undefined)
  const key = socket && remoteKeyOf(socket)
  socket?.destroy()
  return key
}

async function dialPort(edge: EdgePlace, port: number, signal: AbortSignal): Promise<TLSSocket> {
  const { address, peerKey, ownKey = processKey() } = edge
  const options = pinnedOptions(ownKey)
  const offered = edge.offersHttp2 ? pinnedProtocols : [pinnedProtocol]
  // An edge of 0.4.0 reads the ClientHello as the head of a request, and would wait for its end.
  const ALPNProtocols = port === edge.httpPort ? [...offered, '\r\n\r\n\n\n'] : offered
  const reached = reachedPlace(edge, port)
  let socket = await startTls(
    await openTcp(reached.address, reached.httpPort, signal),
    { ...options, ALPNProtocols },
    signal,
  ).catch(() => undefined)
  if (socket === undefined || !isPinned(socket)) {
    socket?.destroy()
    if (signal.aborted) throw new Error('the handshake timed out')
    const tcp = await openTcp(reached.address, reached.httpPort, signal)
    try {
      // The outer layer protects nothing, so any certificate will do.
      const outer = port === edge.httpPort ? tcp : await startTls(tcp, { rejectUnauthorized: false }, signal)
      const url = edgeOrigin({ address, httpPort: port }) + transportApi.pinned.path
      socket = await startTls(await upgrade(outer, url, { upgrade: pinnedProtocol }, signal), options, signal)
    } catch (cause) {
      throw new Error(`the server at port ${port} did not prove the key of the edge`, { cause })
    }
  }
  const shown = remoteKeyOf(socket)
  if (peerKey !== undefined && shown !== peerKey) {
    socket.destroy()
    throw new WrongKey(shown)
  }
  workingPorts.set(edgeOrigin(edge), port)
  return socket
}

function race(attempts: readonly Attempt<TLSSocket | undefined>[], pauseMs: number, signal: AbortSignal) {
  const { promise, resolve, reject } = Promise.withResolvers<TLSSocket | undefined>()
  const won = new AbortController()
  const stop = AbortSignal.any([signal, won.signal])
  const errors: Error[] = []
  let [started, failed] = [0, 0]
  let timer: NodeJS.Timeout | undefined
  const startNext = async (): Promise<void> => {
    clearTimeout(timer)
    if (started === attempts.length || (started > 0 && stop.aborted)) return
    const index = started++
    timer = setTimeout(startNext, pauseMs)
    try {
      const result = await attempts[index]!(stop)
      if (won.signal.aborted) return void result?.destroy()
      won.abort()
      clearTimeout(timer)
      resolve(result)
    } catch (error) {
      errors[index] = error as Error
      void startNext()
      if (++failed === started) reject(new DialError(errors))
    }
  }
  void startNext()
  return promise
}
