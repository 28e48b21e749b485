// Connects the offers of certificates to the channel between edges.

import { fromUtf8, utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import type { Log } from '../../../base/io/log.ts'
import type { Adoption, StoredCertificate } from '../../../edge/acme/certificate-manager.ts'
import { CertificateOffers } from '../../../edge/acme/certificate-offers.ts'
import { PeerRequests } from '../../../overlay/io/peer-requests.ts'
import type { Overlay } from '../../../overlay/overlay.ts'
import type { LiveEdge } from '../../live-edges.ts'

interface OfferSources {
  /** Returns the live edges that DNS may name for `host`. */
  readonly edgesOf: (host: string) => readonly LiveEdge[]
  /** Requests the certificate from `edge` if it is missing. */
  readonly accept: (host: string, edge: LiveEdge) => Promise<Adoption>
}

/** An offer has only the host. The key is requested as for a handshake, with the same checks and record. */
export function openCertificateOffers(
  overlay: Overlay,
  log: Log,
  { edgesOf, accept }: OfferSources,
): (certificates: readonly StoredCertificate[]) => void {
  const onBug = (err: unknown): void => log.error({ err }, 'offering a certificate failed because of a bug')
  const requests = new PeerRequests(overlay.channel, {
    name: 'certificate-offers',
    bytesMax: 256,
    timeoutMs: 10_000,
    async answer(request, from) {
      const host = fromUtf8(request) ?? ''
      const edge = edgesOf(host).find(({ peer }) => peer === from)
      const adoption = edge === undefined ? 'refused' : await accept(host, edge)
      if (adoption !== 'refused') return utf8(adoption)
      throw new Fault('certificate/refused', 'the certificate is not accepted now')
    },
    onBug,
  })
  const offers = new CertificateOffers({
    peersOf: host => edgesOf(host).flatMap(({ peer }) => (peer === overlay.peer ? [] : peer)),
    send: (peer, host) => requests.ask(peer, utf8(host)),
  })
  return certificates =>
    void offers.offer(certificates.filter(({ notAfter }) => notAfter > Date.now())).catch(onBug)
}
