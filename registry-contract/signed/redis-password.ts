// The password by which programs use the values of a site: its terms, signed by whoever may use them (EIP-191).
// Any edge can check it, and none stores it.
//
//   password = end in seconds . generation . "e" for one edge or "a" for all . signature
//
// Passwords that release 0.2.0 signed are still in programs. They lack the two middle parts, and are of generation 0.

import { LRUCache } from 'lru-cache'
import { textToSign } from '../../base/signed-texts.ts'
import { isLabel } from '../names/label.ts'
import { signerOfText } from './signed-text.ts'

export interface PasswordTerms {
  readonly name: string
  /** Expiry in ms since the epoch; always a whole second. */
  readonly untilAt: number
  /** Absent in a password without the middle parts. */
  readonly binding?: PasswordBinding | undefined
}

export interface PasswordBinding {
  readonly network: string
  /** Peer id of the only edge that accepts the password. If undefined, every admitted edge does. */
  readonly edge: string | undefined
  /** The owner revokes all passwords by raising the generation on chain. */
  readonly generation: number
}

export interface ValuePassword {
  /** Address in lower case. */
  readonly signer: string
  readonly untilAt: number
  readonly generation: number
}

export function passwordText({ name, untilAt, binding }: PasswordTerms): string {
  const bound = binding && {
    network: binding.network,
    edge: binding.edge ?? 'any',
    generation: binding.generation,
  }
  return textToSign('INXT values', { name, until: new Date(untilAt), ...bound })
}

/** `signature` is that of `passwordText`. */
export function encodePassword({ untilAt, binding }: PasswordTerms, signature: string): string {
  const bound = binding === undefined ? [] : [binding.generation, binding.edge === undefined ? 'a' : 'e']
  const bytes = Buffer.from(signature.slice(2), 'hex')
  return [(untilAt / 1000).toString(36), ...bound, bytes.toString('base64url')].join('.')
}

/** A signature takes milliseconds to check, and some programs connect for each request. */
const signers = new LRUCache<string, string>({ max: 1000 })
const passwordPattern = /^([0-9a-z]{1,8})\.(?:(\d{1,9})\.([ae])\.)?([A-Za-z0-9_-]{87})$/

/** A password for another name, network or edge yields a signer who owns nothing. The caller checks the terms. */
export function decodePassword(
  name: string,
  password: string,
  here: { readonly network: string; readonly edge: string },
): ValuePassword | undefined {
  const [, date, count = '0', receiver, signature] = passwordPattern.exec(password) ?? []
  if (date === undefined || !isLabel(name)) return undefined
  const untilAt = 1000 * Number.parseInt(date, 36)
  const generation = Number(count)
  const edge = receiver === 'e' ? here.edge : undefined
  const binding = receiver === undefined ? undefined : { network: here.network, edge, generation }
  const hex = `0x${Buffer.from(signature!, 'base64url').toString('hex')}`
  const text = passwordText({ name, untilAt, binding })
  const signer = signers.get(hex + text) ?? signerOfText(text, hex)
  signers.set(hex + text, signer)
  return signer === undefined ? undefined : { signer, untilAt, generation }
}
