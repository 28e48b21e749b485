// The password by which programs use the values of a site: a date, and the owner's signature of it (EIP-191). Any edge
// can check it, and none stores it.

import { isLabel } from '../../registry-contract/names/label.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'

export interface ValuePassword {
  /** Lower-case address that signed. */
  readonly signer: string
  /** ms since the epoch. */
  readonly untilAt: number
}

export function passwordText(name: string, untilAt: number): string {
  return `INXT values\nname: ${name}\nuntil: ${new Date(untilAt).toISOString()}`
}

/** `signature` is that of `passwordText`; the date must be a whole second. */
export function encodePassword(untilAt: number, signature: string): string {
  const bytes = Buffer.from(signature.slice(2), 'hex')
  return `${(untilAt / 1000).toString(36)}.${bytes.toString('base64url')}`
}

/** Undefined for anything but a signature. Whether the signer owns the name, and the date, are for the caller. */
export function decodePassword(name: string, password: string): ValuePassword | undefined {
  const [, date, signature] = /^([0-9a-z]{1,8})\.([A-Za-z0-9_-]{87})$/.exec(password) ?? []
  if (date === undefined || !isLabel(name)) return undefined
  const untilAt = 1000 * Number.parseInt(date, 36)
  if (untilAt > 8.64e15) return undefined
  const signer = signerOfText(
    passwordText(name, untilAt),
    `0x${Buffer.from(signature!, 'base64url').toString('hex')}`,
  )
  return signer === undefined ? undefined : { signer, untilAt }
}
