// A device that registers by SRP, written from RFC 9665 and RFC 2931 for tests.

import { generateKeyPairSync, sign } from 'node:crypto'
import { concatBytes } from '../../base/bytes.ts'
import { publicKeyBytes } from '../dnssec/algorithms.ts'
import { encodeMessage } from '../wire/message.ts'
import { nameOctets, parseName, rootName } from '../wire/name.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { readMaster } from '../zone/parse-zone-file.ts'

export interface SrpClientOptions {
  readonly zone: string
  /** In zone file syntax. */
  readonly records: string
  /** Names, relative to the zone, whose records are deleted first. */
  readonly clears: readonly string[]
  readonly leaseS?: number
}

export function createSrpClient() {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const key = Buffer.concat([Buffer.of(2, 0, 3, 13), publicKeyBytes(privateKey)])
  return {
    /** The KEY record's data is in presentation format. */
    key: `512 3 13 ${key.subarray(4).toString('base64')}`,
    update({ zone, records, clears, leaseS = 7200 }: SrpClientOptions): Uint8Array {
      const origin = parseName(zone)
      const any = { type: 255, class: 255, ttlS: 0, data: { kind: 'raw', bytes: new Uint8Array(0) } } as const
      const added = readMaster(records, { origin, defaultTtlS: leaseS }).records
      const lease = Buffer.alloc(8)
      lease.writeUInt32BE(leaseS, 0)
      lease.writeUInt32BE(14 * 86_400, 4)
      const opt: ResourceRecord = {
        name: rootName,
        type: 41,
        class: 1232,
        ttlS: 0,
        data: { kind: 'options', options: [{ code: 2, bytes: lease }] },
      }
      const message = {
        id: 77,
        flags: 5 << 11,
        answers: [],
        questions: [{ name: origin, type: 6, class: 1 }],
        authorities: [...clears.map(name => ({ ...any, name: parseName(`${name}.${zone}`) })), ...added],
      }
      // Type covered, algorithm, labels, TTL, expiration, inception, key tag, signer (RFC 2931 §3).
      const head = concatBytes([Buffer.from([0, 0, 13, 0, ...Array(14).fill(0)]), nameOctets(origin)])
      const signed = concatBytes([head, encodeMessage({ ...message, additionals: [opt] })])
      const signature = sign('sha256', signed, {
        key: privateKey,
        dsaEncoding: 'ieee-p1363',
      })
      const data = { kind: 'raw', bytes: concatBytes([head, signature]) } as const
      return encodeMessage({
        ...message,
        additionals: [opt, { name: rootName, type: 24, class: 255, ttlS: 0, data }],
      })
    },
  }
}
