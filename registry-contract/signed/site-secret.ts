// A secret value for the functions of a site, signed by a member or a key that may set it (EIP-191).
//
// Edges pass secrets on to each other. The signature keeps an edge from inventing one, and the time in it from bringing
// back an older value. That time orders the values of a secret, as base/ordered-time.ts describes.

import { createHash } from 'node:crypto'
import * as v from 'valibot'
import { textToSign } from '../../base/signed-texts.ts'
import { signerOfText } from './signed-text.ts'

export const secretBytesMax = 8192
/** Purpose under which secrets are sealed for an edge (overlay/io/sealed-box.ts). */
export const secretsPurpose = 'secrets'
/** Name prefix of secrets for previews. */
export const previewMark = 'preview:'
const keyPattern = /^(preview:)?[A-Za-z_]\w{0,99}$/

const siteSecret = v.object({
  /** Name of the secret in a function's `env`. */
  key: v.pipe(v.string(), v.regex(keyPattern)),
  /** Null for a removed secret. */
  value: v.nullable(v.pipe(v.string(), v.maxBytes(secretBytesMax))),
  /** In ms since the epoch, within the range of a Date. */
  at: v.pipe(v.number(), v.safeInteger(), v.minValue(0), v.maxValue(8.64e15)),
  /** Absent in stored secrets that were signed for release 0.2.0. Only their signers could add it. */
  network: v.optional(v.pipe(v.string(), v.maxLength(100))),
  signature: v.pipe(v.string(), v.regex(/^0x[0-9a-fA-F]{130}$/)),
})

export type SiteSecret = Readonly<v.InferOutput<typeof siteSecret>>

/** The text contains a hash, because wallets show and keep what they sign. */
export function secretText(name: string, { key, value, at, network }: Omit<SiteSecret, 'signature'>): string {
  const hash = value === null ? 'removed' : createHash('sha256').update(value).digest('hex')
  return textToSign('INXT secret', { name, secret: key, value: hash, at: new Date(at), network })
}

/** Returns undefined for anything but a secret. It does not check the signature. */
export function parseSecret(json: unknown): SiteSecret | undefined {
  const { success, output } = v.safeParse(siteSecret, json)
  return success ? output : undefined
}

/** Returns the address that signed, in lower case, or undefined for an invalid signature. */
export function signerOfSecret(name: string, secret: SiteSecret): string | undefined {
  return signerOfText(secretText(name, secret), secret.signature)
}

/** Present in every function's `env`. */
export const reservedEnvNames = ['KV', 'ASSETS']

/** Whether functions can have a text under this name in `env`. */
export function isEnvName(name: unknown): boolean {
  return typeof name === 'string' && /^[A-Za-z_]\w{0,99}$/.test(name) && !reservedEnvNames.includes(name)
}
