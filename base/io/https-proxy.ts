// Opens TCP connections through the proxy in `HTTPS_PROXY`, except to the hosts in `NO_PROXY`.
//
// Edges are called by address, and pinned TLS needs a bare socket. Node.js, undici and `proxy-from-env` know no
// networks in `NO_PROXY`, and agents such as `https-proxy-agent` open a tunnel only for an HTTP request.

import { once } from 'node:events'
import * as https from 'node:https'
import { connect, isIP, type Socket } from 'node:net'
import { unescape as percentDecode } from 'node:querystring'
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from 'node:tls'
import { boundedCache } from '../cache-bound.ts'
import { isInNetworks, parseIpNetwork } from '../ip-address.ts'
import { listenAddressText } from './listen.ts'
import { http } from './node-http.ts'
import { isOwnEdge } from './own-edge.ts'

const loopback = ['localhost', '127.0.0.0/8', '::1']
let isIgnored = false
/** Host names by address, where the proxy has passed only the name. */
const passedNames = boundedCache<string, string>(10_000)

/** For an edge, its child processes, its set-up and its checks: other edges must see the server's own address. */
export function ignoreProxy(): void {
  isIgnored = true
}

/** Returns the proxy as the environment spells it. Lower case wins, as in curl. */
export function proxyFor(host: string, port: number, env = process.env): string | undefined {
  const proxy = (env['https_proxy'] || env['HTTPS_PROXY'])?.trim()
  if (isIgnored || !proxy || isOwnEdge(host, port)) return undefined
  const exceptions = (env['no_proxy'] || env['NO_PROXY'] || '').toLowerCase().split(/[\s,]+/)
  return [...loopback, ...exceptions].some(entry => covers(entry, host.toLowerCase(), port))
    ? undefined
    : proxy
}

function covers(entry: string, host: string, port: number): boolean {
  const [, name = entry, onlyPort = port] =
    /^\[(.*)\](?::(\d+))?$/.exec(entry) ?? /^([^:]*):(\d+)$/.exec(entry) ?? []
  if (name === '' || Number(onlyPort) !== port) return false
  if (name === '*') return true
  if (!isIP(host)) return `.${host}`.endsWith(name.replace(/^(\*?\.)?/, '.'))
  const network = parseIpNetwork(name)
  return network !== undefined && isInNetworks(host, [network])
}

/** Returns the host and port of a proxy, without its password. */
export function proxyName(proxy: string): string {
  return urlOf(proxy)?.host ?? 'in HTTPS_PROXY'
}

function urlOf(proxy: string): URL | null {
  return URL.parse(proxy.includes('://') ? proxy : `http://${proxy}`)
}

export function passedName(address: string): string | undefined {
  return passedNames.get(address)
}

/** Makes later tunnels to `address` ask the proxy for `name`. Undefined undoes that. */
export function setPassedName(address: string, name: string | undefined): void {
  passedNames.set(address, name)
}

/** `signal` aborts only the attempt. Errors never contain the proxy's password. */
export function openTcp(host: string, port: number, signal: AbortSignal): Promise<Socket> {
  const proxy = proxyFor(host, port)
  if (proxy === undefined) return whenReady(connect({ host, port, noDelay: true }), 'connect', signal)
  return openTunnel(proxy, passedName(host) ?? host, port, signal)
}

export async function openTunnel(
  proxy: string,
  host: string,
  port: number,
  signal: AbortSignal,
): Promise<Socket> {
  const url = urlOf(proxy)
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new Error('HTTPS_PROXY is not an http or https URL')
  const path = listenAddressText({ address: host, port })
  const login = Buffer.from(percentDecode(`${url.username}:${url.password}`)).toString('base64')
  const headers = { host: path, ...(url.username !== '' && { 'proxy-authorization': `Basic ${login}` }) }
  // Node.js would check the proxy's certificate against `Host`.
  const servername = /^\[|^[\d.]+$/.test(url.hostname) ? '' : url.hostname
  const send = url.protocol === 'https:' ? https.request : http.request
  const options = { method: 'CONNECT', path, headers, servername, agent: false }
  const request = send(url.origin, options).on('error', () => {})
  const [{ statusCode }, socket] = await once(request.end(), 'connect', { signal }).catch((error: Error) => {
    request.destroy()
    throw new Error(
      `the proxy ${url.host} did not connect to ${path}: ${signal.aborted ? 'timed out' : error.message}`,
    )
  })
  if (statusCode >= 200 && statusCode < 300) return socket.setNoDelay().on('error', () => {})
  socket.destroy()
  const verb = statusCode >= 500 ? 'failed to reach' : 'refused'
  // tinyproxy answers a wrong password with 401.
  const advice = [401, 407].includes(statusCode)
    ? 'put the right user and password into HTTPS_PROXY'
    : 'check HTTPS_PROXY, or list the host in NO_PROXY'
  throw new Error(`the proxy ${url.host} ${verb} ${path} with status ${statusCode}: ${advice}`)
}

/** Performs the client handshake. A failure closes `socket`. */
export function startTls(
  socket: Socket,
  options: ConnectionOptions,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const secure = connectTls({ ...options, socket }).once('close', () => socket.destroy())
  return whenReady(secure, 'secureConnect', signal)
}

async function whenReady<S extends Socket>(socket: S, event: string, signal: AbortSignal): Promise<S> {
  socket.on('error', () => {})
  try {
    await once(socket, event, { signal })
    return socket
  } catch (error) {
    socket.destroy()
    throw signal.aborted
      ? new Error(event === 'connect' ? 'no answer' : 'the handshake did not complete')
      : error
  }
}
