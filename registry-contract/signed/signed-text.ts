// Who signed a text for people (EIP-191, "personal_sign" in wallets).
//
// It uses the curve that libp2p has loaded already: `verifyMessage` of ethers costs an edge 25 MB.

import { secp256k1 } from '@noble/curves/secp256k1.js'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex } from '../../base/bytes.ts'

// The first signature computes a table. With the default window of 6 bits, that takes longer than all the signatures of
// a command.
secp256k1.Point.BASE.precompute(4)

export function hashOfText(signedText: string): Uint8Array {
  const text = Buffer.from(signedText)
  return keccak_256(Buffer.concat([Buffer.from(`\x19Ethereum Signed Message:\n${text.length}`), text]))
}

/** The key and the signature are 0x and hexadecimal digits. */
export function signText(privateKey: string, text: string): string {
  return signHash(privateKey, hashOfText(text))
}

export function signHash(privateKey: string, hash: Uint8Array): string {
  const secret = Buffer.from(privateKey.slice(2), 'hex')
  const bytes = secp256k1.sign(hash, secret, { prehash: false, format: 'recovered' })
  return `0x${toHex(bytes.subarray(1))}${(27 + bytes[0]!).toString(16)}`
}

/** Finding a signer takes 3 ms. A route finds that of a statement, and the table of statements checks it again. */
let last:
  | { readonly text: string; readonly signature: string; readonly signer: string | undefined }
  | undefined

/** `signature` is 65 bytes as 0x… hexadecimal. Returns the address as 0x… in lower case; undefined if it is invalid. */
export function signerOfText(text: string, signature: string): string | undefined {
  if (last?.text !== text || last.signature !== signature)
    last = { text, signature, signer: signerOfHash(hashOfText(text), signature) }
  return last.signer
}

/** Like contracts, it rejects the second form of a signature (EIP-2). */
export function signerOfHash(hash: Uint8Array, signature: string): string | undefined {
  const bytes = Buffer.from(signature.slice(2), 'hex')
  if (bytes.length !== 65) return undefined
  try {
    // The recovery bit is the last byte, as 0 and 1 or as 27 and 28; the library expects it first.
    const last = bytes[64]!
    const recovered = Buffer.concat([Buffer.of(last >= 27 ? last - 27 : last), bytes.subarray(0, 64)])
    if (secp256k1.Signature.fromBytes(recovered, 'recovered').hasHighS()) return undefined
    const point = secp256k1.Point.fromBytes(secp256k1.recoverPublicKey(recovered, hash, { prehash: false }))
    return `0x${toHex(keccak_256(point.toBytes(false).subarray(1)).subarray(-20))}`
  } catch {
    return undefined // the library throws for points that are not on the curve
  }
}
