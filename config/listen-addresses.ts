// The addresses that an edge announces, and those where it listens.

import { Fault } from '../base/fault.ts'
import type { EdgeEndpoint } from '../base/io/edge-client.ts'
import { isIpAddress } from '../base/ip-address.ts'
import type { Settings } from './all-settings.ts'

/** Returns the addresses that the edge announces to clients: IPv4, and IPv6 if the operator set one. */
export function addressesOf(settings: Settings): readonly [string, ...string[]] {
  const ipv4 = settings['edge.address']
  const ipv6 = settings['edge.ipv6']
  return ipv6 === '' ? [ipv4] : [ipv4, ipv6]
}

/**
 * Where the edge listens. Behind address translation these differ from the addresses that it announces. Throws Fault
 * `config/invalid`.
 */
export function listenAddresses(settings: Settings): readonly string[] {
  if (settings['edge.listen'] === '') return addressesOf(settings)
  const addresses = settings['edge.listen'].split(',')
  const invalid = addresses.find(address => !isIpAddress(address))
  if (invalid === undefined) return addresses
  throw new Fault('config/invalid', `edge.listen: ${invalid} is not an IP address`)
}

/** Returns the HTTP listener. Its address is 0.0.0.0 for an edge that listens at all addresses. */
export function ownEndpoint(settings: Settings): EdgeEndpoint {
  const ipv4 = listenAddresses(settings).filter(address => !address.includes(':'))
  const address = [settings['edge.address'], '0.0.0.0'].find(one => ipv4.includes(one)) ?? ipv4[0]
  return { address: address ?? '0.0.0.0', httpPort: settings['http.port'] }
}
