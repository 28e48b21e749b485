// Counters of queries and answers by transport, type, rcode and zone.
//
// Counter names never come from clients: types without a mnemonic share one counter, and so do zones beyond the first
// 32. Otherwise a flood of odd queries could fill the metrics.

import type { Counter, Meter } from '../../base/meter.ts'
import { rcodeText, typeText } from '../wire/codes.ts'
import { type Name, nameText } from '../wire/name.ts'
import type { Transport } from './read-query.ts'

/** Maximum number of zones with their own counter. */
const zonesMax = 32

export class QueryCounters {
  readonly queries: Readonly<Record<Transport, Counter>>
  readonly limited: Readonly<Record<'drop' | 'slip', Counter>>
  readonly ignored: Counter
  readonly bugs: Counter
  readonly truncated: Counter
  readonly #meter: Meter
  readonly #rcodes: Counter[] = []
  readonly #types = new Map<number, Counter>()
  readonly #zones = new Map<Name, Counter>()
  readonly #otherZones: Counter

  constructor(meter: Meter) {
    const { counter } = meter
    this.queries = {
      udp: counter('dns.query.udp'),
      tcp: counter('dns.query.tcp'),
      tls: counter('dns.query.tls'),
      https: counter('dns.query.https'),
    }
    this.limited = { drop: counter('dns.limit.drop'), slip: counter('dns.limit.slip') }
    this.ignored = counter('dns.ignored')
    this.bugs = counter('dns.bug')
    this.truncated = counter('dns.truncated')
    this.#otherZones = counter('dns.zone.other')
    this.#meter = meter
  }

  answered(rcode: number, type: number | undefined, apex: Name | undefined): void {
    const ofRcode = (this.#rcodes[rcode] ??= this.#meter.counter(`dns.rcode.${rcodeText(rcode)}`))
    ofRcode.value++
    if (type !== undefined) (this.#types.get(type) ?? this.#addType(type)).value++
    if (apex !== undefined) (this.#zones.get(apex) ?? this.#addZone(apex)).value++
  }

  #addType(type: number): Counter {
    const text = typeText(type)
    if (text.startsWith('TYPE')) return this.#meter.counter('dns.type.other')
    const counter = this.#meter.counter(`dns.type.${text}`)
    this.#types.set(type, counter)
    return counter
  }

  #addZone(apex: Name): Counter {
    if (this.#zones.size >= zonesMax) return this.#otherZones
    const counter = this.#meter.counter(`dns.zone.${nameText(apex)}`)
    this.#zones.set(apex, counter)
    return counter
  }
}
