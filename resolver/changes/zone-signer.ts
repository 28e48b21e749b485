// The signer of a zone that edges build from a log. It outlasts versions of the zone, so that signatures stay cached.

import { toHex } from '../../base/bytes.ts'
import { type KeyPair, signingKeyOf } from '../dnssec/dnskey.ts'
import { createOnlineSigner, type OnlineSigner } from '../dnssec/online-signer.ts'

/** Determines how long secondaries keep working without their primaries. */
const lifetimeS = 21 * 86_400

export class ZoneSigner {
  #last: { readonly ids: string; readonly signer: OnlineSigner; readonly cacheMax: number } | undefined

  /** Returns the same signer until the keys change or the zone outgrows its cache. */
  for(keys: readonly KeyPair[], records: number): OnlineSigner {
    const ids = keys.map(({ bytes }) => toHex(bytes)).join()
    if (this.#last?.ids === ids && this.#last.cacheMax >= 3 * records) return this.#last.signer
    const cacheMax = 256 + 4 * records
    const signer = createOnlineSigner({ keys: keys.map(signingKeyOf), lifetimeS, leadS: 3600, cacheMax })
    this.#last = { ids, signer, cacheMax }
    return signer
  }
}
