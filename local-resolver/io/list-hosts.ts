// Finds the hosts from which the resolver downloads its lists, whatever its rules block.
//
// The system is asked first, because only it knows /etc/hosts, search domains and mDNS. Its DNS server is often this
// resolver, whose rules apply to this machine too: a proxy here may pass on the queries of other devices.

import { ADDRCONFIG } from 'node:dns'
import { lookup } from 'node:dns/promises'
import { addressText } from '../../base/ip-address.ts'
import { hostWithoutKey } from '../../base/text/endpoint-url.ts'
import { types } from '../../resolver/wire/codes.ts'
import { foldCase, parseName } from '../../resolver/wire/name.ts'
import { specialName } from '../recursive/local-answers.ts'
import type { Recursor, Resolution } from '../recursive/recursor.ts'

const isBlocked = (address: string): boolean => address === '0.0.0.0' || address === '::'

/** `recursor` applies no rules. Rejects if the host has no address. */
export async function resolveListHost(
  host: string,
  recursor: Pick<Recursor, 'resolve'>,
  askSystem = systemAddresses,
): Promise<string[]> {
  const known = await askSystem(host).catch(() => [])
  if (known.length > 0 && !known.some(isBlocked)) return known
  const name = foldCase(parseName(host))
  const resolutions = await Promise.all(
    [types.A, types.AAAA].map(type => specialName(name, type) ?? recursor.resolve(name, type)),
  )
  const addresses = resolutions.flatMap(addressesIn)
  const shown = hostWithoutKey(`http://${host}`)
  if (addresses.some(isBlocked)) throw new Error(`another DNS server blocks ${shown}`)
  if (addresses.length > 0) return addresses
  const { reason } = resolutions[0]!
  throw new Error(`no address is found for ${shown}${reason ? ` (${reason.text})` : ''}`)
}

async function systemAddresses(host: string): Promise<string[]> {
  return (await lookup(host, { all: true, hints: ADDRCONFIG })).map(({ address }) => address)
}

function addressesIn({ answers }: Resolution): string[] {
  return answers
    .flatMap(set => set.data)
    .flatMap(one => (one.kind === 'address' ? addressText(one.bytes) : []))
}
