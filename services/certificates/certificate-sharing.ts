// Decides which edges get a certificate with its key, and records each transfer for the operator.

import { Fault, isFault } from '../../base/fault.ts'
import type { Meter } from '../../base/meter.ts'
import type { PeerId } from '../../overlay/peer-id.ts'

/** A certificate that was given to another edge. */
export interface SharedCertificate {
  readonly host: string
  readonly peer: PeerId
  /** Unix time in ms. */
  readonly at: number
}

export interface SharingOptions {
  /** Whether `peer` is a live registered edge that DNS may name for `host`. */
  readonly mayHave: (host: string, peer: PeerId) => boolean
  /** Waits until this edge has read what `mayHave` depends on. */
  readonly awaitAdmission?: ((host: string) => Promise<void>) | undefined
  /** Returns the chain and the key as JSON. It may order the certificate. */
  readonly find: (host: string) => Promise<Uint8Array | undefined>
  readonly perHourMax: number
  readonly date: () => number
  readonly meter: Meter
}

const hourMs = 3_600_000
/** Number of transfers shown to the operator. */
const sharedMax = 50

export class CertificateSharing {
  readonly #options: SharingOptions
  /** Holds the transfers of the last hour for each edge. Only registered edges get an entry, so it is bounded. */
  readonly #recent = new Map<PeerId, Set<{ readonly at: number }>>()
  #shared: readonly SharedCertificate[] = []

  constructor(options: SharingOptions) {
    this.#options = options
  }

  /** The caller has proved that `peer` asks. Fault certificate/refused. */
  async give(host: string, peer: PeerId): Promise<Uint8Array> {
    const { mayHave, awaitAdmission, find, meter, date } = this.#options
    let undo = (): void => {}
    try {
      if (!mayHave(host, peer)) await awaitAdmission?.(host)
      if (!mayHave(host, peer)) throw refusal(host, peer, 'DNS does not list it for this host')
      // The request counts before the look-up, because parallel requests would otherwise exceed the quota.
      undo = this.#count(host, peer)
      const text = await find(host)
      if (text === undefined) throw new Fault('certificate/refused', `there is no certificate for ${host}`)
      this.#shared = [...this.#shared, { host, peer, at: date() }].slice(-sharedMax)
      meter.count('certificates.shared')
      return text
    } catch (error) {
      undo()
      if (isFault(error)) meter.count('certificates.sharesRefused')
      throw error
    }
  }

  /** Returns the latest transfers, oldest first. */
  shared(): readonly SharedCertificate[] {
    return this.#shared
  }

  /** Counts a request, and returns a function that undoes that. */
  #count(host: string, peer: PeerId): () => void {
    const transfer = { at: this.#options.date() }
    const recent = this.#recent.get(peer) ?? new Set()
    for (const earlier of recent) if (Math.abs(transfer.at - earlier.at) >= hourMs) recent.delete(earlier)
    if (recent.size >= this.#options.perHourMax) throw refusal(host, peer, 'its hourly quota is used up')
    this.#recent.set(peer, recent.add(transfer))
    return () => void recent.delete(transfer)
  }
}

function refusal(host: string, peer: PeerId, reason: string): Fault {
  return new Fault('certificate/refused', `no certificate for ${host} to ${peer.slice(-8)}: ${reason}`)
}
