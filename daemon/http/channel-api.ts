// Serves the HTTP API over the encrypted channel, over which edges fetch private blocks.

import type { Log } from '../../base/io/log.ts'
import { networkOf } from '../../base/ip-address.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import { StreamServer } from '../../edge/io/serve-stream.ts'
import { emptyResponse, type Field, type Handler } from '../../edge/semantics/message.ts'
import type { PeerChannel } from '../../overlay/io/peer-channel.ts'

/** Rate limit for channel requests, which bypass the HTTP server's limits. Following logs takes one per second. */
const requests = { perS: 50, burst: 200, clientsMax: 8192 }
/** A command that compares two versions reads a block for each folder. */
const blockRequests = { perS: 2000, burst: 10_000, clientsMax: 8192 }

/** `address` is that of the edge. Only its own interface is reachable, and no site. Trusted peers have no limit. */
export function serveApiOverChannel(
  channel: Pick<PeerChannel, 'listen'>,
  address: string,
  ingress: Handler,
  log: Pick<Log, 'error'>,
  isTrusted: (peer: string) => boolean = () => false,
): void {
  const server = new StreamServer(err => log.error({ err }, 'a request of a command failed because of a bug'))
  const limiters = { inxt: new RateLimiter(requests), ipfs: new RateLimiter(blockRequests) }
  channel.listen('api', {
    // As at the port of the API, each route checks its own callers.
    isPublic: true,
    accept(from) {
      return stream =>
        server.serve(stream, request => {
          const limiter = request.target.startsWith('/ipfs/') ? limiters.ipfs : limiters.inxt
          if (!isTrusted(from.peer) && !limiter.take(networkOf(from.address, 24), performance.now()))
            return emptyResponse(429, [])
          if (!/^\/(inxt|ipfs)\//.test(request.target)) return emptyResponse(404, [])
          const fields: Field[] = [
            ['Host', address],
            ...request.fields.filter(([name]) => !/^host$/i.test(name)),
          ]
          return ingress({ ...request, fields, secure: true, client: from.address, peer: from.peer })
        })
    },
  })
}
