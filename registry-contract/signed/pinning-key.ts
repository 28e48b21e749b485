// A pinning key lets a client of the Pinning Service API publish one site without a transaction.
//
// It is an Ed25519 key. The site follows a name that contains the public key, and the owner or the deploy key signs a
// permit for it (EIP-191). The bearer token holds the private key and the permit. The edge that receives a pin signs a
// note with it, and every other edge verifies the note. See docs/design/content.md.
//
// With the token of a team's key, the edge signs the note itself with that key, for the source that the site follows.

import { type KeyObject, sign, verify } from 'node:crypto'
import { base32 } from 'multiformats/bases/base32'
import { utf8 } from '../../base/bytes.ts'
import { privateKeyFrom, publicBytesOf, publicKeyFrom } from '../../base/ed25519.ts'
import { textToSign } from '../../base/signed-texts.ts'
import type { Pin, PinNote } from './pin-note.ts'
import { signerOfText } from './signed-text.ts'

export interface PinnedSite {
  readonly network: string
  readonly name: string
}

/** No DNS server answers for `.invalid` (RFC 6761), so nobody else can publish under such a name. */
const pinsDomain = '.pins.invalid'

export const pinSource = (key: string): string => key + pinsDomain
export const isPinSource = (source: string): boolean => source.endsWith(pinsDomain)

export function permitText({ network, name }: PinnedSite, key: string): string {
  return textToSign('INXT pinning key', { network, name, key })
}

export function signerOfPermit(
  site: PinnedSite,
  { key, permit }: Pick<PinNote, 'key' | 'permit'>,
): string | undefined {
  return signerOfText(permitText(site, key), permit)
}

export class PinningKey {
  /** Public key in base32. */
  readonly key: string
  readonly #seed: Buffer
  readonly #privateKey: KeyObject

  /** `seed` has 32 random bytes. */
  constructor(seed: Uint8Array) {
    this.#seed = Buffer.from(seed)
    this.#privateKey = privateKeyFrom(seed)
    this.key = base32.baseEncode(publicBytesOf(this.#privateKey))
  }

  token(permit: string): string {
    return `pin.${Buffer.concat([this.#seed, Buffer.from(permit.slice(2), 'hex')]).toString('base64url')}`
  }

  signNote(site: PinnedSite, note: Pick<PinNote, 'permit' | 'at' | 'pin'>): PinNote {
    const signature = sign(null, utf8(noteText(site, note)), this.#privateKey).toString('base64url')
    return { ...note, key: this.key, signature }
  }
}

/** Reads the value of an Authorization header. The caller checks the permit. */
export function readToken(header: string): { readonly key: PinningKey; readonly permit: string } | undefined {
  const text = /^bearer +pin\.([\w-]{130})$/i.exec(header)?.[1]
  if (text === undefined) return undefined
  const bytes = Buffer.from(text, 'base64url')
  return { key: new PinningKey(bytes.subarray(0, 32)), permit: `0x${bytes.toString('hex', 32)}` }
}

/** `source` is the one that the site follows, and `signText` signs for an account (EIP-191). */
export function noteOfAccount(
  site: PinnedSite,
  source: string,
  change: Pick<PinNote, 'at' | 'pin'>,
  signText: (text: string) => string,
): PinNote {
  const key = source.slice(0, -pinsDomain.length)
  const permit = signText(accountText(site, { ...change, key }))
  return { ...change, key, permit, signature: markOf(permit) }
}

/** Returns the account that answers for a note, or undefined for an invalid one. The caller checks its rights. */
export function signerOfPin(site: PinnedSite, note: PinNote): string | undefined {
  if (note.signature === markOf(note.permit)) return signerOfText(accountText(site, note), note.permit)
  return isSignedNote(site, note) ? signerOfPermit(site, note) : undefined
}

/** The note of an account repeats the first 64 bytes of the permit in place of a second signature. */
const markOf = (permit: string): string => Buffer.from(permit.slice(2, 130), 'hex').toString('base64url')

const accountText = (site: PinnedSite, note: Pick<PinNote, 'key' | 'at' | 'pin'>): string =>
  noteText(site, note, note.key)

/** Whether the key of the note has signed it. The caller checks the permit. */
export function isSignedNote(site: PinnedSite, note: PinNote): boolean {
  try {
    const key = publicKeyFrom(base32.baseDecode(note.key))
    return verify(null, utf8(noteText(site, note)), key, Buffer.from(note.signature, 'base64url'))
  } catch {
    return false
  }
}

function noteText(
  { network, name }: PinnedSite,
  { at, pin }: { at: number; pin?: Pin | undefined },
  key?: string,
): string {
  const fields = JSON.stringify([pin?.cid, pin?.name, pin?.origins, pin?.meta])
  return textToSign('INXT pin', { network, name, at, pin: fields, key })
}
