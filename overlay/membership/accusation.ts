// An accusation: a signed statement that a member did not answer a probe at one incarnation.
//
// The routing view (`flap-damping.ts`) counts distinct accusers, including accusations that other members pass on,
// because in a group of a thousand a member receives too few directly. The signature of the accuser limits a
// liar to one vote. An accusation names the incarnation and counts once per accuser, so replaying it has no
// effect. Lifeguard's confirmations are only unsigned tags on a suspicion: forging them shortens the timeout to
// that of SWIM at most, and signatures would leave no room in the frame for updates.

import { concatBytes, utf8 } from '../../base/bytes.ts'
import { type PeerId, publicKeyOf } from '../peer-id.ts'
import type { Sign, Verify } from '../signature.ts'

export type Accusation = {
  /** The accused member. */
  readonly id: PeerId
  readonly incarnation: number
  readonly accuser: PeerId
  /** The accuser signs the three fields above. */
  readonly signature: Uint8Array
}

const domain = utf8('inxt/accusation/1\0')

function signedBytes({ id, incarnation, accuser }: Omit<Accusation, 'signature'>): Uint8Array {
  const number = new Uint8Array(4)
  new DataView(number.buffer).setUint32(0, incarnation)
  return concatBytes([domain, publicKeyOf(id), number, publicKeyOf(accuser)])
}

export function signAccusation(claim: Omit<Accusation, 'signature'>, sign: Sign): Accusation {
  const { id, incarnation, accuser } = claim
  return { id, incarnation, accuser, signature: sign(signedBytes(claim)) }
}

export function isValidAccusation(accusation: Accusation, verify: Verify): boolean {
  return verify(publicKeyOf(accusation.accuser), signedBytes(accusation), accusation.signature)
}
