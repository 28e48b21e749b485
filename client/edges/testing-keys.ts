// A registry for tests, in which edge N has the key 0xNN…N.

import { RegisteredKeys } from './registered-keys.ts'

export const keyOf = (edge: number): string => `0x${`${edge}`.repeat(64)}`
export const at = (host: number): string => `192.0.2.${host}`

/** `hosts` has the last number of each edge's address. The edges in `silent` prove nothing. */
export function registryOf(hosts: Record<number, number>, silent: readonly number[] = []): RegisteredKeys {
  const all = Object.entries(hosts).map(([edge, host]) => [Number(edge), at(host)] as const)
  const ports = { dnsPort: 53, httpPort: 80, httpsPort: 443, overlayPort: 4001 }
  return new RegisteredKeys(
    all.map(([edge, address]) => ({ peerKey: keyOf(edge), owner: '0x0', addresses: [address], ...ports })),
    new Map(all.flatMap(([edge, address]) => (silent.includes(edge) ? [] : [[address, keyOf(edge)]]))),
  )
}
