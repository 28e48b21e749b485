// Opens TLS to an edge that is known by its registered key (docs/design/private-networks.md).
//
// Both ports of an edge accept pinned TLS. Behind a web server or a corporate proxy, it runs inside an HTTP upgrade.

import type { KeyObject } from 'node:crypto'
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { transportApi } from '../../api/transport.ts'
import { boundedCache } from '../../cache-bound.ts'
import { Fault } from '../../fault.ts'
import { UpgradeRefused, upgrade } from '../http-upgrade.ts'
import {
  openTcp,
  openTunnel,
  passedName,
  proxyFor,
  proxyName,
  setPassedName,
  startTls,
} from '../https-proxy.ts'
import { listenAddressText } from '../listen.ts'
import { reachedAt } from '../own-edge.ts'
import { noteProxyFailure } from '../proxy-failure.ts'
import { hostsOfEdge } from './edge-hosts.ts'
import {
  isPinned,
  pinnedOptions,
  pinnedProtocol,
  pinnedProtocols,
  processKey,
  remoteKeyOf,
} from './key-certificate.ts'

export interface EdgeAddress {
  readonly address: string
  readonly httpPort: number
  /** Absent in tokens and invitations, and 0 without HTTPS. */
  readonly httpsPort?: number | undefined
  /** The registered key, as 0x and 64 digits. */
  readonly peerKey?: string | undefined
  /** The caller's Ed25519 key. The default is `processKey()`. */
  readonly ownKey?: KeyObject | undefined
  /** Lets the edge choose HTTP/2, which `alpnProtocol` of the connection then shows. */
  readonly offersHttp2?: boolean
  /** Calls the public address even on the edge's own server, where a proxy or another machine may answer. */
  readonly isFromOutside?: boolean
}

type Attempt = (signal: AbortSignal) => Promise<TLSSocket>

/** The head start of each attempt, as in RFC 8305. A port that has worked before gets a longer one. */
const headStartMs = { unknown: 300, known: 3000 }
const workingPorts = boundedCache<string, number>(10_000)

export function edgeOrigin({ address, httpPort }: EdgeAddress): string {
  return `http://${listenAddressText({ address, port: httpPort })}`
}

/** Returns the address to which this process connects. It differs only on the server of the edge. */
export function reachedAddress(
  edge: EdgeAddress,
  port = edge.httpPort,
): Pick<EdgeAddress, 'address' | 'httpPort'> {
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

/** Many proxies refuse every address, so their answer for a name says more. */
class FailureByName extends Error {}

/** Returns the key that answered in place of the expected one, if that made a call fail. */
export function otherKeyIn({ cause }: Error): string | undefined {
  return cause instanceof DialError ? cause.errors.find(error => error instanceof WrongKey)?.key : undefined
}

/** Carries the message and code of the most informative attempt. */
class DialError extends AggregateError {
  readonly code: string | undefined

  constructor(errors: readonly NodeJS.ErrnoException[]) {
    const telling: NodeJS.ErrnoException =
      errors.find(error => error instanceof WrongKey) ??
      errors.find(error => error instanceof FailureByName) ??
      errors.find(({ code }) => code !== 'ECONNREFUSED') ??
      errors[0]!
    super(errors, telling.message)
    this.code = telling.code
  }
}

/** Takes any key if the edge names none. Throws a DialError. */
export function dialEdge(edge: EdgeAddress, signal: AbortSignal): Promise<TLSSocket> {
  const { httpPort, httpsPort } = edge
  const known = workingPorts.get(edgeOrigin(edge))
  // A port that has been closed since then loses its head start.
  workingPorts.delete(edgeOrigin(edge))
  const ports = new Set([known, httpsPort, httpPort === 80 && httpsPort === undefined && 443, httpPort, 443])
  const hosts = hostsOfEdge(edge.peerKey)
  const tlsPort = httpsPort || 443
  const hasProxy = proxyFor(edge.address, tlsPort) !== undefined
  const byName = (stop: AbortSignal) => dialByName(edge, tlsPort, hosts, stop)
  const byPort = (port: number, stop: AbortSignal) =>
    dialPort(edge, port, stop).catch(error => {
      // A firewall may inspect TLS without being named in HTTPS_PROXY.
      if (!hasProxy && port === tlsPort && hosts.length > 0 && isIntercepted(error)) return byName(stop)
      throw error
    })
  const attempts = [...ports].flatMap(port => (port ? (stop: AbortSignal) => byPort(port, stop) : []))
  if (hasProxy && hosts.length > 0) attempts.splice(passedName(edge.address) ? 0 : 1, 0, byName)
  return race(attempts, headStartMs[known ? 'known' : 'unknown'], signal).catch((error: DialError) => {
    if (!hasProxy) throw error
    setPassedName(edge.address, undefined)
    noteProxyFailure(error.message)
    throw error
  })
}

/** Status with which an edge answers if the Upgrade was dropped on the way. A name does not change that. */
const upgradeRequired = 426

function isIntercepted({ cause }: Error): boolean {
  return cause instanceof UpgradeRefused && cause.status !== upgradeRequired
}

/** Returns the key that answers at an address, for which nobody has vouched yet. Fault net/unreachable. */
export async function keyAt(server: EdgeAddress, signal = AbortSignal.timeout(5000)): Promise<string> {
  const socket = await dialEdge({ ...server, peerKey: undefined }, signal).catch((cause: Error) => {
    throw new Fault('net/unreachable', `${server.address}: ${cause.message}`, { cause })
  })
  const key = remoteKeyOf(socket)
  socket.destroy()
  if (key === undefined) throw new Fault('net/unreachable', `no edge answers at ${server.address}`)
  return key
}

/** Tries the hosts of the edge in turn, and reports the failure of the most likely one. */
async function dialByName(edge: EdgeAddress, port: number, hosts: readonly string[], signal: AbortSignal) {
  let failure: Error | undefined
  for (const host of hosts) {
    try {
      return await dialPort(edge, port, signal, host)
    } catch (error) {
      if (error instanceof WrongKey) throw error
      failure ??= error as Error
    }
  }
  throw new FailureByName(failure!.message, { cause: failure })
}

/** With `host`, a proxy sees that name in CONNECT, in the outer handshake and in the upgrade. */
async function dialPort(
  edge: EdgeAddress,
  port: number,
  signal: AbortSignal,
  host?: string,
): Promise<TLSSocket> {
  const { address, peerKey, ownKey = processKey() } = edge
  const options = pinnedOptions(ownKey)
  const offered = edge.offersHttp2 ? pinnedProtocols : [pinnedProtocol]
  // A front on the HTTP port may read the ClientHello as the head of a request, and would wait for its end.
  const ALPNProtocols = port === edge.httpPort ? [...offered, '\r\n\r\n\n\n'] : offered
  const reached = reachedAddress(edge, port)
  const proxy = proxyFor(reached.address, reached.httpPort)
  const open = (): Promise<Socket> =>
    host !== undefined && proxy !== undefined
      ? openTunnel(proxy, host, port, signal)
      : openTcp(reached.address, reached.httpPort, signal)
  const named = host === undefined ? {} : { servername: host }
  let socket = await startTls(await open(), { ...options, ...named, ALPNProtocols }, signal).catch(
    () => undefined,
  )
  if (socket === undefined || !isPinned(socket)) {
    socket?.destroy()
    if (signal.aborted) throw new Error('the handshake timed out')
    const tcp = await open()
    const server = { address: host ?? address, httpPort: port }
    try {
      // The outer layer protects nothing, so any certificate will do.
      const outer =
        port === edge.httpPort ? tcp : await startTls(tcp, { ...named, rejectUnauthorized: false }, signal)
      const url = edgeOrigin(server) + transportApi.pinned.path
      socket = await startTls(await upgrade(outer, url, { upgrade: pinnedProtocol }, signal), options, signal)
    } catch (cause) {
      throw new Error(unprovenText(server, proxyFor(reached.address, reached.httpPort), cause as Error), {
        cause,
      })
    }
  }
  const shown = remoteKeyOf(socket)
  if (peerKey !== undefined && shown !== peerKey) {
    socket.destroy()
    throw new WrongKey(shown)
  }
  workingPorts.set(edgeOrigin(edge), port)
  if (host !== undefined) setPassedName(address, host)
  return socket
}

function unprovenText(
  { address, httpPort: port }: EdgeAddress,
  proxy: string | undefined,
  cause: Error,
): string {
  const status = cause instanceof UpgradeRefused ? cause.status : undefined
  if (proxy === undefined && status === upgradeRequired)
    return `the proxy at port ${port} must pass on the Upgrade of ${transportApi.pinned.path}, as for a WebSocket`
  if (proxy === undefined)
    return `the server at port ${port} did not prove the key of the edge${status ? ` (status ${status})` : ''}`
  const way = `the proxy ${proxyName(proxy)}`
  const target = listenAddressText({ address, port })
  if (status === undefined)
    return `the handshake with ${target} through ${way} failed: ${cause.message.trim()}`
  return (
    `${way} answered for ${target} with status ${status}: if it inspects TLS, it must trust the certificate of ` +
    `that host, and allow "Upgrade: ${pinnedProtocol}"`
  )
}

function race(attempts: readonly Attempt[], pauseMs: number, signal: AbortSignal) {
  const { promise, resolve, reject } = Promise.withResolvers<TLSSocket>()
  const won = new AbortController()
  const stop = AbortSignal.any([signal, won.signal])
  const errors: Error[] = []
  let started = 0
  let failed = 0
  let timer: NodeJS.Timeout | undefined
  const startNext = async (): Promise<void> => {
    clearTimeout(timer)
    if (started === attempts.length || (started > 0 && stop.aborted)) return
    const index = started++
    timer = setTimeout(startNext, pauseMs)
    try {
      const result = await attempts[index]!(stop)
      if (won.signal.aborted) return void result.destroy()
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
