// Extended DNS errors (RFC 8914): why an answer failed, or how it was made. Clients such as `dig` show them.

import { optionCodes } from './edns.ts'
import type { EdnsOption } from './rdata.ts'

/** INFO-CODEs of the IANA registry that the resolver uses. */
export const reasons = {
  unsupportedAlgorithm: 1,
  unsupportedDigest: 2,
  staleAnswer: 3,
  forged: 4,
  bogus: 6,
  signatureExpired: 7,
  signatureNotYetValid: 8,
  keyMissing: 9,
  signaturesMissing: 10,
  proofMissing: 12,
  blocked: 15,
  filtered: 17,
  prohibited: 18,
  staleMissing: 19,
  notSupported: 21,
  noReachableAuthority: 22,
  invalidData: 24,
  unsupportedIterations: 27,
  synthesized: 29,
} as const

export interface Reason {
  readonly code: number
  /** Human-readable detail; empty if the code is enough. */
  readonly text: string
}

/** Longer texts would only enlarge answers. */
const textBytesMax = 200

export function reasonOption({ code, text }: Reason): EdnsOption {
  const bytes = Buffer.from(text, 'utf8').subarray(0, textBytesMax)
  return {
    code: optionCodes.extendedError,
    bytes: Buffer.concat([Uint8Array.of(code >>> 8, code & 0xff), bytes]),
  }
}
