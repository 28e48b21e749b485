// The one test of whether a name server answers for a zone, and with which keys.

import { withoutFault } from '../../base/fault.ts'
import type { ListenAddress } from '../../base/io/listen.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { type Message, rcodeOf } from '../../resolver/wire/message.ts'
import { foldCase, parseName } from '../../resolver/wire/name.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'

/** Asks one server. Fault net/unreachable. */
export type Query = (name: string, type: number) => Promise<Message>

export interface ZoneProbe {
  /**
   * `lame`: no authority for the name. `partial`: none for its CAA records, as at an edge for a domain that is only
   * claimed. `enclosed`: the name belongs to a zone above.
   */
  readonly state: 'lame' | 'partial' | 'enclosed' | 'served'
  readonly hasSoa: boolean
  readonly soa: Message
  readonly caa: Message | undefined
  /** The answer for DNSKEY, if it was asked for and has authority. */
  readonly keys: Message | undefined
}

export function queryAt({ address, port }: ListenAddress, dnssecOk = false, timeoutMs = 3000): Query {
  return (name, type) => queryDns({ server: address, port, name, type, timeoutMs, dnssecOk })
}

export const hasAuthority = (message: Message | undefined): message is Message =>
  message !== undefined && (message.flags & flagBits.AA) !== 0

/** Fault net/unreachable if the server is silent. */
export async function probeZone(query: Query, zone: string, withKeys = false): Promise<ZoneProbe> {
  const [soa, keys, caa] = await Promise.all([
    query(zone, types.SOA),
    withKeys ? query(zone, types.DNSKEY) : undefined,
    query(zone, types.CAA).catch(withoutFault),
  ])
  const apex = foldCase(parseName(zone))
  const isLame = !hasAuthority(soa) || rcodeOf(soa) !== rcodes.NOERROR
  const hasSoa = !isLame && soa.answers.some(one => one.type === types.SOA && foldCase(one.name) === apex)
  const state = isLame ? 'lame' : !hasAuthority(caa) ? 'partial' : hasSoa ? 'served' : 'enclosed'
  // A server that fails has not said that the zone has no keys.
  const knowsKeys =
    hasAuthority(keys) && (rcodeOf(keys) === rcodes.NOERROR || rcodeOf(keys) === rcodes.NXDOMAIN)
  return { state, hasSoa, soa, caa, keys: knowsKeys ? keys : undefined }
}

export const rdataIn = ({ answers }: Message, type: number): Uint8Array[] =>
  answers.filter(record => record.type === type).map(({ data }) => dataOctets(data))

/** Returns the RDATA of the DNSKEY set, or undefined if the server is silent or has no authority. */
export async function keysAt(query: Query, zone: string): Promise<Uint8Array[] | undefined> {
  const probe = await probeZone(query, zone, true).catch(withoutFault)
  return probe?.keys && rdataIn(probe.keys, types.DNSKEY)
}
