// Decides which servers an edge contacts for a site: as an origin, or for a request of a function or an application.

import { createGuard, type Guard } from '../../../base/io/public-address.ts'
import { originParts } from '../../proxy/origin-messages.ts'
import { memoized } from '../../semantics/memoized.ts'

export interface OriginPolicy {
  /** The hosts of sites below this suffix lead to edges. Whether any other name does, only its address tells. */
  readonly suffix: string
  /** Whether an address belongs to an edge of this network. */
  readonly isOurs: (address: string) => boolean
  readonly resolve?: Guard['resolve']
}

export interface OriginRules {
  readonly guard: Guard
  /** Returns why this edge does not contact an origin, or undefined if it does. */
  readonly refuses: (origin: string) => string | undefined
}

interface Configured {
  readonly settings: Readonly<Record<'origin.ports' | 'origin.privateNetworks', string>>
  readonly onReload: (apply: () => void) => void
}

/** Throws Fault config/invalid for invalid networks and ports. */
export function createOriginRules(
  { settings, onReload }: Configured,
  { suffix, isOurs, resolve }: OriginPolicy,
): OriginRules {
  const createPolicy = () => {
    const ports = settings['origin.ports']
    return {
      guard: createGuard({ allowed: listed(settings['origin.privateNetworks']), isOurs, resolve }),
      refuses: memoized((text): string | false => {
        const { hostname, port, protocol } = originParts(text)
        const host = hostname.replace(/\.$/, '')
        if (host === suffix || host.slice(host.indexOf('.') + 1) === suffix)
          return 'it belongs to this network'
        const number = Number(port) || (protocol === 'https:' ? 443 : 80)
        return !hasPort(ports, number) && 'its port is not allowed: see origin.ports'
      }),
    }
  }
  let policy = createPolicy()
  onReload(() => {
    policy = createPolicy()
  })
  return {
    guard: {
      resolve: host => policy.guard.resolve(host),
      permits: address => policy.guard.permits(address),
    },
    refuses: text => policy.refuses(text) || undefined,
  }
}

/** Returns the timeouts of a client for origins. */
export function originTimeouts(
  settings: Readonly<Record<`origin.${'connect' | 'head' | 'idle'}Ms`, number>>,
): { readonly connectMs: number; readonly headMs: number; readonly idleMs: number } {
  return {
    connectMs: settings['origin.connectMs'],
    headMs: settings['origin.headMs'],
    idleMs: settings['origin.idleMs'],
  }
}

/** `list` has ports and ranges, such as 80,8000-8999. */
export function hasPort(list: string, port: number): boolean {
  const spans = listed(list).map(span => span.split('-').map(Number))
  return spans.some(([from, to = from]) => from! <= port && port <= to!)
}

function listed(text: string): string[] {
  return text === '' ? [] : text.split(',')
}
