// GET /inxt/pinned: serves the API over pinned TLS inside an upgrade, for callers behind a proxy that ends TLS.

import type { KeyObject } from 'node:crypto'
import { TLSSocket } from 'node:tls'
import { transportApi } from '../../base/api/transport.ts'
import { Fault } from '../../base/fault.ts'
import type { Log } from '../../base/io/log.ts'
import { pinnedOptions, remotePeerOf } from '../../base/io/pinned/key-certificate.ts'
import { networkOf } from '../../base/ip-address.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { acceptTunnel } from '../../edge/io/accept-tunnel.ts'
import { StreamServer } from '../../edge/io/serve-stream.ts'
import { emptyResponse, fieldValue, type Handler } from '../../edge/semantics/message.ts'
import { serve } from '../../edge/serve-route.ts'

const connectionsMax = 512
const handshakeMs = 10_000

/** The requests bypass the workers, which log and bill visits. So only `ownHosts` are served, and no site. */
export function pinnedRoute(
  identity: KeyObject,
  ownHosts: readonly string[],
  ingress: Handler,
  log: Pick<Log, 'error'>,
): Routes {
  const server = new StreamServer(err => log.error({ err }, 'a request of a command failed because of a bug'))
  const connections = new FairShare(connectionsMax)
  const requests = new RateLimiter({ perS: 1000, burst: 5000, clientsMax: 8192 })
  return serve(transportApi.pinned, ({ client, peer: outerPeer }) => {
    if (outerPeer !== undefined) throw new Fault('input/invalid', 'this connection is encrypted already')
    const network = networkOf(client, 32)
    return acceptTunnel(stream => {
      if (!connections.acquire(network)) return void stream.destroy()
      const secure = new TLSSocket(stream, { isServer: true, ...pinnedOptions(identity) })
      const close = (): void => void stream.destroy()
      const late = setTimeout(close, handshakeMs).unref()
      stream.once('close', () => connections.release(network))
      secure.on('error', close).once('close', close)
      secure.once('secure', () => {
        clearTimeout(late)
        const peer = remotePeerOf(secure)
        if (peer === undefined) return close()
        server.serve(secure, request => {
          if (!requests.take(network, performance.now())) return emptyResponse(429, [])
          const host =
            fieldValue(request.fields, 'host')
              ?.replace(/:\d+$/, '')
              .replace(/^\[(.*)\]$/, '$1') ?? ''
          if (!ownHosts.includes(host) || !request.target.startsWith('/')) return emptyResponse(421, [])
          return ingress({ ...request, secure: true, client, peer })
        })
      })
    })
  })
}
