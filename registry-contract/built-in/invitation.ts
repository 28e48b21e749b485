// An invitation to a private network, as one word that people copy.
//
// It holds a secret from which the key of the invitation is derived. The chain knows only the address of that key, and
// the guest signs with it, so the secret never travels. The keys of some edges let the guest verify what they answer.
//
//   inxt1_ base64url( role:1  chain id:8  secret:16  count:1  (IPv4:4 port:2 key:32)…  settings in JSON  checksum:4 )

import { createHash } from 'node:crypto'
import * as v from 'valibot'
import { concatBytes, equalBytes, fromHex, toHex, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { parseJson, wholeNumber } from '../../base/schema.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import type { ChainPeer } from './blocks.ts'
import { decodePeers, encodePeer, peerBytes } from './edge-urls.ts'

/** The index of a role is its number in Members.sol. */
export const roles = ['none', 'publisher', 'edge'] as const
export type Role = Exclude<(typeof roles)[number], 'none'>

export interface Invitation {
  readonly role: Role
  readonly chainId: number
  readonly secret: Uint8Array
  readonly edges: readonly ChainPeer[]
  /** Certificate authority for a new edge; empty for the default. */
  readonly authority: string
  /** Contact that a new edge gives the certificate authority. May be empty. */
  readonly contact: string
  /** Networks in which a new edge allows origins. */
  readonly privateNetworks?: string | undefined
  /** Lets a guest find and verify later edges. */
  readonly chain?: ChainMarks
}

/** Identifies a chain, using truncated hashes. */
export interface ChainMarks {
  readonly suffix: string
  readonly genesis: string
  /** A removed edge could continue the chain from before its removal, but that chain would lack this block. */
  readonly newest?: { readonly number: number; readonly hash: string }
}

export const invitationPrefix = 'inxt1_'
export const partnerInvitationPrefix = 'inxtpartner1_'
export const secretBytes = 16
const edgesMax = 3
/** Length of a block hash in an invitation: 0x and 16 bytes. */
const hashLength = 34
const headBytes = 10 + secretBytes

const sha256 = (bytes: Uint8Array): Uint8Array => createHash('sha256').update(bytes).digest()
const checksumOf = (bytes: Uint8Array): Uint8Array => sha256(bytes).subarray(0, 4)
const numberBytes = (value: number, bytes: number): Uint8Array =>
  fromHex(value.toString(16).padStart(2 * bytes, '0'))!

/** Returns the secp256k1 private key. */
export function invitationKey({ secret }: Pick<Invitation, 'secret'>): string {
  return `0x${toHex(sha256(concatBytes([utf8('inxt/invitation/1\0'), secret])))}`
}

/** `newest` is omitted only while the network is being created, when block 0 is the only block. */
export function chainOf({ suffix, builtIn }: Addresses, newest?: ChainMarks['newest']): ChainMarks {
  return {
    suffix,
    genesis: builtIn!.genesis.slice(0, hashLength),
    ...(newest && { newest: { number: newest.number, hash: newest.hash.slice(0, hashLength) } }),
  }
}

export function formatInvitation({
  role,
  chainId,
  secret,
  edges,
  authority,
  contact,
  privateNetworks,
  chain,
}: Invitation): string {
  const named = edges.slice(0, edgesMax)
  const added = [chain?.suffix, chain?.genesis, chain?.newest?.number, chain?.newest?.hash, privateNetworks]
  const body = concatBytes([
    Uint8Array.of(roles.indexOf(role)),
    numberBytes(chainId, 8),
    secret,
    Uint8Array.of(named.length),
    ...named.map(encodePeer),
    utf8(JSON.stringify([authority, contact, ...added.slice(0, added.findLastIndex(Boolean) + 1)])),
  ])
  return invitationPrefix + Buffer.concat([body, checksumOf(body)]).toString('base64url')
}

/**
 * Also reads the invitation in a link to the dashboard. Ignores white space, which mail programs add. Throws Fault
 * input/invalid, which never quotes the text.
 */
export function parseInvitation(text: string): Invitation {
  const word = text.replace(/\s/g, '').replace(/^https?:[^#]*#(join|device)\//, '')
  if (word.startsWith(partnerInvitationPrefix))
    throw new Fault('input/invalid', 'this invitation is for a partner, and not for a member or a server', {
      hint: 'Use it in your own network: inxt partner add INVITATION',
    })
  const bytes = Buffer.from(word.slice(invitationPrefix.length), 'base64url')
  const body = bytes.subarray(0, -4)
  const [role, count = 0] = [roles[body[0] ?? 0], body[headBytes - 1]]
  const settingsAt = headBytes + count * peerBytes
  const isWhole = word.startsWith(invitationPrefix) && equalBytes(checksumOf(body), bytes.subarray(-4))
  if (!isWhole || role === undefined || role === 'none' || count === 0 || body.length < settingsAt) {
    throw new Fault('input/invalid', 'the invitation is incomplete or has a wrong character', {
      hint:
        `Copy the whole string that begins with ${invitationPrefix}, or ask for a new one.` +
        (word.startsWith(invitationPrefix) ? '' : ' An open network needs none: use `inxt network add`.'),
    })
  }
  const edges = decodePeers(body.subarray(headBytes, settingsAt))
  const shortHash = v.nullish(v.pipe(v.string(), v.length(hashLength)))
  const settings = v.tuple([
    v.string(),
    v.string(),
    v.nullish(v.string()),
    shortHash,
    v.nullish(wholeNumber),
    shortHash,
    v.optional(v.string()),
  ])
  const [authority, contact, suffix, genesis, number, hash, privateNetworks] = parseJson(
    settings,
    `${body.subarray(settingsAt)}`,
    'input/invalid',
    'the invitation',
  )
  const newest = typeof number === 'number' && hash && { newest: { number, hash } }
  const secret = Uint8Array.from(body.subarray(9, 9 + secretBytes))
  return {
    role,
    chainId: Number(body.readBigUInt64BE(1)),
    secret,
    edges,
    authority: authority!,
    contact: contact!,
    ...(privateNetworks && { privateNetworks }),
    ...(suffix && genesis && { chain: { suffix, genesis, ...newest } }),
  }
}
