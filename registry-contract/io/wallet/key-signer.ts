// Signs texts, typed data and transactions with a key that signs digests.
//
// A Wallet of ethers would first compute a table for its own copy of the curve, and converts a transaction between
// bytes and hexadecimal digits several times.

import { RLP } from '@ethereumjs/rlp'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { getAddress } from 'ethers/address'
import type { TypedDataDomain, TypedDataField } from 'ethers/hash'
import { fromHex, toHex } from '../../../base/bytes.ts'
import { assert } from '../../../base/fault.ts'
import { addressOfKey } from '../../signed/account-address.ts'
import { hashOfText, signHash } from '../../signed/signed-text.ts'
import type { Call } from './contract-reader.ts'

/** A transaction of EIP-1559 without an access list. */
export interface TransactionFields extends Call {
  readonly type: 2
  readonly chainId: number
  readonly nonce: number
  readonly gasLimit: number
  readonly maxFeePerGas: number | bigint
  readonly maxPriorityFeePerGas: number | bigint
}

/** Signs with a key that this process need not have. Wallets of ethers fit. */
export interface KeySigner {
  readonly address: string
  signMessage(text: string): Promise<string>
  signTypedData(
    domain: TypedDataDomain,
    types: Record<string, TypedDataField[]>,
    message: Record<string, unknown>,
  ): Promise<string>
  signTransaction(fields: TransactionFields): Promise<string>
}

export function privateKeySigner(privateKey: string): KeySigner {
  return digestSigner(addressOfKey(privateKey), async digest => signHash(privateKey, digest))
}

/** `sign` returns r, s and v (27 or 28) as 0x and hexadecimal digits. */
export function digestSigner(address: string, sign: (digest: Uint8Array) => Promise<string>): KeySigner {
  return {
    address: getAddress(address),
    signMessage: text => sign(hashOfText(text)),
    async signTypedData(domain, types, message) {
      const { TypedDataEncoder } = await import('ethers/hash')
      return sign(bytesOf(TypedDataEncoder.hash(domain, types, message)))
    },
    async signTransaction(fields) {
      const payload = payloadOf(fields)
      const signature = await sign(keccak_256(envelope(payload)))
      const r = BigInt(signature.slice(0, 66))
      const s = BigInt(`0x${signature.slice(66, 130)}`)
      const yParity = Number.parseInt(signature.slice(130), 16) - 27
      return `0x${toHex(envelope([...payload, yParity, r, s]))}`
    },
  }
}

type Payload = (number | bigint | Uint8Array | never[])[]

function payloadOf(fields: TransactionFields): Payload {
  return [
    fields.chainId,
    fields.nonce,
    fields.maxPriorityFeePerGas,
    fields.maxFeePerGas,
    fields.gasLimit,
    // A mistyped address must not become another one, or a deployment.
    fields.to === undefined ? new Uint8Array() : bytesOf(getAddress(fields.to)),
    BigInt(fields.value ?? 0),
    bytesOf(fields.data),
    [],
  ]
}

/** EIP-2718 puts the type before the payload. */
function envelope(payload: Payload): Uint8Array {
  return Buffer.concat([Buffer.of(2), RLP.encode(payload)])
}

function bytesOf(hex: string): Uint8Array {
  const bytes = fromHex(hex)
  assert(bytes !== undefined, 'calls and digests are hexadecimal')
  return bytes
}
