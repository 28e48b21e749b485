// Access lists of services: only clients in the networks that a registration allows find it.
//
// A domain is open or closed as a whole in DNS, because its answers are the same for all clients. The address that sent
// the query counts, not the subnet that a resolver reports, which anybody can invent.

import { isFault } from '../../base/fault.ts'
import { isInNetworks, parseIpNetwork } from '../../base/ip-address.ts'
import { rcodes } from '../wire/codes.ts'
import { flagBits } from '../wire/header.ts'
import { decodeMessage, encodeMessage } from '../wire/message.ts'
import { foldCase, isWithin, type Name } from '../wire/name.ts'
import type { Respond } from './responder.ts'

/** Whether `address` is in one of the networks, such as `192.0.2.0/24`. An empty list allows all. */
export function isAllowed(networks: readonly string[], address: string): boolean {
  return (
    networks.length === 0 ||
    isInNetworks(
      address,
      networks.flatMap(text => parseIpNetwork(text) ?? []),
    )
  )
}

export interface ClosedDomain {
  readonly name: Name
  readonly networks: readonly string[]
}

/** Refuses queries for `closed` domains from clients that may not see them. */
export function withAccessLists(respond: Respond, closed: () => readonly ClosedDomain[]): Respond {
  return (packet, client, transport) => {
    const domains = closed()
    if (domains.length === 0) return respond(packet, client, transport)
    const refusal = refusalFor(packet, client.address, domains)
    return refusal ?? respond(packet, client, transport)
  }
}

function refusalFor(
  packet: Uint8Array,
  address: string,
  domains: readonly ClosedDomain[],
): Uint8Array | undefined {
  try {
    const { id, flags, questions } = decodeMessage(packet)
    const name = foldCase(questions[0]?.name ?? ('' as Name))
    const isRefused = domains.some(
      domain => isWithin(name, domain.name) && !isAllowed(domain.networks, address),
    )
    if (!isRefused || (flags & flagBits.QR) !== 0) return undefined
    const answer = { id, flags: flagBits.QR | (flags & flagBits.RD) | rcodes.REFUSED, questions }
    return encodeMessage({ ...answer, answers: [], authorities: [], additionals: [] })
  } catch (error) {
    if (isFault(error)) return undefined // the responder answers it with the right error
    throw error
  }
}
