// Offers each certificate to the other edges of a private network. An edge that got it only for its first visitor
// would fail exactly when the visitors of a dead edge arrive.

import { isFault } from '../../base/fault.ts'
import type { PeerId } from '../../overlay/peer-id.ts'

export interface OfferOptions {
  /** Returns the other live edges that DNS may name for `host`. */
  readonly peersOf: (host: string) => readonly PeerId[]
  /** Resolves when the edge has a certificate for `host`. Throws a Fault otherwise. */
  readonly send: (peer: PeerId, host: string) => Promise<unknown>
}

interface Offered {
  readonly host: string
}

/** With a round a minute, half of `certificates.sharesPerPeerPerHour` is left for handshakes. */
const perRoundMax = 5

export class CertificateOffers {
  readonly #options: OfferOptions
  /** The edges that have confirmed a certificate, or are being asked. */
  readonly #holders = new WeakMap<Offered, Set<PeerId>>()

  constructor(options: OfferOptions) {
    this.#options = options
  }

  /** Runs one round. Later rounds reach the edges that were away, and those that join. */
  async offer(certificates: readonly Offered[]): Promise<void> {
    const pairs = certificates.flatMap(certificate =>
      this.#options.peersOf(certificate.host).map(peer => ({ peer, certificate })),
    )
    await Promise.all(
      [...Map.groupBy(pairs, ({ peer }) => peer)].map(([peer, offers]) => this.#offerTo(peer, offers)),
    )
  }

  async #offerTo(peer: PeerId, offers: readonly { certificate: Offered }[]): Promise<void> {
    let confirmed = 0
    for (const { certificate } of offers) {
      const holders = this.#holders.get(certificate) ?? new Set()
      if (holders.has(peer)) continue
      this.#holders.set(certificate, holders.add(peer))
      try {
        await this.#options.send(peer, certificate.host)
        if (++confirmed === perRoundMax) return
      } catch (error) {
        holders.delete(peer)
        if (!isFault(error)) throw error
        if (error.code !== 'certificate/refused') return
      }
    }
  }
}
