// Detects an IPv6 address that cannot be bound now. Such addresses come and go with router advertisements.
//
// The list of interfaces would not do: it includes tentative addresses (RFC 4862 §5.4), and ignores ip_nonlocal_bind.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'

/** Pause between two checks of a missing address. */
export const addressCheckMs = 1000

/** Resolves to false for every IPv4 address. */
export async function isMissingIpv6(address: string): Promise<boolean> {
  if (!address.includes(':')) return false
  const socket = createSocket('udp6')
  try {
    await once(socket.bind({ address, port: 0, exclusive: true }), 'listening')
    return false
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT'
  } finally {
    socket.close()
  }
}
