// Offers each certificate to the other edges of a private network. An edge that got it only for its first visitor
// would fail exactly when the visitors of a dead edge arrive.

import { isFault } from '../../base/fault.ts'

export interface OfferOptions<Peer> {
  /** Returns the other live edges that DNS may name for `host`. */
  readonly peersOf: (host: string) => readonly Peer[]
  /** Throws a Fault if the edge still has no certificate for `host`. */
  readonly send: (peer: Peer, host: string) => Promise<unknown>
}

interface Offered {
  readonly host: string
}

export class CertificateOffers<Peer> {
  readonly #options: OfferOptions<Peer>
  /** The edges that have confirmed a certificate, or are being asked. */
  readonly #holders = new WeakMap<Offered, Set<Peer>>()

  constructor(options: OfferOptions<Peer>) {
    this.#options = options
  }

  /** Runs one round. Later rounds reach the edges that were down, and those that join. */
  async offer(certificates: readonly Offered[]): Promise<void> {
    const pairs = certificates.flatMap(certificate => {
      const peers = this.#options.peersOf(certificate.host)
      const holders = this.#holders.get(certificate)
      // An edge that is down may return from a backup.
      for (const peer of holders ?? []) if (!peers.includes(peer)) holders!.delete(peer)
      return peers.map(peer => ({ peer, certificate }))
    })
    await Promise.all(
      [...Map.groupBy(pairs, ({ peer }) => peer)].map(([peer, offers]) => this.#offerTo(peer, offers)),
    )
  }

  async #offerTo(peer: Peer, offers: readonly { certificate: Offered }[]): Promise<void> {
    for (const { certificate } of offers) {
      const holders = this.#holders.get(certificate) ?? new Set()
      if (holders.has(peer)) continue
      this.#holders.set(certificate, holders.add(peer))
      try {
        await this.#options.send(peer, certificate.host)
      } catch (error) {
        holders.delete(peer)
        if (!isFault(error)) throw error
        if (error.code !== 'certificate/refused') return
      }
    }
  }
}
