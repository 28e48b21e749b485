// Events of the membership protocol.

import type { Member } from './member.ts'

/**
 * Why a frame or an update was ignored. `source`: the frame came from another address than its sender's.
 * `misdirected`: it was meant for another address. `replayed`: it is a copy. `stranger`: its sender, or this
 * incarnation of the sender, is unknown; the frame is still answered.
 */
export type Refusal = 'forged' | 'full' | 'source' | 'misdirected' | 'replayed' | 'stranger'

export type MembershipEvent =
  /** A `refreshed` member is alive again or has another address. `refuted` means that this peer refuted a suspicion. */
  | { kind: 'joined' | 'suspected' | 'failed' | 'left' | 'refreshed' | 'refuted'; member: Member }
  /** The suspected member has not answered this peer's own ping either. */
  | { kind: 'silent'; member: Member }
  /** The member was removed from the routing view because of many accusers, or added to it again. */
  | { kind: 'damped' | 'restored'; member: Member }
  /** The member answered a ping. Its coordinate is 0 to 64 opaque bytes. */
  | { kind: 'sampled'; member: Member; rttMs: number; coordinate: Uint8Array }
  /** The member pinged this peer and sent its coordinate. */
  | { kind: 'placed'; member: Member; coordinate: Uint8Array }
  /** The member answered a helper, but has not answered this peer. */
  | { kind: 'indirect'; member: Member }
  | { kind: 'refused'; reason: Refusal }
