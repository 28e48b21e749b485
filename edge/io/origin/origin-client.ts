// The HTTP client for origins: HTTP/1.1 (http1-origin.ts), and HTTP/2 for gRPC and on request (http2-origin.ts).
//
// It connects only to the configured host.

import { Fault } from '../../../base/fault.ts'
import { isGrpc, type Origin } from '../../proxy/origin-messages.ts'
import { isCopyOrMove, withAbsoluteDestination } from '../../proxy/webdav-destination.ts'
import { withChanges } from '../../semantics/message.ts'
import { Http1Origin } from './http1-origin.ts'
import type { Http2Origin } from './http2-origin.ts'
import { Connector, type ConnectorOptions } from './origin-connector.ts'
import type { Timeouts } from './origin-exchange.ts'

export interface OriginOptions extends ConnectorOptions, Timeouts {
  /** Scheme, host and port, nothing else. */
  readonly url: string
}

export interface OriginClient extends Origin {
  /** Ends the requests in progress, or with 'finish' lets them finish. */
  close(requests?: 'finish'): Promise<void>
}

/** Throws Fault `config/invalid` for a URL with more than scheme, host and port. */
export function createOrigin(options: OriginOptions): OriginClient {
  const { http2 } = options
  const url = originUrl(options.url)
  const openHttp2 = async (): Promise<Http2Origin> => {
    const { Http2Origin } = await import('./http2-origin.ts')
    return new Http2Origin(new Connector(url, options), options)
  }
  let pool: Http1Origin | undefined
  let multiplexed: Promise<Http2Origin> | undefined
  return {
    name: url,
    request(given) {
      const request = isCopyOrMove(given.method)
        ? withChanges(given, { fields: withAbsoluteDestination(given.fields, url) })
        : given
      if (http2 ? request.upgrade === undefined : request.body !== undefined && isGrpc(request.fields))
        return (multiplexed ??= openHttp2()).then(origin => origin.request(request))
      return (pool ??= new Http1Origin(new Connector(url, options), options)).request(request)
    },
    async close(requests) {
      // Unused connections of HTTP/2 close by themselves.
      if (requests !== 'finish') (await multiplexed)?.close()
      await pool?.close(requests)
    },
  }
}

function originUrl(text: string): string {
  const url = URL.parse(text)
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/`) {
    throw new Fault('config/invalid', `${text} is not the URL of an origin`, {
      hint: 'Use a scheme, a host and optionally a port, such as http://127.0.0.1:3000, or unix:PATH for a socket.',
    })
  }
  return url.origin
}
