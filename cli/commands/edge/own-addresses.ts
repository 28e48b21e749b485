// The IP addresses of this machine.

import { networkInterfaces } from 'node:os'
import { isPrivateAddress } from '../../../base/ip-address.ts'

export function ownAddresses(): string[] {
  return Object.values(networkInterfaces()).flatMap(entries => entries?.map(({ address }) => address) ?? [])
}

/** Other machines cannot reach such an address from outside its network. */
export function isLocalAddress(address: string): boolean {
  return isPrivateAddress(address) || /^(127|169\.254)\./.test(address)
}
