// The state of a member, and which of two states takes precedence.
//
// In SWIM (Das, Gupta, Motivala 2002, §4.2) only the member itself may raise its incarnation. Here a signature
// enforces this: the member signs its id, address and incarnation. Other members can only add a status, suspect
// or dead, to an incarnation that the member announced. `left` is signed by the member as well.
//
// States are ordered by (incarnation, status), so merging takes the maximum: every member reaches the same
// state in whatever order and however often updates arrive. In the paper `dead` overrides every incarnation; a
// peer that was wrongly declared dead or that restarted could then never return under its key.

import { concatBytes, utf8 } from '../../base/bytes.ts'
import { type Address, hostBytes } from '../peer-address.ts'
import { type PeerId, publicKeyOf } from '../peer-id.ts'
import type { Sign, Verify } from '../signature.ts'

/** Within one incarnation, a later status in this list overrides an earlier one. */
export const statuses = ['alive', 'suspect', 'dead', 'left'] as const
export type MemberStatus = (typeof statuses)[number]

export const incarnationMax = 0xffff_ffff

export type Member = Address & {
  readonly id: PeerId
  /** 32 bits. Starts at the Unix time in seconds, and increases with each refutation. */
  readonly incarnation: number
  readonly status: MemberStatus
  /** The member signs all other fields. Of the status, it signs only whether it has left. */
  readonly signature: Uint8Array
}

/** The state of a member as it is broadcast. */
export type Update = Member & {
  /** A `suspect` update has the short ids of up to `accusersMax` members that found the member silent. */
  readonly accusers?: readonly number[]
}

/** Fits in four bits. */
export const accusersMax = 15

/** 32 bits of the key, enough to tell accusers apart. */
export function shortIdOf(id: PeerId): number {
  const [a, b, c, d] = publicKeyOf(id)
  return ((a! << 24) | (b! << 16) | (c! << 8) | d!) >>> 0
}

/** Whether the member belongs to the group. A suspected member does until its timeout is over. */
export function isLive(member: Member): boolean {
  return member.status === 'alive' || member.status === 'suspect'
}

/** Whether `claim` replaces `known`: a strict total order on (incarnation, status). */
export function overrides(
  claim: Pick<Member, 'incarnation' | 'status'>,
  known: Pick<Member, 'incarnation' | 'status'>,
): boolean {
  if (claim.incarnation !== known.incarnation) return claim.incarnation > known.incarnation
  return statuses.indexOf(claim.status) > statuses.indexOf(known.status)
}

const domain = utf8('inxt/member/1\0')

/** The signed bytes: a domain tag, then key, address, incarnation, and whether the member has left. */
export function signedBytes(member: Omit<Member, 'signature'>): Uint8Array {
  const rest = new DataView(new ArrayBuffer(7))
  rest.setUint16(0, member.port)
  rest.setUint32(2, member.incarnation)
  rest.setUint8(6, member.status === 'left' ? 1 : 0)
  return concatBytes([domain, publicKeyOf(member.id), hostBytes(member.host), new Uint8Array(rest.buffer)])
}

export function signMember(member: Omit<Member, 'signature'>, sign: Sign): Member {
  const { id, host, port, incarnation, status } = member
  return { id, host, port, incarnation, status, signature: sign(signedBytes(member)) }
}

export function hasValidSignature(member: Member, verify: Verify): boolean {
  return verify(publicKeyOf(member.id), signedBytes(member), member.signature)
}
