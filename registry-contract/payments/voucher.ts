// A voucher: what an edge earned in a span, signed by the approvers of the accounts that pay (EdgePayments.sol).
//
// It is structured data (EIP-712). Edges sign and check it with @noble/curves, since they never load ethers.

import { secp256k1 } from '@noble/curves/secp256k1.js'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { concatBytes, fromHex, toHex, utf8 } from '../../base/bytes.ts'

export interface Bill {
  /** The address of the account is in lower case. */
  readonly payer: string
  /** The unit is INXT wei. */
  readonly amount: bigint
}

export interface Voucher {
  /** This numbers the edge's entry in the EdgeRegistry. */
  readonly entry: number
  /** The payee is the payout address of the entry, in lower case. */
  readonly payee: string
  /** The paid use starts at this second since the epoch. */
  readonly start: number
  /** This second is no longer included. */
  readonly end: number
  readonly bills: readonly Bill[]
}

/** The contract that pays. */
export interface VoucherDomain {
  readonly chainId: number
  /** This is the address of EdgePayments. */
  readonly contract: string
}

/** Wallets that sign with ethers need these types. */
export const voucherTypes = {
  Voucher: [
    { name: 'entry', type: 'uint48' },
    { name: 'payee', type: 'address' },
    { name: 'start', type: 'uint40' },
    { name: 'end', type: 'uint40' },
    { name: 'bills', type: 'Bill[]' },
  ],
  Bill: [
    { name: 'payer', type: 'address' },
    { name: 'amount', type: 'uint96' },
  ],
}

const text = (type: string): string => toHex(keccak_256(utf8(type)))
const billType = 'Bill(address payer,uint96 amount)'
const billHash = text(billType)
const voucherHash = text(
  `Voucher(uint48 entry,address payee,uint40 start,uint40 end,Bill[] bills)${billType}`,
)
const domainHash = text('EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)')
const [nameHash, versionHash] = [text('INXT EdgePayments'), text('1')]

/** One word of 32 bytes as hexadecimal digits. */
function word(value: bigint | number | string): string {
  const digits = typeof value === 'string' ? value.replace(/^0x/, '').toLowerCase() : value.toString(16)
  return digits.padStart(64, '0')
}

function hashOf(...words: readonly (bigint | number | string)[]): string {
  return toHex(keccak_256(fromHex(words.map(word).join(''))!))
}

/** Returns the digest that approvers sign. */
export function voucherDigest({ chainId, contract }: VoucherDomain, voucher: Voucher): Uint8Array {
  const { entry, payee, start, end, bills } = voucher
  const domain = hashOf(domainHash, nameHash, versionHash, chainId, contract)
  const all = hashOf(...bills.map(({ payer, amount }) => hashOf(billHash, payer, amount)))
  const message = hashOf(voucherHash, entry, payee, start, end, all)
  return keccak_256(concatBytes([Uint8Array.of(0x19, 0x01), fromHex(domain)!, fromHex(message)!]))
}

/** The edge signs this text to ask for approvals. The digest binds it to one voucher, contract and chain. */
export function requestText(domain: VoucherDomain, voucher: Voucher): string {
  const total = voucher.bills.reduce((sum, { amount }) => sum + amount, 0n)
  const digest = toHex(voucherDigest(domain, voucher))
  return `INXT: collect the earnings of edge entry ${voucher.entry}\nINXT wei: ${total}\nvoucher: 0x${digest}`
}

/** Returns the address that signed `requestText` (EIP-191), or undefined. */
export function requesterOf(domain: VoucherDomain, voucher: Voucher, signature: string): string | undefined {
  const request = requestText(domain, voucher)
  return signerOf(keccak_256(utf8(`\x19Ethereum Signed Message:\n${request.length}${request}`)), signature)
}

/** 65 bytes as 0x and hexadecimal digits, as Ethereum writes signatures. */
export function signDigest(digest: Uint8Array, privateKey: Uint8Array): string {
  const signed = secp256k1.sign(digest, privateKey, { prehash: false, format: 'recovered' })
  return `0x${toHex(signed.subarray(1))}${(27 + signed[0]!).toString(16)}`
}

/** The address of a public or private key. */
export function addressOfKey(privateKey: Uint8Array): string {
  return addressOf(secp256k1.getPublicKey(privateKey, false))
}

function addressOf(publicKey: Uint8Array): string {
  return `0x${toHex(keccak_256(publicKey.subarray(1)).subarray(12))}`
}

/** The address that signed; undefined for anything that is no signature. */
export function signerOf(digest: Uint8Array, signature: string): string | undefined {
  const bytes = /^0x[0-9a-f]{130}$/.test(signature) ? fromHex(signature)! : undefined
  const recovery = (bytes?.[64] ?? 0) - 27
  if (bytes === undefined || (recovery !== 0 && recovery !== 1)) return undefined
  try {
    const recovered = concatBytes([Uint8Array.of(recovery), bytes.subarray(0, 64)])
    const key = secp256k1.recoverPublicKey(recovered, digest, { prehash: false })
    return addressOf(secp256k1.Point.fromBytes(key).toBytes(false))
  } catch {
    return undefined // r or s is out of range
  }
}

/** Identifies approvers as PaymentAccounts.sol does: 24 bytes. `keys` are addresses in ascending order. */
export function approversId(needed: number, keys: readonly string[]): string {
  const packed = needed.toString(16).padStart(2, '0') + keys.map(word).join('')
  return `0x${toHex(keccak_256(fromHex(packed)!).subarray(0, 24))}`
}
