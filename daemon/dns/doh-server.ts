// DNS over HTTPS: the handler of resolver/https behind the HTTP server of edge/io.

import { type Certificate, requireUsable } from '../../base/io/tls-parameters.ts'
import type { Meter } from '../../base/meter.ts'
import type { HttpLimits } from '../../edge/io/http-limits.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { fieldValue, type Handler } from '../../edge/semantics/message.ts'
import { createDohHandler, type DohResponse } from '../../resolver/doh/doh-handler.ts'
import { defaultStreamLimits } from '../../resolver/io/stream.ts'
import { defaultConnectionsMax } from '../../resolver/io/tcp.ts'
import type { ServeTlsOptions, TlsListener } from '../../resolver/io/tls.ts'

/** Throws Fault `net/port-taken`, or `config/invalid` for an address or a certificate. */
export async function serveDoh(options: ServeTlsOptions): Promise<TlsListener> {
  const { address, port, respond, log, meter, onHandshake } = options
  let certificate: Certificate = options.certificate
  requireUsable(certificate)
  const answer = createDohHandler({ respond })
  const ingress: Handler = ({ method, target, fields, body, client }) => {
    const contentType = fieldValue(fields, 'content-type')
    const response = answer({ method, target, contentType, body, client })
    return response instanceof Promise ? response.then(withSize) : withSize(response)
  }
  const server = await serveHttp({
    address,
    port,
    ingress,
    log,
    meter: dnsMeter(meter),
    limits: limitsOf(options),
    secure: { certificates: { find: () => certificate }, ...(onHandshake && { onHandshake }) },
  })
  return {
    port: server.port,
    renew(next) {
      requireUsable(next)
      certificate = next
    },
    close: () => server.close(0),
  }
}

function withSize(response: DohResponse) {
  return { ...response, sizeBytes: response.body.length }
}

/** Returns the limits of DNS over TCP and TLS, applied to requests of one DNS message. */
function limitsOf(options: ServeTlsOptions): Partial<HttpLimits> {
  const { idleTimeoutMs, lifetimeMs, queriesPerConnectionMax } = { ...defaultStreamLimits, ...options }
  const { connectionsMax = defaultConnectionsMax, connectionsPerNetworkMax } = options
  return {
    headBytesMax: 8 * 1024, // a GET request has the message in its target
    fieldsMax: 64,
    headTimeoutMs: idleTimeoutMs,
    bodyTimeoutMs: idleTimeoutMs,
    keepAliveMs: idleTimeoutMs,
    lifetimeMs,
    requestsPerConnectionMax: queriesPerConnectionMax,
    connectionsMax,
    connectionsPerClientMax: connectionsPerNetworkMax ?? Math.ceil(connectionsMax / 4),
    ipv4Bits: 24,
    // A query is answered at once, so the rate of queries has no limit, as over TCP.
    requestsPerClientPerS: Number.POSITIVE_INFINITY,
    requestsPerClientBurst: Number.POSITIVE_INFINITY,
  }
}

/** Counts `http.NAME` as `dns.https.NAME`, apart from the requests of sites. */
function dnsMeter(meter: Meter): Meter {
  return { ...meter, count: (name, by) => meter.count(name.replace(/^http\./, 'dns.https.'), by) }
}
