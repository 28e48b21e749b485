// Answers edges of release 0.2.0, which have no channel, when they ask for a certificate.
//
// The request travels over plain HTTP. The answer is sealed for the edge that asks, and both are signed with the time
// of the request.

import { utf8 } from '../../../base/bytes.ts'
import { boundedCache } from '../../../base/cache-bound.ts'
import { isJustSigned } from '../../../base/signed-texts.ts'
import type { Overlay } from '../../../overlay/overlay.ts'
import { type PeerId, publicKeyOf } from '../../../overlay/peer-id.ts'
import { createVerify } from '../../../overlay/signature.ts'
import { refusal } from '../certificate-sharing.ts'

/** Both fields are in base64url. */
export interface SealedCertificate {
  readonly letter: string
  readonly proof: string
}

export interface EarlierRouteOptions extends Pick<Overlay, 'peer' | 'sign' | 'seal'> {
  readonly mayHave: (host: string, peer: PeerId) => boolean
  /** Rejects unless the key of the edge answers at its registered address. */
  readonly verifyAddress: (peer: PeerId) => Promise<void>
  readonly give: (host: string, peer: PeerId) => Promise<Uint8Array>
  readonly date: () => number
}

const verify = createVerify()

export class EarlierCertificateRoute {
  readonly #options: EarlierRouteOptions
  /** Anybody who sees a request could repeat it, and so use up the quota of its sender. */
  readonly #answered = boundedCache<string, true>(10_000)

  constructor(options: EarlierRouteOptions) {
    this.#options = options
  }

  /** Faults: certificate/refused, net/unreachable. */
  async respond(host: string, request: string): Promise<SealedCertificate> {
    const { peer: self, mayHave, verifyAddress, give, sign, seal, date } = this.#options
    const [peer = '', time, proof = ''] = request.split('~')
    const at = Number(time)
    // Cheap checks come first, because anybody may send requests.
    if (!mayHave(host, peer)) throw refusal(host, peer, 'DNS does not list it for this host')
    if (!isJustSigned('request of a peer over HTTP', at, date()))
      throw refusal(host, peer, 'its clock or ours is wrong')
    if (!verify(publicKeyOf(peer), signedText('question', host, peer, self, at), bytesOf(proof)))
      throw refusal(host, peer, 'the signature of the request is not valid')
    const id = `${peer} ${host} ${at}`
    if (this.#answered.has(id)) throw refusal(host, peer, 'the request was already answered')
    this.#answered.set(id, true)
    await verifyAddress(peer)
    const letter = base64(seal(peer, await give(host, peer), host))
    return { letter, proof: base64(sign(signedText('answer', host, peer, self, at, letter))) }
  }
}

/** Hosts and peer ids contain no line breaks, so each part has a line of its own. */
function signedText(kind: 'question' | 'answer', ...parts: readonly (string | number)[]): Uint8Array {
  return utf8([`inxt certificate ${kind}`, ...parts].join('\n'))
}

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url')
const bytesOf = (text: string): Uint8Array => Buffer.from(text, 'base64url')
