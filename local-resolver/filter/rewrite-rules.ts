// The option `$dnsrewrite` of AdGuard's rules, which replaces the answer for a name:
//   192.0.2.1, 2001:db8::1, NOERROR;A;192.0.2.1     an address
//   safe.example, NOERROR;CNAME;safe.example        an alias
//   NXDOMAIN, REFUSED, NOERROR;;                    no records

import { toHex } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { rcodes } from '../../resolver/wire/codes.ts'
import { foldCase, type Name, parseName } from '../../resolver/wire/name.ts'

export interface Rewrite {
  readonly rcode: number
  readonly addresses: readonly Uint8Array[]
  readonly alias?: Name | undefined
}

const codes: ReadonlyMap<string, number> = new Map(
  (['NOERROR', 'NXDOMAIN', 'REFUSED', 'SERVFAIL'] as const).map(word => [word, rcodes[word]]),
)

/** Returns undefined for other record types, and for invalid values. */
export function parseRewrite(value: string): Rewrite | undefined {
  const [first = '', type, data, ...more] = value.split(';')
  const rcode = codes.get(first)
  if (type === undefined && rcode === undefined) return addressIn(first) ?? aliasIn(first)
  if (rcode === undefined || more.length > 0) return undefined
  if (!type && !data) return { rcode, addresses: [] }
  if (rcode !== rcodes.NOERROR || data === undefined) return undefined
  if (type === 'CNAME') return aliasIn(data)
  return type === (data.includes(':') ? 'AAAA' : 'A') ? addressIn(data) : undefined
}

/** Of all rules for a name, an error code comes first, then an alias. Otherwise the addresses add up. */
export function combineRewrites<Rule extends { readonly rewrite: Rewrite }>(
  rules: readonly Rule[],
): Rule | undefined {
  const alone =
    rules.find(({ rewrite }) => rewrite.rcode !== rcodes.NOERROR) ??
    rules.find(({ rewrite }) => rewrite.alias)
  if (alone !== undefined || rules.length === 0) return alone
  const distinct = new Map(rules.flatMap(({ rewrite }) => rewrite.addresses).map(one => [toHex(one), one]))
  return { ...rules[0]!, rewrite: { rcode: rcodes.NOERROR, addresses: [...distinct.values()] } }
}

/** Whether the rewrite sends clients to a server. Otherwise it is a way to block. */
export function leadsElsewhere({ addresses, alias }: Rewrite): boolean {
  return alias !== undefined || addresses.some(bytes => bytes.some(byte => byte !== 0))
}

function addressIn(text: string): Rewrite | undefined {
  const bytes = parseIpv4(text) ?? parseIpv6(text)
  return bytes && { rcode: rcodes.NOERROR, addresses: [bytes] }
}

function aliasIn(text: string): Rewrite | undefined {
  // A word in capitals is an unknown code, and a number at the end is a mistyped address.
  if (!/^[\w.-]+$/.test(text) || /^[A-Z]+$|\.\d+$/.test(text)) return undefined
  try {
    return { rcode: rcodes.NOERROR, addresses: [], alias: foldCase(parseName(text)) }
  } catch (error) {
    if (!isFault(error, 'name/invalid')) throw error
    return undefined
  }
}
