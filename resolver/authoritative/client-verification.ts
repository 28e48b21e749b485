// Determines the client's address and whether it is verified.
//
// TCP verifies it by its handshake, UDP only by a cookie. Other clients may forge the address of a victim.

import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import type { ServerCookies } from './cookie.ts'
import type { ClientAddress, Query } from './read-query.ts'

export interface ClientVerification {
  /** 4 or 16 octets. */
  readonly address: Uint8Array
  /** Whether the client has proved that it receives this server's packets at its address. */
  readonly isVerified: boolean
  /** Cookie for the answer. */
  readonly cookie: Uint8Array | undefined
}

export function verifyClient(
  { client, extensions, transport }: Query,
  cookies: ServerCookies | undefined,
): ClientVerification {
  const address = addressOctets(client)
  const sent = extensions === 'malformed' ? undefined : extensions.cookie
  const verified = sent === undefined ? undefined : cookies?.verify(sent, address)
  return {
    address,
    isVerified: transport !== 'udp' || verified?.known === true,
    cookie: verified?.reply,
  }
}

const unknownAddress = new Uint8Array(16)

/** Returns the octets of a socket address. IPv6 addresses may have a zone index (RFC 4007 §11). */
export function addressOctets(client: ClientAddress): Uint8Array {
  // A socket that has the octets would have to format `address` first.
  if (client.octets !== undefined) return client.octets
  return parseIpv4(client.address) ?? parseIpv6(client.address.split('%')[0]!) ?? unknownAddress
}
