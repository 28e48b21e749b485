// A purge key lets an application purge the cached responses of one site by a plain HTTP call, and do nothing else.
//
// It is a text that a member, an owner or a key has signed (EIP-191), so no edge stores a list of keys. A text record
// of the name counts how often the owner has revoked the keys (access-rules.ts).

import { Fault } from '../../base/fault.ts'
import { textToSign } from '../../base/signed-texts.ts'
import { signerOfText } from './signed-text.ts'

export interface PurgeTerms {
  readonly network: string
  readonly name: string
  /** Expiry of the key, in whole seconds since the epoch. */
  readonly untilS: number
  readonly generation: number
}

/** Record that counts how often the owner has revoked the purge keys. */
export const purgeGenerationKey = 'inxt.purge-keys'

export function purgeKeyText({ network, name, untilS, generation }: PurgeTerms): string {
  return textToSign('INXT purge key', { network, name, until: new Date(1000 * untilS), generation })
}

/** `signature` is 0x and 65 bytes in hexadecimal digits. The edge knows the network, and the URL has the name. */
export function encodePurgeKey({ untilS, generation }: PurgeTerms, signature: string): string {
  return `purge.${untilS}.${generation}.${Buffer.from(signature.slice(2), 'hex').toString('base64url')}`
}

export interface PurgeKey extends Pick<PurgeTerms, 'untilS' | 'generation'> {
  /** Recovered address; a meaningless one if the key is for another name or network. */
  readonly signer: string
}

/** Reads the value of an Authorization header. Fault access/denied. */
export function readPurgeKey(header: string, site: Pick<PurgeTerms, 'network' | 'name'>): PurgeKey {
  const parts = /^bearer +purge\.(\d{1,11})\.(\d{1,9})\.([\w-]{87})$/i.exec(header)
  const untilS = Number(parts?.[1])
  const generation = Number(parts?.[2])
  const signature = `0x${Buffer.from(parts?.[3] ?? '', 'base64url').toString('hex')}`
  const signer = parts && signerOfText(purgeKeyText({ ...site, untilS, generation }), signature)
  if (signer) return { untilS, generation, signer }
  throw new Fault('access/denied', 'the request has no valid purge key', {
    hint: `Send "Authorization: Bearer KEY" with the key that this command prints: inxt key purge ${site.name}`,
  })
}
