// Requests certificates from other edges, and answers their requests, over the channel between edges.

import { fromUtf8, utf8 } from '../../base/bytes.ts'
import type { Log } from '../../base/io/log.ts'
import { PeerRequests } from '../../overlay/io/peer-requests.ts'
import type { Overlay } from '../../overlay/overlay.ts'
import type { LiveEdge } from '../live-edges.ts'
import { CertificateSharing, type SharingOptions } from './certificate-sharing.ts'

/** The other edge waits 25 s for its own order (`shareWaitMs` in certificates.ts). */
const timeoutMs = 30_000

export class CertificateExchange {
  readonly sharing: CertificateSharing
  readonly #requests: PeerRequests

  constructor(overlay: Overlay, options: SharingOptions, log: Log) {
    this.sharing = new CertificateSharing(options)
    this.#requests = new PeerRequests(overlay.channel, {
      name: 'certificates',
      bytesMax: 256 * 1024,
      timeoutMs,
      answer: (bytes, from) => this.sharing.give(fromUtf8(bytes) ?? '', from),
      onBug: err => log.error({ err }, 'sharing a certificate failed because of a bug'),
    })
  }

  /** Returns the chain and the key as JSON. Faults: certificate/refused, net/unreachable, edge/failed. */
  request(edge: LiveEdge, host: string): Promise<Uint8Array> {
    return this.#requests.ask(edge.peer, utf8(host))
  }
}
