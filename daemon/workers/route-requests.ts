// Decides in a worker which requests the main thread answers: the edge's API, tunnels, and the gateway.

import { publicPath } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { canonicalHost, isIpAddress, parseAuthority } from '../../edge/semantics/host-and-port.ts'
import { memoized } from '../../edge/semantics/memoized.ts'
import { fieldValue, type IngressRequest } from '../../edge/semantics/message.ts'
import { parseTarget } from '../../edge/semantics/request-target.ts'

export interface RoutingOptions {
  readonly suffix: string
  readonly ownHosts: readonly string[]
  /** Whether the main thread serves a host that is not the edge's own. */
  readonly isElsewhere: (host: string) => boolean
}

const [, folder, name] = publicPath.split('/')

export function isForMainThread({
  suffix,
  ownHosts,
  isElsewhere,
}: RoutingOptions): (request: IngressRequest) => boolean {
  const own = new Set([suffix, ...ownHosts].map(canonicalHost))
  const classify = (host: string) => ({ host, isOwn: own.has(host) || isIpAddress(host) })
  const ofField = memoized(text => classify(parseAuthority(text).host))
  return ({ method, target, fields }) => {
    try {
      // Most targets cannot lead to the API or name a host, and need not be parsed twice.
      const isPlain = target[0] === '/' && !target.includes('/.') && !target.includes('%')
      const parsed = isPlain ? undefined : parseTarget(method, target)
      if (parsed !== undefined && parsed.segments[0] === folder && parsed.segments[1] === name) return true
      const { host, isOwn } = parsed?.authority
        ? classify(parsed.authority.host)
        : ofField(fieldValue(fields, 'host') ?? '127.0.0.1')
      return isOwn || isElsewhere(host)
    } catch (error) {
      // The thread's pipeline refuses an invalid request itself.
      return withoutFault(error) ?? false
    }
  }
}
