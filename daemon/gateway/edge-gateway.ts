// The gateway for ENS and IPFS at an edge. It gets the hosts that are not those of the network.

import { join } from 'node:path'
import { Fault, unlessFault } from '../../base/fault.ts'
import { isIpAddress, validateHead } from '../../edge/semantics/host-and-port.ts'
import type { Handler, IngressRequest } from '../../edge/semantics/message.ts'
import { resolveHost } from '../../edge/sites/host-names.ts'
import type { Certificates } from '../../edge/tls/certificate-source.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import { openOwnCertificates } from '../../services/certificates/io/own-certificates.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import { Gateway } from '../../services/gateway/gateway.ts'
import { gatewayHosts } from '../../services/gateway/gateway-hosts.ts'

export interface EdgeGateway {
  /** DNS answers the challenges for wildcard certificates from these zones. */
  readonly zones: readonly Zone[]
  before(ingress: Handler): Handler
  beside(certificates: Certificates): Certificates
  /** Orders certificates. Call it when the listeners are open. */
  start(): void
}

/** `siteOf` returns the site of a domain or of a tunnelled host. Faults: config/invalid, config/unreadable. */
export async function openEdgeGateway(
  edgeContext: EdgeContext,
  content: Pick<ContentPart, 'denied' | 'onDenyListChange'>,
  siteOf: (host: string) => string | undefined,
): Promise<EdgeGateway> {
  const { settings, log } = edgeContext
  const { 'gateway.domain': domain, 'edge.suffix': suffix } = settings
  const isForeign = (host: string): boolean =>
    host !== '' && !isIpAddress(host) && resolveHost(host, [suffix], siteOf).kind === 'foreign'
  if (resolveHost(domain, [suffix]).kind !== 'foreign') {
    throw new Fault(
      'config/invalid',
      `gateway.domain: ${domain} belongs to the suffix of the network, ${suffix}`,
      {
        hint: 'Choose a domain outside the suffix.',
      },
    )
  }
  const context = { ...edgeContext, folder: join(edgeContext.folder, 'gateway') }
  const gateway = await Gateway.open(context, { domain, denyList: () => content.denied.list })
  content.onDenyListChange(() => {
    gateway.denyListChanged().catch(err => log.error({ err }, 'deleting denied blocks of the gateway failed'))
  })
  const hosts = gatewayHosts(gateway, domain, settings['certificates.wildcards'] === 'on')
  const own =
    settings['http.tlsPort'] === 0
      ? undefined
      : await openOwnCertificates(context, { ...hosts, types: ['tls-alpn-01', 'http-01'] })
  const handler = own?.withChallenges(gateway.handler) ?? gateway.handler
  return {
    zones: own?.zones ?? [],
    before(ingress) {
      return request => (isForeign(hostOf(request)) ? handler(request) : ingress(request))
    },
    beside(certificates) {
      const of = (name = ''): Certificates => (own !== undefined && isForeign(name) ? own : certificates)
      return { find: name => of(name).find(name), challenge: name => of(name).challenge?.(name) }
    },
    start: () => own?.start(),
  }
}

/** The edge rejects an invalid request itself. */
function hostOf(request: IngressRequest): string {
  return unlessFault(() => validateHead(request).host) ?? ''
}
