// Resolves names from the root servers: the targets of ALIAS records, name servers, and the TXT record of a claim.

import { addressText } from '../../../base/ip-address.ts'
import type { DelegationLookup } from '../../delegation/io/look-up-delegation.ts'
import { types } from '../../wire/codes.ts'
import { foldCase, type Name } from '../../wire/name.ts'
import { dataOctets } from '../../wire/rdata.ts'
import type { ResourceRecord } from '../../wire/record.ts'

export interface Resolved {
  readonly records: readonly ResourceRecord[]
  /** Address that sent the last answer. */
  readonly server: string
  /** The lowest TTL of the records and of the aliases that led to them. */
  readonly ttlS: number
}

const aliasesMax = 8

export class RecordResolver {
  readonly #lookup: Pick<DelegationLookup, 'findRecords'>

  constructor(lookup: Pick<DelegationLookup, 'findRecords'>) {
    this.#lookup = lookup
  }

  /** Follows aliases. Returns undefined if no server gave a usable answer. */
  async resolve(name: Name, type: number): Promise<Resolved | undefined> {
    let ttlS = Number.POSITIVE_INFINITY
    for (let owner = foldCase(name), left = aliasesMax; left >= 0; left--) {
      const reply = await this.#lookup.findRecords(owner, type)
      if (!('message' in reply)) return undefined
      // Records of other names may lie outside the zone of the server, so the target is asked for again.
      const own = reply.message.answers.filter(record => foldCase(record.name) === owner)
      ttlS = Math.min(ttlS, ...own.map(record => record.ttlS))
      const alias = own.find(record => record.type === types.CNAME)?.data
      if (alias?.kind !== 'host')
        return { records: own.filter(one => one.type === type), server: reply.server, ttlS }
      owner = foldCase(alias.host)
    }
    return undefined
  }

  /** Returns the sorted addresses of a host and their TTL, or undefined if they are unknown. */
  async addresses(host: Name): Promise<{ addresses: string[]; ttlS: number } | undefined> {
    const [ipv4, ipv6] = await Promise.all([types.A, types.AAAA].map(type => this.resolve(host, type)))
    // Some servers fail on every AAAA query, but that failure does not prove that a host has no address.
    if (ipv4 === undefined || (ipv6 === undefined && ipv4.records.length === 0)) return undefined
    const records = [...ipv4.records, ...(ipv6?.records ?? [])]
    const addresses = records.map(({ data }) => addressText(dataOctets(data))).sort()
    return { addresses, ttlS: records.length === 0 ? 0 : Math.min(ipv4.ttlS, ipv6?.ttlS ?? ipv4.ttlS) }
  }
}
