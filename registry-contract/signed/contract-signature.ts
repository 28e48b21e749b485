// Signatures of accounts that are contracts, such as a Safe (ERC-1271). The contract decides what it accepts.

import { toHex } from '../../base/bytes.ts'
import { hashOfText, signerOfText } from './signed-text.ts'

/** Selector of `isValidSignature(bytes32,bytes)`, and also its return value for a valid signature. */
const selector = '0x1626ba7e'
const word = (value: number): string => value.toString(16).padStart(64, '0')

/** The limit allows a Safe with twenty signers. */
export const signaturePattern = /^0x(?:[0-9a-fA-F]{2}){0,1300}$/

/** Returns the result of `eth_call`, or undefined if the contract reverts. */
export type CallView = (call: { readonly to: string; readonly data: string }) => Promise<string | undefined>

/** `account` is in lower case, and may be a key or a contract. */
export async function isSignedBy(
  account: string,
  text: string,
  signature: string,
  callView: CallView,
): Promise<boolean> {
  if (!signaturePattern.test(signature)) return false
  if (signerOfText(text, signature) === account) return true
  const digits = signature.slice(2)
  const padded = digits.padEnd(64 * Math.ceil(digits.length / 64), '0')
  const data = selector + toHex(hashOfText(text)) + word(64) + word(digits.length / 2) + padded
  return (await callView({ to: account, data })) === selector.padEnd(66, '0')
}
