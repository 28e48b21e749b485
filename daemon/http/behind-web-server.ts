// What differs for the listeners of an edge behind a web server on the same machine.

import { Fault } from '../../base/fault.ts'
import { parseIpNetwork } from '../../base/ip-address.ts'
import type { Settings } from '../../config/all-settings.ts'
import { listenAddresses } from '../../config/listen-addresses.ts'
import { behind } from '../../config/web-server.ts'
import type { HttpLimits } from '../../edge/io/http-limits.ts'
import { limitsOf } from './http-listeners.ts'

/** The web server calls loopback, so that its configuration outlives a change of the machine's address. */
export function httpAddresses(settings: Settings): readonly string[] {
  const addresses = listenAddresses(settings)
  if (settings['http.behind'] === '' || addresses.includes('0.0.0.0')) return addresses
  return [...new Set([...addresses, behind.address])]
}

/** nginx passes TLS on behind a PROXY header. Everything else has X-Forwarded-For. Fault config/invalid. */
export function webServerLimits(settings: Settings, isSecure: boolean): Partial<HttpLimits> {
  const server = settings['http.behind']
  if (server === '') return {}
  if (settings['http.proxyProtocol'] === 'on' || settings['http.http3Front'] !== '')
    throw new Fault(
      'config/invalid',
      'http.behind cannot be combined with http.proxyProtocol or http.http3Front',
    )
  const { trustedProxies = [] } = limitsOf(settings)
  return {
    trustedProxies: [...trustedProxies, parseIpNetwork(behind.source)!],
    usesProxyProtocol: isSecure && server === 'nginx',
  }
}
