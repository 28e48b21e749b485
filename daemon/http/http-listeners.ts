// The HTTP and HTTPS listeners of an edge or a single server, with the limits that the settings give them.

import { Fault } from '../../base/fault.ts'
import type { ListenAddress } from '../../base/io/listen.ts'
import { memoryLimits } from '../../base/io/measure-machine.ts'
import { openFilesMax } from '../../base/io/open-files-limit.ts'
import { type IpNetwork, parseIpNetwork } from '../../base/ip-address.ts'
import type { Settings } from '../../config/all-settings.ts'
import { defaultLimits, type HttpLimits } from '../../edge/io/http-limits.ts'
import type { HttpServer } from '../../edge/io/server.ts'
import type { SecureOptions } from '../../edge/io/tls/accept-tls.ts'
import type { Serve } from '../../edge/io/workers/http-workers.ts'
import type { EdgeContext } from '../../services/edge-context.ts'

type Context = Pick<EdgeContext, 'settings' | 'log' | 'stack'>

export class HttpListeners {
  readonly #context: Context
  readonly #serve: Serve
  /** Servers, each with its overrides of the configured limits. */
  readonly #servers = new Map<HttpServer, Partial<HttpLimits>>()
  readonly #secure: (ListenAddress & { readonly server: HttpServer; readonly secure: SecureOptions })[] = []

  constructor(context: Context, serve: Serve) {
    this.#context = context
    this.#serve = serve
    context.stack.defer(async () => {
      await Promise.all(
        [...this.#servers.keys()].map(server => server.close(context.settings['http.drainMs'])),
      )
    })
  }

  /** Faults: net/port-taken, config/invalid. */
  async open(at: ListenAddress, secure?: SecureOptions, own: Partial<HttpLimits> = {}): Promise<HttpServer> {
    const limits = { ...limitsOf(this.#context.settings), ...own }
    const server = await this.#serve({ ...at, limits, ...(secure && { secure }) })
    this.#servers.set(server, own)
    if (secure !== undefined) this.#secure.push({ address: at.address, port: server.port, server, secure })
    return server
  }

  applySettings(): void {
    for (const [server, own] of this.#servers)
      server.setLimits({ ...limitsOf(this.#context.settings), ...own })
  }

  /** Starts the front for HTTP/3 beside the HTTPS listeners, if the settings name one. Fault config/invalid. */
  async openHttp3(onChange: (isRunning: boolean) => void = () => {}): Promise<void> {
    const program = this.#context.settings['http.http3Front']
    if (program === '') return
    if (this.#secure.length === 0)
      throw new Fault('config/invalid', 'http.http3Front is set, and HTTPS is off')
    const { openHttp3Front } = await import('./http3-front.ts')
    await openHttp3Front(this.#context, {
      program,
      addresses: this.#secure,
      certificates: this.#secure[0]!.secure.certificates,
      serve: (at, own) => this.open(at, undefined, own),
      onChange: isRunning => {
        const publicPort = this.#context.settings['http.publicTlsPort']
        for (const { server, port } of this.#secure)
          server.setLimits({ http3Port: isRunning ? publicPort || port : 0 })
        onChange(isRunning)
      },
    })
  }
}

/** Fault config/invalid. */
export function trustedProxiesOf(settings: Settings): IpNetwork[] {
  const texts = settings['http.trustedProxies'].split(',').filter(text => text !== '')
  if (texts.length === 0 && settings['http.proxyProtocol'] === 'on')
    throw new Fault(
      'config/invalid',
      'http.proxyProtocol is on, and http.trustedProxies lists no load balancer',
    )
  return texts.map(text => {
    const network = parseIpNetwork(text)
    if (network !== undefined) return network
    throw new Fault('config/invalid', `http.trustedProxies: ${text} is neither an address nor a network`)
  })
}

/** Allowance for an idle connection with TLS. Such connections may fill an eighth of the memory. */
const connectionBytes = 64 * 1024

/** The limits that depend on a setting or on the machine. */
export function limitsOf(settings: Settings): Partial<HttpLimits> {
  const requests = settings['http.requestsPerClientPerS']
  const handshakes = settings['http.handshakesPerClientPerS']
  return {
    // Origins, blocks and peers need descriptors too.
    connectionsMax: Math.min(
      settings['http.connectionsMax'],
      Math.max(4000, Math.floor(openFilesMax() / 1.5)),
    ),
    connectionsCrowded: Math.floor(
      Math.min(memoryLimits().memoryBytes / 8 / connectionBytes, openFilesMax() / 2),
    ),
    connectionsPerClientMax: settings['http.connectionsPerClientMax'],
    requestsPerClientPerS: requests,
    requestsPerClientBurst: requests * 5,
    handshakesPerClientPerS: handshakes,
    handshakesPerClientBurst: handshakes * 5,
    answersMax: settings['http.activeResponsesMax'],
    headBytesMax: settings['http.headBytesMax'],
    headTimeoutMs: settings['http.headTimeoutMs'],
    idleTimeoutMs: settings['http.idleTimeoutMs'],
    keepAliveMs: settings['http.keepAliveMs'],
    // This limit must not end a request before the origin's limits do.
    answerTimeoutMs: Math.max(
      defaultLimits.answerTimeoutMs,
      settings['origin.connectMs'] + settings['origin.headMs'] + 5000,
    ),
    trustedProxies: trustedProxiesOf(settings),
    usesProxyProtocol: settings['http.proxyProtocol'] === 'on',
    rateMinBytesPerS: settings['http.rateMinBytesPerS'],
  }
}
