// One health check of a server at an address. Each has a new connection, because a server that hangs may still answer
// on an old one.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { within } from '../../../base/concurrency/within.ts'
import { type Check, isHttp } from '../../../base/health-checks/check-definition.ts'
import {
  checkUserAgent,
  judgeResponse,
  secureRedirectOf,
  timedOut,
} from '../../../base/health-checks/check-http.ts'
import { type CheckResult, failing, healthy } from '../../../base/health-checks/check-results.ts'
import { keepAliveClock } from '../../../base/io/clock.ts'
import { http } from '../../../base/io/node-http.ts'
import { expectTickets } from '../../../base/io/session-tickets.ts'
import { headBytesMax } from '../../../base/limits/head-sizes.ts'

export interface ProbedServer {
  readonly address: string
  /** Used unless the check has one. */
  readonly port: number
  /** Unix socket that replaces address and port, unless the check has a port. */
  readonly socketPath?: string | undefined
  /** Host and server name, unless the check has one. The default is the address. */
  readonly host?: string | undefined
  /** Whether a refused host is replaced by the address, for a health path that only the default host has. */
  readonly mayAskAddress?: boolean
}

export type ProbeServer = (server: ProbedServer, check: Check) => Promise<CheckResult>

const timeoutsS = { tcp: 1, udp: 1, http: 2, https: 4 }

/** Never rejects. */
export const probeServer: ProbeServer = async (server, check) => {
  const { address, mayAskAddress } = server
  const port = check.port ?? server.port
  const path = check.port === undefined ? server.socketPath : undefined
  if (check.protocol === 'udp') return probeUdp(address, port, check.timeoutS ?? timeoutsS.udp)
  if (!isHttp(check)) return withSocket({ address, port, path, host: address }, check, async () => healthy)
  const host = check.host ?? server.host ?? address
  const result = await probeHttp({ address, port, path, host }, check)
  if (!result.mayBeOtherHost || !mayAskAddress || host === address) return result
  const second = await probeHttp({ address, port, host: address }, check)
  const reason = `it passes only with its address as Host: ${result.reason}`
  return second.state === 'healthy' ? { ...second, reason } : result
}

type Server = Readonly<{ address: string; port: number; host: string; path?: string | undefined }>

async function probeHttp(server: Server, check: Check): Promise<CheckResult> {
  const { protocol, path = '/' } = check
  const name = server.host.includes(':') ? `[${server.host}]` : server.host
  const host = server.port === (protocol === 'https' ? 443 : 80) ? name : `${name}:${server.port}`
  let redirect: URL | undefined
  const result = await withSocket(server, check, async socket => {
    const headers = { host, 'user-agent': checkUserAgent, accept: '*/*', connection: 'close' }
    const request = http
      .request({ createConnection: () => expectTickets(socket), path, headers, maxHeaderSize: headBytesMax })
      .on('error', () => {})
    const body = await new Promise<IncomingMessage>((resolve, reject) => {
      request.once('response', resolve).once('error', reject)
      request.once('close', () => reject(new Error('it closed the connection without a response'))).end()
    })
    const response = { status: body.statusCode!, location: body.headers.location, body }
    const url = protocol === 'http' ? secureRedirectOf(response, check) : undefined
    // Another path comes from the application, and the owner has not named it.
    const isMove = url?.hostname === name && url.pathname + url.search === path
    if (!isMove) return judgeResponse(response, check, `${protocol}://${host}${path}`)
    redirect = url
    return healthy
  })
  if (protocol === 'https') return { ...result, usedTls: true }
  if (server.port === 443 && result.state === 'failing')
    return { ...result, reason: `${result.reason}. For HTTPS, begin the check with https` }
  // A socket has no second port for HTTPS.
  if (redirect === undefined || server.path !== undefined) return result
  const secure = { ...check, protocol: 'https' } as const
  const second = await probeHttp({ ...server, port: Number(redirect.port || 443) }, secure)
  return second.state === 'healthy'
    ? second
    : { ...second, reason: `after a redirect to HTTPS, ${second.reason}` }
}

/** The timeout covers the connection and `use`. */
async function withSocket(
  { address, port, host, path }: Server,
  check: Check,
  use: (socket: Socket) => Promise<CheckResult>,
): Promise<CheckResult> {
  const { protocol, verify, timeoutS = timeoutsS[protocol] } = check
  const to = path === undefined ? { host: address, port } : { path }
  // The edge cannot know which authorities the visitors of a server trust.
  const secure =
    protocol === 'https'
      ? connectTls({ ...to, rejectUnauthorized: verify === 'yes', ...(!isIP(host) && { servername: host }) })
      : undefined
  const socket = (secure ?? connect(to)).on('error', () => {})
  const run = async (): Promise<CheckResult> => {
    await once(socket, secure ? 'secureConnect' : 'connect')
    const end = secure && verify === undefined ? Date.parse(secure.getPeerCertificate().valid_to) : Number.NaN
    if (end < Date.now())
      return failing(`its certificate expired on ${new Date(end).toISOString().slice(0, 10)}`)
    return use(socket)
  }
  try {
    const result = run().catch(error => resultOfError(error, port))
    return (await within(keepAliveClock, 1000 * timeoutS, result)) ?? timedOut(timeoutS)
  } finally {
    socket.destroy()
  }
}

function resultOfError({ code = '', message }: NodeJS.ErrnoException, port: number): CheckResult {
  if (/^(EMFILE|ENFILE|ENOBUFS|ENOMEM|EADDRNOTAVAIL)$/.test(code))
    return { state: 'not-checked', reason: `the edge cannot open a connection (${code})` }
  if (code === 'ECONNREFUSED') return failing(`port ${port} is closed`)
  if (/^E(HOST|NET)UNREACH$/.test(code)) return failing('its address cannot be reached')
  if (code === 'ECONNRESET' || code === 'EPIPE')
    return { ...failing('it closed the connection without a complete response'), mayBeOtherHost: true }
  if (code.startsWith('HPE_')) return failing(`port ${port} does not answer in plain HTTP/1.1`)
  if (code.startsWith('ERR_SSL_') || code === 'EPROTO') return failing(`TLS failed at port ${port} (${code})`)
  return failing(message.replace(/; if the root CA .*/, ''))
}

/** UDP has no connection: the server counts as failing only if its machine reports a closed port. */
function probeUdp(address: string, port: number, timeoutS: number): Promise<CheckResult> {
  const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4')
  const { promise, resolve } = Promise.withResolvers<CheckResult>()
  const timer = setTimeout(() => resolve(healthy), 1000 * timeoutS)
  socket.on('error', error => resolve(resultOfError(error, port))).once('message', () => resolve(healthy))
  socket.once('connect', () => socket.send(new Uint8Array(0))).connect(port, address)
  return promise.finally(() => {
    clearTimeout(timer)
    socket.close()
  })
}
