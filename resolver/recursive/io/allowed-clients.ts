// Who may use the resolver: this machine, whose addresses can change, and the networks that its user names.

import { networkInterfaces } from 'node:os'
import { Fault } from '../../../base/fault.ts'
import { oncePerTurn, realClock } from '../../../base/io/clock.ts'
import { isInNetworks, parseIpNetwork } from '../../../base/ip-address.ts'

const clientsMax = 10_000
const decisionMs = 10_000

/** `networks` are such as `192.168.1.0/24`, or single addresses. Throws Fault `input/invalid` that names `subject`. */
export function networkTest(networks: readonly string[], subject: string): (address: string) => boolean {
  const named = networks.map(text => {
    const network = parseIpNetwork(withoutInterface(text))
    if (network !== undefined) return network
    throw new Fault('input/invalid', `${subject} ${text}: must be an address or a network`, {
      hint: 'For example 192.168.1.0/24',
    })
  })
  return address => isInNetworks(withoutInterface(address), named)
}

/** A link-local address ends with its interface. */
export function withoutInterface(text: string): string {
  return text.replace(/%[^/]*/, '')
}

export function isThisMachine(address: string): boolean {
  if (address.startsWith('127.') || address === '::1') return true
  // The same link-local address may belong to another machine at another interface.
  return Object.entries(networkInterfaces()).some(([name, entries]) =>
    entries?.some(own => own.address === address || `${own.address}%${name}` === address),
  )
}

/** Throws Fault `input/invalid`. */
export function clientFilter(allow: readonly string[]): (address: string) => boolean {
  const isNamed = networkTest(allow, '--allow')
  const known = new Map<string, { readonly isAllowed: boolean; readonly endsAt: number }>()
  const now = oncePerTurn(realClock.now)
  return address => {
    if (address === '127.0.0.1' || address === '::1') return true
    const before = known.get(address)
    if (before !== undefined && before.endsAt > now()) return before.isAllowed
    const isAllowed = isNamed(address) || isThisMachine(address)
    if (known.size >= clientsMax) known.clear()
    known.set(address, { isAllowed, endsAt: now() + decisionMs })
    return isAllowed
  }
}
