// An edge's signature of its owner: only an entry with a valid one counts (EdgeRegistry.sol).
//
// Anybody who pays a stake can register the peer key of another edge. So the edge's key signs the address of its
// owner together with chain and contract. The owner sends this signature with the registration, and every reader of
// the event can check it. If there are several owners, the newest signature counts, so an edge can change its owner
// without the consent of the old one.

import { verify } from 'node:crypto'
import { concatBytes, fromHex, utf8 } from '../../base/bytes.ts'
import { publicKeyFrom } from '../../base/ed25519.ts'

export interface OwnerClaim {
  readonly chainId: number
  /** Address of the EdgeRegistry. */
  readonly registry: string
  readonly owner: string
  /** In seconds since the epoch. */
  readonly signedAt: number
}

const domain = utf8('inxt/edge-owner/1\0')

/** The bytes that the edge's key signs. */
export function ownerClaimBytes({ chainId, registry, owner, signedAt }: OwnerClaim): Uint8Array {
  const number = (value: number, bytes: number): string => value.toString(16).padStart(2 * bytes, '0')
  const fields = `0x${number(chainId, 32)}${registry.slice(2)}${owner.slice(2)}${number(signedAt, 8)}`
  return concatBytes([domain, fromHex(fields.toLowerCase())!])
}

/** `peerKey` and `signature` as 0x and hexadecimal digits. */
export function isOwnerSigned(peerKey: string, claim: OwnerClaim, signature: string): boolean {
  return isSignedByEdge(peerKey, ownerClaimBytes(claim), signature)
}

export function isSignedByEdge(peerKey: string, bytes: Uint8Array, signature: string): boolean {
  return verify(null, bytes, publicKeyFrom(fromHex(peerKey)!), fromHex(signature)!)
}
