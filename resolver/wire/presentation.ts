// Records as text: one line each, in the format of `dig` and of zone files (RFC 1035 §5.1).

import { toHex } from '../../base/bytes.ts'
import { classText, types, typeText } from './codes.ts'
import { nameText } from './name.ts'
import { dataOctets, type RecordData } from './rdata.ts'
import type { ResourceRecord } from './record.ts'
import { octetsText } from './record-layouts.ts'

/** Returns a line such as `welcome.inxt. 5 IN A 127.0.1.1`. */
export function recordText(record: ResourceRecord): string {
  const { name, ttlS, type } = record
  return `${nameText(name)} ${ttlS} ${classText(record.class)} ${typeText(type)} ${dataText(record.data, type)}`
}

/**
 * Formats the data only, as `dig +short` does. `type` is required if `data.kind` does not imply it; without it, raw
 * octets are written in the form of RFC 3597.
 */
export function dataText(data: RecordData, type?: number): string {
  if (data.kind === 'options')
    return data.options.map(({ code, bytes }) => `${code}:${toHex(bytes)}`).join(' ')
  if (data.kind !== 'raw') return octetsText(dataOctets(data), impliedType(data))
  // The format of addresses of classes other than IN is not known.
  return octetsText(data.bytes, type === types.A || type === types.AAAA ? 0 : (type ?? 0))
}

function impliedType(data: RecordData): number {
  switch (data.kind) {
    case 'address':
      return data.bytes.length === 4 ? types.A : types.AAAA
    case 'host':
      return types.NS
    case 'exchange':
      return types.MX
    case 'authority':
      return types.SOA
    case 'text':
      return types.TXT
    default:
      return 0
  }
}
