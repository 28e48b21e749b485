// The automatic certificate of `inxt serve dns`, for DNS over TLS and over HTTPS.
//
// Its challenge is answered over HTTP, which also works if the domain is in a signed zone or at another name server.

import { Fault } from '../../base/fault.ts'
import { listenAddressText } from '../../base/io/listen.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import type { Certificate } from '../../base/io/tls-parameters.ts'
import { challengeCertificate } from '../../edge/acme/x509.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { emptyResponse } from '../../edge/semantics/message.ts'
import type { TlsListener } from '../../resolver/io/tls.ts'
import type { CertificateContext } from '../../services/certificates/io/acme-account.ts'
import { automaticCertificates, type DomainOptions, domainsOf, folderOf } from './server-domains.ts'

export interface EncryptedDnsOptions extends DomainOptions {
  readonly dot: readonly string[]
  readonly doh: readonly string[]
  /** With a domain, certificate challenges are answered at these addresses. */
  readonly http?: readonly string[]
}

export interface OrderedCertificate {
  /** The listeners start with this certificate. No client accepts it if none has been issued yet. */
  readonly first: Certificate
  readonly addresses: readonly string[]
  /** Orders a certificate if necessary. Call it when the listeners are open. */
  start(): void
}

/** `listeners` get each new certificate. Faults: input/invalid, net/port-taken, config/*. */
export async function orderCertificate(
  options: EncryptedDnsOptions,
  context: Omit<CertificateContext, 'folder'>,
  listeners: readonly TlsListener[],
): Promise<OrderedCertificate> {
  const { meter, log, stack } = context
  const [host] = domainsOf(options, 1) as [string]
  const encrypted = [...options.dot, ...options.doh].map(
    text => parseListenAddress('--dot or --doh', text, 0).address,
  )
  if (encrypted.length === 0)
    throw new Fault('input/invalid', '--domain is for --dot and --doh, and neither is given')
  const own = await automaticCertificates(
    { ...context, folder: folderOf(options, host) },
    {
      own: [host],
      types: ['http-01'],
      onIssued(certificate) {
        for (const listener of listeners) listener.renew(certificate)
      },
    },
  )
  const ingress = own.withChallenges(() => emptyResponse(404, [['Content-Length', '0']]))
  const addresses: string[] = []
  for (const text of options.http?.length ? options.http : new Set(encrypted)) {
    const at = parseListenAddress('--http', text, 80, true)
    const server = await serveHttp({ ...at, ingress, meter, log })
    stack.defer(() => server.close(0))
    addresses.push(`HTTP ${listenAddressText({ ...at, port: server.port })}`)
  }
  // Plain DNS must not wait for an order: the authority may need it to find this server.
  const first =
    (await own.find(undefined)) ?? (await challengeCertificate({ host, keyAuthorization: '' }, Date.now()))
  return { first, addresses, start: () => own.start() }
}
