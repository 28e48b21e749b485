// The owner's permission for a key to register services below a name. The key signs each registration, so that the
// wallet stays closed while leases are renewed.

import { textToSign } from '../../../base/signed-texts.ts'
import { signerOfText } from '../../../registry-contract/signed/signed-text.ts'

export interface Admission {
  /** Expiry of the admission, as Unix time in ms. */
  readonly untilAt: number
  /** 65 bytes in 0x-prefixed hex. */
  readonly signature: string
}

/** `name` is the label of the site, `key` the peer id of the admitted key. The text is what people see in a wallet. */
export function admissionText(name: string, key: string, untilAt: number): string {
  return textToSign('INXT services', { name, key, until: new Date(untilAt) })
}

/** Returns the account that admitted the key, in lower case, or undefined for an invalid signature. */
export function admittedBy(name: string, key: string, { untilAt, signature }: Admission): string | undefined {
  return signerOfText(admissionText(name, key, untilAt), signature)
}
