// A real responder whose queries are counted, for tests.

import { createMeter } from '../../base/meter.ts'
import { parseType } from '../wire/codes.ts'
import { optRecord } from '../wire/edns.ts'
import { encodeMessage } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import { createZone } from '../zone/build-zone.ts'
import { readZone } from '../zone/parse-zone-file.ts'
import type { Zone } from '../zone/zone.ts'
import { createZoneResponder, type ResponderOptions } from './responder.ts'
import { ZoneQueryCounter } from './zone-query-counter.ts'

export const testClient = { address: '192.0.2.1', port: 4711 }

export function smallZone(domain: string): Zone {
  const apex = parseName(domain)
  const text = `$TTL 60
@ SOA ns.other.test. h.other.test. 1 60 60 600 60
@ NS ns.other.test.
www A 192.0.2.80
s._domainkey TXT key
`
  return createZone(readZone(text, apex).records, apex)
}

export function countedZones(zones: readonly Zone[], options: Pick<ResponderOptions, 'limit'> = {}) {
  const counter = new ZoneQueryCounter(1)
  const respond = createZoneResponder({
    ...options,
    zones: () => zones,
    meter: createMeter(),
    zoneCounter: counter,
  })
  const edns = { udpBytesMax: 1232, version: 0, dnssecOk: true, rcodeHigh: 0, options: [] }
  const ask = (name: string, type = 'A', times = 1): Uint8Array | undefined => {
    const packet = encodeMessage({
      id: 7,
      flags: 0,
      questions: [{ name: parseName(name), type: parseType(type)!, class: 1 }],
      answers: [],
      authorities: [],
      additionals: [optRecord(edns)],
    })
    for (let i = 1; i < times; i++) respond(packet, testClient, 'udp')
    return respond(packet, testClient, 'udp')
  }
  return { counter, respond, ask }
}
