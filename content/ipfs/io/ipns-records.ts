// Fetches the newest valid IPNS record of a key from routers and gateways.
//
// A source cannot forge a record, but it can send an old one that has not expired. So all sources are asked, and the
// newest record that was ever seen counts until it expires. (https://specs.ipfs.tech/ipns/ipns-record/)

import { multihashToIPNSRoutingKey, unmarshalIPNSRecord } from 'ipns'
import { ipnsValidator } from 'ipns/validator'
import { Fault } from '../../../base/fault.ts'
import { createSieve } from '../../../base/sieve-cache.ts'
import { ipnsKeyOf } from '../content-path.ts'
import { askAll, type SourceRequests } from './source-requests.ts'

export interface IpnsRecord {
  /** A content path. */
  readonly value: string
  readonly sequence: bigint
  readonly expiresAt: number
  readonly ttlMs: number
}

type Key = Parameters<typeof multihashToIPNSRoutingKey>[0]

/** Limit of the IPNS specification. */
const recordBytesMax = 10 * 1024
const ttlMsDefault = 5 * 60_000

export class IpnsRecords {
  private readonly requests: SourceRequests
  private readonly prefixes: readonly string[]
  private readonly newest = createSieve<IpnsRecord>({
    bytesMax: 2 * 1024 * 1024,
    bytesOf: ({ value }) => value.length,
  })

  constructor(requests: SourceRequests, gateways: readonly string[], routers: readonly string[]) {
    this.requests = requests
    this.prefixes = [...routers.map(url => `${url}/routing/v1/ipns/`), ...gateways.map(url => `${url}/ipns/`)]
  }

  /** `name` must be a key. Fault content/missing. */
  async fetch(name: string, signal: AbortSignal | undefined): Promise<IpnsRecord> {
    const routingKey = multihashToIPNSRoutingKey(ipnsKeyOf(name)!.multihash as Key)
    const ask = async (prefix: string, signal: AbortSignal): Promise<IpnsRecord> => {
      const request = { accept: 'application/vnd.ipfs.ipns-record', bytesMax: recordBytesMax, signal }
      const bytes = await this.requests.get(`${prefix}${name}?format=ipns-record`, request)
      await ipnsValidator(routingKey, bytes)
      const { value, sequence, validity, ttl } = unmarshalIPNSRecord(bytes)
      const ttlMs = ttl === undefined ? ttlMsDefault : Number(ttl / 1_000_000n)
      return { value, sequence, expiresAt: Date.parse(validity), ttlMs }
    }
    const failures: string[] = []
    const records = await askAll(this.prefixes, ask, failures, signal)
    const known = this.newest.get(name)
    if (known !== undefined && known.expiresAt > Date.now()) records.push(known)
    const [record] = records.sort((a, b) => Number(b.sequence - a.sequence) || b.expiresAt - a.expiresAt)
    if (record === undefined) {
      throw new Fault(
        'content/missing',
        `No source has a valid IPNS record of ${name} (${failures.join('; ')})`,
        {
          hint: 'IPNS records expire. Publish the name again with `ipfs name publish`.',
        },
      )
    }
    this.newest.set(name, record)
    return { ...record, ttlMs: Math.max(0, Math.min(record.ttlMs, record.expiresAt - Date.now())) }
  }
}
