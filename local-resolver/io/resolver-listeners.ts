// The listeners of the local resolver. They follow its settings, and the addresses of this machine for a wildcard.

import { Fault, isFault } from '../../base/fault.ts'
import { type ListenAddress, type Listener, listenAddressText } from '../../base/io/listen.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import { readForSetting } from '../../base/io/setting-file.ts'
import { expandWildcards } from '../../base/io/wildcard-listeners.ts'
import { createMeter } from '../../base/meter.ts'
import { serveDoh } from '../../daemon/dns/doh-server.ts'
import { serveUdpAndTcp } from '../../daemon/standalone/name-server.ts'
import { serveHttp } from '../../edge/io/server.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import type { ServeOptions } from '../../resolver/io/serve-options.ts'
import { serveTls } from '../../resolver/io/tls.ts'
import {
  checkChainFile,
  checkKeyFile,
  followCertificate,
  readCertificate,
} from '../../services/certificates/io/certificate-files.ts'
import type { ResolverSettings } from '../resolver-settings.ts'
import type { PageSecret } from './page-secret.ts'

export const defaultListen = '127.0.0.1:5300'
const standardPorts = { listen: 53, dot: 853, doh: 443, page: 5380 } as const
/** The usual hint speaks of edges. */
const missingHint = 'Use an address that `ip address` shows, or start the network that has this one.'
type Kind = keyof typeof standardPorts

interface Wanted extends ListenAddress {
  readonly kind: Kind
  /** `quiet`: the resolver works without it. `warn`: it does too, but the user should know. */
  readonly ifFailed: 'throw' | 'warn' | 'quiet'
}

interface Opened extends ListenAddress {
  readonly kind: Kind
  readonly text: string
  readonly stack: AsyncDisposableStack
}

type Serving = Pick<ServeOptions, 'respond' | 'repeated' | 'meter' | 'log'>

/**
 * What becomes of an address of the settings that cannot be opened:
 * - `proven`: the settings have worked before, so a missing address or a lost certificate is left out.
 * - `new`: a missing address is left out, unless it may be a typo for one that works.
 * - `doubtful`: it is an error, because there are other settings to start with.
 */
export type Trust = 'proven' | 'new' | 'doubtful'

export class ResolverListeners implements AsyncDisposable {
  /** Why addresses of the settings are left out. */
  problems: readonly string[] = []
  readonly #serving: Serving
  readonly #page: Handler
  readonly #secret: PageSecret
  readonly #opened = new Map<string, Opened>()
  readonly #failed = new Map<string, Fault>()

  constructor(serving: Serving, page: Handler, secret: PageSecret) {
    this.#serving = serving
    this.#page = page
    this.#secret = secret
  }

  /** Addresses in the form `127.0.0.1:5300`, `tls://…` or `https://…`. */
  get addresses(): string[] {
    return [...this.#opened.values()].filter(({ kind }) => kind !== 'page').map(({ text }) => text)
  }

  get page(): string | undefined {
    return [...this.#opened.values()].find(({ kind }) => kind === 'page')?.text
  }

  /** After a Fault (input/invalid, net/port-taken, config/*), the listeners are as before. */
  async update(settings: ResolverSettings, trust: Trust): Promise<void> {
    const { tlsCert, tlsKey } = settings
    const keyOf = (one: Wanted): string =>
      `${one.kind} ${listenAddressText(one)}${one.kind.startsWith('do') ? ` ${tlsCert} ${tlsKey}` : ''}`
    const wanted = new Map(wantedBy(settings).map(one => [keyOf(one), one]))
    const added = new Map<string, Opened>()
    const problems: string[] = []
    const isReplacing = [...this.#opened, ...this.#failed].some(
      ([key]) => key.startsWith('listen ') && !wanted.has(key),
    )
    let failure: Fault | undefined
    try {
      for (const [key, one] of wanted) {
        // A port that another program has is not taken from it while that program restarts.
        const isTaken = this.#failed.get(key)?.code === 'net/port-taken' && one.ifFailed !== 'throw'
        if (this.#opened.has(key) || isTaken) continue
        try {
          if (one.kind === 'dot' || one.kind === 'doh') await this.#checkCertificate(settings)
          await this.#closeOtherCertificate(key)
          added.set(key, await this.#open(one, settings))
          this.#failed.delete(key)
        } catch (error) {
          if (!isFault(error)) throw error
          const isMissing = (error.cause as NodeJS.ErrnoException | undefined)?.code === 'EADDRNOTAVAIL'
          const isLost = error.code.startsWith('config/') && one.kind !== 'listen'
          const isLeftOut =
            this.#failed.has(key) ||
            (trust === 'proven' ? isMissing || isLost : trust === 'new' && isMissing && !isReplacing)
          const fault = isMissing ? new Fault(error.code, error.message, { hint: missingHint }) : error
          if (one.ifFailed === 'throw' && !isLeftOut) throw fault
          if (one.ifFailed === 'throw') problems.push(error.message)
          if (one.kind === 'listen' && !(isMissing && trust === 'proven')) failure ??= fault
          const what =
            one.kind === 'page'
              ? 'there is no page: choose another address with --page'
              : 'an address is left out'
          if (one.ifFailed !== 'quiet' && !this.#failed.has(key))
            this.#serving.log.warn({ what: error.message }, what)
          this.#failed.set(key, error)
        }
      }
      const isServing = [...wanted].some(
        ([key, { kind }]) => kind === 'listen' && (added.has(key) || this.#opened.has(key)),
      )
      if (!isServing && failure !== undefined) throw failure
    } catch (error) {
      for (const { stack } of added.values()) await stack.disposeAsync()
      throw error
    }
    this.problems = problems
    for (const key of this.#opened.keys()) if (!wanted.has(key)) await this.#close(key)
    for (const key of this.#failed.keys()) if (!wanted.has(key)) this.#failed.delete(key)
    for (const [key, opened] of added) this.#opened.set(key, opened)
    const pages = [...this.#opened.values()].filter(({ kind }) => kind === 'page')
    await this.#secret.publish(settings.passwordHash === '' ? [] : pages)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#secret.publish([])
    for (const key of this.#opened.keys()) await this.#close(key)
  }

  async #close(key: string): Promise<void> {
    const { stack } = this.#opened.get(key)!
    this.#opened.delete(key)
    await stack.disposeAsync()
  }

  /** An empty file may be filled later, but never replaces a certificate in use. */
  async #checkCertificate({ tlsCert: chainFile, tlsKey: keyFile }: ResolverSettings): Promise<void> {
    const isInUse = [...this.#opened.values()].some(({ kind }) => kind === 'dot' || kind === 'doh')
    const checks = {
      tlsCert: () => checkChainFile(chainFile),
      tlsKey: () => checkKeyFile({ chainFile, keyFile }),
    }
    for (const [setting, check] of Object.entries(checks)) {
      const [empty] = await readForSetting(setting, check)
      if (empty === undefined) continue
      if (isInUse) throw new Fault('config/invalid', `${setting}: ${empty}`)
      this.#serving.log.warn({ what: `${setting}: ${empty}` }, 'encrypted DNS has no certificate yet')
    }
  }

  /** A listener with another certificate needs the same port. */
  async #closeOtherCertificate(key: string): Promise<void> {
    const place = key.split(' ', 2).join(' ')
    for (const other of this.#opened.keys()) if (other.startsWith(`${place} `)) await this.#close(other)
  }

  async #open({ kind, address, port: wantedPort }: Wanted, settings: ResolverSettings): Promise<Opened> {
    await using stack = new AsyncDisposableStack()
    const closeAtEnd = <T extends Listener>(listener: T): T => {
      stack.defer(() => listener.close())
      return listener
    }
    const { log } = this.#serving
    const serving = { ...this.#serving, address, port: wantedPort }
    const at = (port: number): string => listenAddressText({ address, port })
    let text: string
    let port = wantedPort
    if (kind === 'listen') text = at(await serveUdpAndTcp(serving, closeAtEnd))
    else if (kind === 'page') {
      const server = await serveHttp({
        address,
        port: wantedPort,
        ingress: this.#page,
        log,
        meter: createMeter(),
      })
      stack.defer(() => server.close(0))
      port = server.port
      text = `http://${at(port)}/`
    } else {
      const files = { chainFile: settings.tlsCert, keyFile: settings.tlsKey }
      const certificate = await readCertificate(files)
      const listener = closeAtEnd(await (kind === 'dot' ? serveTls : serveDoh)({ ...serving, certificate }))
      stack.use(await followCertificate(() => files, [listener], log))
      text = kind === 'dot' ? `tls://${at(listener.port)}` : `https://${at(listener.port)}/dns-query`
    }
    return { kind, address, port, text, stack: stack.move() }
  }
}

function wantedBy({ listen, dot, doh, page, tlsCert, tlsKey }: ResolverSettings): Wanted[] {
  if (dot.length + doh.length > 0 && (tlsCert === '' || tlsKey === ''))
    throw new Fault('input/invalid', '--dot and --doh need --tls-cert and --tls-key')
  const expand = (kind: Kind, texts: readonly string[]): Wanted[] =>
    texts.flatMap(text => {
      const { address: given, port } = parseListenAddress(`--${kind}`, text, standardPorts[kind], true)
      return expandWildcards([given], { withLinkLocal: kind === 'listen' }).map(address => {
        // Several resolvers may run on one machine, and another program may have the port at one of its addresses.
        return { kind, address, port, ifFailed: kind === 'page' || address !== given ? 'warn' : 'throw' }
      })
    })
  // Programs look for a DNS server at this address.
  const standard: Wanted = { kind: 'listen', address: '127.0.0.1', port: 53, ifFailed: 'quiet' }
  return [
    ...(listen.length > 0 ? expand('listen', listen) : [...expand('listen', [defaultListen]), standard]),
    ...expand('dot', dot),
    ...expand('doh', doh),
    ...expand('page', page === 'off' ? [] : [page]),
  ]
}
