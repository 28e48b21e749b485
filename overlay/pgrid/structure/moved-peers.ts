// Finds the new address of a peer that does not answer, by looking it up in the grid itself (P-Grid, Aberer
// 2004 §4).
//
// Each peer publishes its signed address under `peer/<id>`. The paper accepts a new address if two replicas
// return the same one. Here the signature and a higher sequence are sufficient: no other peer can create such a
// record, the newer of two counts, and an outdated one at worst leads to a failed handshake, because the stream
// authenticates the peer.

import { unlessFault } from '../../../base/fault.ts'
import type { Address } from '../../peer-address.ts'
import type { PeerId } from '../../peer-id.ts'
import { decodePeer } from '../../records/value-formats.ts'
import type { Lookups } from '../queries/lookup.ts'
import { emit, type QueryEffect } from '../queries/query-context.ts'

const inFlightMax = 4
const retryMs = 60_000
const lookedUpMax = 256

export class MovedPeers {
  readonly #lookups: Lookups
  readonly #lookedUpAt = new Map<PeerId, number>()
  #inFlight = 0

  constructor(lookups: Lookups) {
    this.#lookups = lookups
  }

  findAddress(peer: PeerId, now: number): QueryEffect[] {
    const lastAt = this.#lookedUpAt.get(peer) ?? Number.NEGATIVE_INFINITY
    if (this.#inFlight >= inFlightMax || now - lastAt < retryMs) return []
    if (this.#lookedUpAt.size >= lookedUpMax) this.#lookedUpAt.clear()
    this.#lookedUpAt.set(peer, now)
    this.#inFlight++
    return this.#lookups.begin(`peer/${peer}`, now, ({ records }) => {
      this.#inFlight--
      const record = records.find(({ publisher }) => publisher === peer)
      const address = record && addressOf(record.value)
      return address ? [emit({ kind: 'moved', peer, ...address })] : []
    })
  }
}

function addressOf(value: Uint8Array): Address | undefined {
  const peer = unlessFault(() => decodePeer(value))
  return peer && { host: peer.host, port: peer.port }
}
