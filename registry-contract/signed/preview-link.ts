// The token in a link to a preview of a team, or to an earlier version. It opens one host, and nothing else.
//
// It is a text that a member or a key has signed (EIP-191), so no edge stores a list of links. A text record of the
// name counts how often the links were revoked (access-rules.ts).

import { textToSign } from '../../base/signed-texts.ts'
import { signerOfText } from './signed-text.ts'

export interface LinkTerms {
  readonly network: string
  /** The first label of the host: a CID, or a version or branch with its site. */
  readonly hostLabel: string
  readonly generation: number
}

export const linkGenerationKey = 'inxt.preview-links'

/**
 * Returns the `hostLabel` that the link to an earlier version signs. A preview had the same host before it went live,
 * and its guests must not run the replaced code with the live data.
 */
export const earlierLabel = (hostLabel: string): string => `earlier.${hostLabel}`

export function linkText({ network, hostLabel, generation }: LinkTerms): string {
  return textToSign('INXT preview link', { network, preview: hostLabel, generation })
}

/** `signature` is 0x and 65 bytes in hexadecimal digits. */
export function encodeLinkToken(generation: number, signature: string): string {
  return `${generation}.${Buffer.from(signature.slice(2), 'hex').toString('base64url')}`
}

export interface LinkToken {
  readonly generation: number
  /** Recovered address; a meaningless one if the token is for another host or network. */
  readonly signer: string
}

/** Returns undefined for a malformed token. */
export function readLinkToken(token: string, place: Omit<LinkTerms, 'generation'>): LinkToken | undefined {
  const parts = /^(\d{1,9})\.([\w-]{87})$/.exec(token)
  if (parts === null) return undefined
  const generation = Number(parts[1])
  const signature = `0x${Buffer.from(parts[2]!, 'base64url').toString('hex')}`
  const signer = signerOfText(linkText({ ...place, generation }), signature)
  return signer === undefined ? undefined : { generation, signer }
}
