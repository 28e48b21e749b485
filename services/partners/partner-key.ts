// The keys of a partnership, the invitation, and the notes that an owner leaves with its copies.

import {
  createCipheriv,
  createDecipheriv,
  createHmac,
  createPrivateKey,
  hash,
  type KeyObject,
} from 'node:crypto'
import * as v from 'valibot'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { type Infer, parseJson, wholeNumber } from '../../base/schema.ts'
import { peerIdOf } from '../../overlay/peer-id.ts'
import type { Sign } from '../../overlay/signature.ts'
import { partnerInvitationPrefix } from '../../registry-contract/built-in/invitation.ts'
import { amounts, domainName, partnerEdges } from './api.ts'

export const seedText = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/))

const invitation = v.object({
  name: domainName,
  seed: seedText,
  edges: partnerEdges,
  quota: amounts,
  expiresAt: wholeNumber,
})

export type PartnerInvitation = Infer<typeof invitation>

/** RFC 8410 §7. */
const pkcs8Prefix = '302e020100300506032b657004220420'
const nonceBytes = 12
const tagBytes = 16

export class PartnerKey {
  readonly privateKey: KeyObject
  /** The public half, as the other side sees it in a pinned connection. */
  readonly peer: string
  readonly #seed: string

  /** The notes at a host outlast a replaced key, so they stay sealed with the first seed. */
  constructor(seed: string, sealingSeed = seed) {
    this.#seed = sealingSeed
    this.privateKey = createPrivateKey({
      key: Buffer.from(pkcs8Prefix + seed, 'hex'),
      format: 'der',
      type: 'pkcs8',
    })
    this.peer = peerIdOf(Buffer.from(this.privateKey.export({ format: 'jwk' }).x!, 'base64url'))
  }

  /** The nonce follows from the text, so the same text always gives the same result. */
  seal(subject: string, text: string): string {
    const nonce = this.#derive(`nonce\n${subject}\n${text}`).subarray(0, nonceBytes)
    const cipher = createCipheriv('aes-256-gcm', this.#derive(`key\n${subject}`), nonce)
    const body = Buffer.concat([cipher.update(text, 'utf8'), cipher.final()])
    return Buffer.concat([nonce, cipher.getAuthTag(), body]).toString('base64')
  }

  /** Returns undefined unless this key has sealed the text for the same subject. */
  open(subject: string, sealed: string, encoding: 'utf8' | 'base64' = 'utf8'): string | undefined {
    const bytes = Buffer.from(sealed, 'base64')
    if (bytes.length < nonceBytes + tagBytes) return undefined
    const decipher = createDecipheriv(
      'aes-256-gcm',
      this.#derive(`key\n${subject}`),
      bytes.subarray(0, nonceBytes),
    )
    decipher.setAuthTag(bytes.subarray(nonceBytes, nonceBytes + tagBytes))
    const body = decipher.update(bytes.subarray(nonceBytes + tagBytes))
    try {
      return Buffer.concat([body, decipher.final()]).toString(encoding)
    } catch {
      return undefined
    }
  }

  mac(text: string): string {
    return this.#derive(`mac\n${text}`).toString('hex')
  }

  #derive(purpose: string): Buffer {
    return createHmac('sha256', this.#seed).update(purpose).digest()
  }
}

/** Only this edge can compute the seed, and gets the same one again if a command is repeated. */
export function deriveSeed(sign: Sign, purpose: string): string {
  return hash('sha256', sign(utf8(`INXT seed of a partnership\n${purpose}`)))
}

export const idOfInvitation = (key: PartnerKey): string => hash('sha256', key.peer).slice(0, 8)

export const isInvitation = (text: string): boolean => text.trim().startsWith(partnerInvitationPrefix)

export function invitationText(terms: PartnerInvitation): string {
  return partnerInvitationPrefix + Buffer.from(JSON.stringify(terms)).toString('base64url')
}

/** Fault input/invalid, which does not quote the text. */
export function parseInvitation(text: string): PartnerInvitation {
  const json = Buffer.from(text.trim().slice(partnerInvitationPrefix.length), 'base64url').toString('utf8')
  try {
    return parseJson(invitation, json, 'input/invalid', 'the invitation')
  } catch {
    throw new Fault('input/invalid', 'the invitation is incomplete or damaged', {
      hint: 'Copy all of what `inxt partner invite` has printed.',
    })
  }
}
