// `inxt serve gateway`: a gateway for ENS and IPFS with its deny list, and a name server for certificate challenges.

import { Fault, isFault } from '../../base/fault.ts'
import { type ListenAddress, type Listener, listenAddressText } from '../../base/io/listen.ts'
import { onReloadSignal } from '../../base/io/shutdown-signal.ts'
import { DenyList } from '../../content/deny/deny-list.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { createZoneResponder } from '../../resolver/authoritative/responder.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import type { CertificateContext } from '../../services/certificates/io/acme-account.ts'
import type { ServedHosts } from '../../services/certificates/io/own-certificates.ts'
import { loadDenyList } from '../../services/content/io/load-deny-list.ts'
import { Gateway } from '../../services/gateway/gateway.ts'
import { gatewayHosts, spaces } from '../../services/gateway/gateway-hosts.ts'
import { answeringFrom } from '../dns/responder-options.ts'
import { printLine } from '../io/stdout.ts'
import { serveUdpAndTcp } from './name-server.ts'

export class NameGateway {
  readonly handler: Handler
  readonly hosts: ServedHosts
  readonly #context: CertificateContext
  readonly #dns: readonly ListenAddress[]

  /** Without addresses for DNS, there are no wildcard certificates. Faults: config/invalid, config/unreadable. */
  static async open(
    context: CertificateContext,
    domain: string,
    dns: readonly ListenAddress[],
  ): Promise<NameGateway> {
    let denyList = new DenyList()
    let gateway: Gateway | undefined
    const onReload = (reload: () => void): void => context.stack.defer(onReloadSignal(reload))
    await loadDenyList({ ...context, onReload }, async list => {
      denyList = list
      await gateway?.denyListChanged()
    })
    gateway = await Gateway.open(context, { domain, denyList: () => denyList })
    return new NameGateway(context, gateway.handler, gatewayHosts(gateway, domain, dns.length > 0), dns)
  }

  private constructor(
    context: CertificateContext,
    handler: Handler,
    hosts: ServedHosts,
    dns: readonly ListenAddress[],
  ) {
    this.handler = handler
    this.hosts = hosts
    this.#context = context
    this.#dns = dns
  }

  /** Returns the listeners as text, and prints what the operator has to set up. Faults: net/port-taken, config/*. */
  async serveChallenges(zones: readonly Zone[]): Promise<string[]> {
    const { settings, meter, log, stack } = this.#context
    const respond = createZoneResponder({ ...answeringFrom(settings, log), zones: () => zones, meter })
    const closeAtEnd = <T extends Listener>(listener: T): T => stack.adopt(listener, () => listener.close())
    const addresses: string[] = []
    for (const at of zones.length > 0 ? this.#dns : []) {
      const port = await serveUdpAndTcp({ ...at, respond, meter, log }, closeAtEnd).catch(withHint)
      addresses.push(`DNS ${listenAddressText({ ...at, port })}`)
    }
    printSetup(this.hosts.own[0], zones.length > 0)
    return addresses
  }
}

function printSetup(domain: string, hasWildcards: boolean): void {
  printLine(`sites: name.eth.${domain}, CID.ipfs.${domain}, KEY.ipns.${domain}, and DNSLink hosts`)
  if (domain === 'localhost') return
  printLine(`records: ${domain} needs the addresses of this machine, and its zone needs`)
  for (const space of spaces) {
    printLine(`  *.${space}.${domain}. CNAME ${domain}.`)
    if (hasWildcards) printLine(`  _acme-challenge.${space}.${domain}. NS ${domain}.`)
  }
}

function withHint(error: unknown): never {
  if (!isFault(error)) throw error
  const hint = 'Choose another address with --dns, or do without wildcards: --set certificates.wildcards=off.'
  throw new Fault(error.code, error.message, { hint, cause: error })
}
