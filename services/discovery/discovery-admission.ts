// The owner's permission for a key to register services below a name. The key signs each registration, so that the
// wallet stays closed while leases are renewed.

import { signerOfText } from '../../registry-contract/signed/signed-text.ts'

export interface Admission {
  /** Milliseconds since the Unix epoch; the key registers nothing from then on. */
  readonly untilAt: number
  /** 65 bytes as 0x… hexadecimal. */
  readonly signature: string
}

/** `name` is the label of the site, `key` the peer id of the admitted key. The text is what people see in a wallet. */
export function admissionText(name: string, key: string, untilAt: number): string {
  return `INXT services\nname: ${name}\nkey: ${key}\nuntil: ${new Date(untilAt).toISOString()}`
}

/** The account that admitted the key, 0x… in lower case; undefined for an invalid signature. */
export function admittedBy(name: string, key: string, { untilAt, signature }: Admission): string | undefined {
  return signerOfText(admissionText(name, key, untilAt), signature)
}
