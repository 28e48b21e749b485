// HTTP/3 by a front on the UDP port of HTTPS: Caddy, which the edge configures, starts and restarts.
//
//   visitor ─ QUIC ─► Caddy ─ HTTP/2 on loopback ─► a listener of the edge that trusts its X-Forwarded-For
//                       └ asks the edge for the certificate of each handshake, so no key is written to a disk
//
// Node.js has no QUIC. docs/operating/web-servers.md describes the front for operators.

import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { backoffDelayMs } from '../../base/backoff.ts'
import { utf8 } from '../../base/bytes.ts'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { type ListenAddress, listenAddressText } from '../../base/io/listen.ts'
import { isMissingIpv6 } from '../../base/io/missing-address.ts'
import { parseIpNetwork } from '../../base/ip-address.ts'
import { discardedCookieBytesMax, headBytesMax } from '../../base/limits/head-sizes.ts'
import { createMeter } from '../../base/meter.ts'
import type { HttpLimits } from '../../edge/io/http-limits.ts'
import { type HttpServer, serveHttp } from '../../edge/io/server.ts'
import { bytesResponse, emptyResponse, type Handler } from '../../edge/semantics/message.ts'
import type { Certificates } from '../../edge/tls/certificate-source.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import { pemForCaddy } from './caddy-certificates.ts'
import { faultOfCaddy } from './caddy-version.ts'

export interface FrontOptions {
  readonly program: string
  /** Addresses of the HTTPS listeners. The array grows when a missing address appears. */
  readonly addresses: readonly ListenAddress[]
  readonly certificates: Certificates
  /** Opens a listener of the edge, with these changes to its limits. */
  readonly serve: (at: ListenAddress, limits: Partial<HttpLimits>) => Promise<HttpServer>
  readonly onChange: (isRunning: boolean) => void
}

type Context = Pick<EdgeContext, 'log' | 'stack'>

const loopback = { address: '127.0.0.1', port: 0 }
const newAddressMs = 5000
/** The pause doubles while the front keeps failing. */
const restartMs = { first: 1000, most: 300_000 }
/** The shell ends the front when descriptor 3 closes, so that it does not outlive an edge that was killed. */
const supervised = '(read -r _ <&3; kill -KILL $$) >/dev/null 2>&1 & exec "$0" run --config - 3<&-'

/** A front that fails is logged and started again. The edge serves over TCP meanwhile. */
export async function openHttp3Front(context: Context, options: FrontOptions): Promise<void> {
  const { log, stack } = context
  const trustedProxies = [parseIpNetwork(loopback.address)!]
  const upstream = await options.serve(loopback, { trustedProxies, usesProxyProtocol: false, http3Port: 0 })
  const secret = randomBytes(32).toString('hex')
  const ingress = certificateHandler(secret, options.certificates)
  const keys = await serveHttp({ ...loopback, ingress, log, meter: createMeter() })
  stack.defer(() => keys.close(0))
  const folder = stack.use(await mkdtempDisposable(join(tmpdir(), 'inxt-http3-'))).path
  const config: Launch['config'] = addresses =>
    JSON.stringify(caddyConfig(addresses, upstream.port, `http://127.0.0.1:${keys.port}/${secret}`))
  const front = stack.use(new Front(context, options, { config, folder, secret }))
  const onError = (err: unknown): void => log.error({ err }, 'checking the addresses for HTTP/3 failed')
  stack.defer(startInterval(newAddressMs, () => front.restartForNewAddress(), onError))
}

/** Only the front knows `secret`. The format is that of Caddy's module `tls.get_certificate.http`. */
function certificateHandler(secret: string, certificates: Certificates): Handler {
  return async ({ target }) => {
    const [path, query] = target.split('?')
    if (path !== `/${secret}`) return emptyResponse(404, [])
    const found = await pemForCaddy(certificates, query)
    if (found === undefined) return emptyResponse(204, [])
    const pem = utf8(found)
    return bytesResponse(200, [['Content-Length', `${pem.length}`]], pem)
  }
}

function caddyConfig(
  addresses: readonly ListenAddress[],
  upstreamPort: number,
  certificateUrl: string,
): object {
  const proxy = {
    handler: 'reverse_proxy',
    upstreams: [{ dial: `${loopback.address}:${upstreamPort}` }],
    transport: { protocol: 'http', versions: ['h2c'], compression: false },
    headers: { request: { delete: ['Via'] } },
  }
  const server = {
    listen: addresses.map(listenAddressText),
    protocols: ['h3'],
    // Anybody could replay a request that arrives before the handshake has ended.
    allow_0rtt: false,
    // The edge decides what is too large, and needs the whole head for that.
    max_header_bytes: headBytesMax + discardedCookieBytesMax,
    automatic_https: { disable: true },
    tls_connection_policies: [{}],
    routes: [{ handle: [proxy] }],
  }
  return {
    admin: { disabled: true, config: { persist: false } },
    logging: { logs: { default: { encoder: { format: 'json' }, exclude: ['http.handlers', 'http.log'] } } },
    apps: {
      http: { servers: { front: server } },
      tls: { automation: { policies: [{ get_certificate: [{ via: 'http', url: certificateUrl }] }] } },
    },
  }
}

interface Launch {
  readonly config: (addresses: readonly ListenAddress[]) => string
  readonly folder: string
  readonly secret: string
}

class Front implements AsyncDisposable {
  readonly #context: Context
  readonly #options: FrontOptions
  readonly #launch: Launch
  #child: ChildProcess | undefined
  #ended: Promise<void> = Promise.resolve()
  #failures = 0
  #cancel = (): void => {}
  #isStopping = false
  #bound: readonly ListenAddress[] = []

  constructor(context: Context, options: FrontOptions, launch: Launch) {
    this.#context = context
    this.#options = options
    this.#launch = launch
    void this.#start()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopping = true
    this.#cancel()
    this.#child?.kill('SIGKILL')
    await this.#ended
  }

  async restartForNewAddress(): Promise<void> {
    if ((await this.#presentAddresses()).every(at => this.#bound.includes(at))) return
    if (this.#child?.kill('SIGKILL')) this.#context.log.info('restarting the HTTP/3 proxy for a new address')
  }

  async #presentAddresses(): Promise<ListenAddress[]> {
    const present = []
    for (const at of this.#options.addresses) if (!(await isMissingIpv6(at.address))) present.push(at)
    return present
  }

  /** The version is checked each time, because the program may have been installed or replaced. */
  async #start(): Promise<void> {
    const fault = await faultOfCaddy(this.#options.program)
    if (this.#isStopping) return
    if (fault === undefined) this.#spawn()
    else this.#retry(fault, 'HTTP/3 is off, because its proxy cannot be used')
  }

  #retry(what: string, message: string): void {
    const retryMs = backoffDelayMs(restartMs.first, this.#failures++, restartMs.most)
    this.#context.log.error({ program: this.#options.program, what, retryMs }, message)
    this.#cancel = realClock.after(retryMs, () => void this.#start())
  }

  #spawn(): void {
    const { log } = this.#context
    const { program, onChange } = this.#options
    const { config, folder, secret } = this.#launch
    const env = { PATH: process.env['PATH'], HOME: folder, XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder }
    const child = spawn('/bin/sh', ['-c', supervised, program], {
      env,
      stdio: ['pipe', 'ignore', 'pipe', 'pipe'],
    })
    const startedAt = realClock.now()
    let lastLine = ''
    this.#child = child
    child.stdin!.on('error', () => {})
    void this.#presentAddresses().then(addresses => {
      this.#bound = addresses
      child.stdin!.end(config(addresses))
    })
    createInterface(child.stderr!).on('line', line => {
      lastLine = line.replaceAll(secret, '').slice(0, 500)
      if (!line.includes('"serving initial configuration"')) return
      log.info('HTTP/3 is served')
      onChange(true)
    })
    child.once('exit', () => child.stdio[3]!.destroy())
    child.once('error', error => (lastLine = error.message))
    this.#ended = new Promise<void>(resolve => child.once('close', () => resolve())).then(() => {
      if (this.#isStopping) return
      onChange(false)
      if (realClock.now() - startedAt > restartMs.most) this.#failures = 0
      this.#retry(lastLine, 'HTTP/3 is off, because its proxy has exited')
    })
  }
}
