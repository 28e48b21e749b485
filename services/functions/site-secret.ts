// A secret value for the functions of a site, signed by the owner of the name (EIP-191).
//
// Edges pass secrets on to each other. The signature keeps an edge from inventing one, and the date in it from bringing
// back an older value.

import { createHash } from 'node:crypto'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'

export interface SiteSecret {
  /** Functions read the secret under this name in `env`. */
  readonly key: string
  /** It is null for a removed secret. */
  readonly value: string | null
  /** The time is in ms since the epoch. */
  readonly at: number
  /** Secrets for edges of release 42b76520 name no network. */
  readonly network?: string | undefined
  /** Its 65 bytes are written as 0x and hexadecimal digits. */
  readonly signature: string
}

export const secretBytesMax = 8192
/** Secrets are sealed for an edge with this purpose (overlay/io/sealed-box.ts). */
export const secretsPurpose = 'secrets'
/** The name of a secret for previews begins with it. Edges of release 42b76520 drop such a secret. */
export const previewMark = 'preview:'
const keyPattern = /^(preview:)?[A-Za-z_]\w{0,99}$/

export const isSecretKey = (key: string): boolean => keyPattern.test(key)

/** The text contains a hash, because wallets show and keep what they sign. */
export function secretText(name: string, { key, value, at, network }: Omit<SiteSecret, 'signature'>): string {
  const hash = value === null ? 'removed' : createHash('sha256').update(value).digest('hex')
  const text = `INXT secret\nname: ${name}\nsecret: ${key}\nvalue: ${hash}\nat: ${new Date(at).toISOString()}`
  return network === undefined ? text : `${text}\nnetwork: ${network}`
}

/** Returns undefined for anything but a secret. It does not check the signature. */
export function parseSecret(json: unknown): SiteSecret | undefined {
  const { key, value, at, network, signature } = (json ?? {}) as Partial<SiteSecret>
  const isValue = value === null || (typeof value === 'string' && Buffer.byteLength(value) <= secretBytesMax)
  const isSigned = typeof signature === 'string' && /^0x[0-9a-fA-F]{130}$/.test(signature)
  if (typeof key !== 'string' || !isSecretKey(key) || !isValue || !isSigned) return undefined
  if (!Number.isSafeInteger(at) || at! < 0 || at! > 8.64e15) return undefined
  if (network === undefined) return { key, value, at: at!, signature }
  return typeof network === 'string' && network.length <= 100
    ? { key, value, at: at!, network, signature }
    : undefined
}

/** Returns the address that signed, in lower case, or undefined for an invalid signature. */
export function signerOfSecret(name: string, secret: SiteSecret): string | undefined {
  return signerOfText(secretText(name, secret), secret.signature)
}
