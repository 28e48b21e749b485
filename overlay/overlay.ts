// What the other parts of an edge can ask of its running overlay: members, round trips, records and messages.

import type { KeyObject } from 'node:crypto'
import type { OverlayStatus } from '../base/api/edge.ts'
import type { Coordinate } from './coordinates/coordinate.ts'
import type { Coordinates } from './coordinates/update-coordinates.ts'
import type { PeerChannel } from './io/peer-channel.ts'
import type { Member } from './membership/member.ts'
import type { Membership } from './membership/membership.ts'
import type { Address } from './peer-address.ts'
import type { PeerId } from './peer-id.ts'
import type { Records } from './records/records.ts'
import type { Sign } from './signature.ts'

export interface Gossip {
  readonly membership: Pick<
    Membership,
    'self' | 'members' | 'live' | 'routable' | 'routableMember' | 'awareness'
  >
  readonly coordinates: Pick<Coordinates, 'between' | 'stats' | 'measuredMs' | 'of'>
  /** Returns the measured or predicted round trip from here: 0 for this peer, and undefined if it is unknown. */
  rttMs(peer: PeerId): number | undefined
  /** Calls `listener` whenever a member answers a ping. */
  onPing(listener: (peer: PeerId, rttMs: number) => void): void
  /** Reports a failed request to this peer, which is then probed soon. */
  blame(peer: PeerId): void
  /** Returns whether the peer is suspected, and has not answered this one either. */
  isSilent(peer: PeerId): boolean
  /** Returns whether no member has been heard for some periods. Suspecting them all can take a minute. */
  hearsNobody(): boolean
  /** Returns the part of its DNS answers that this edge asks for after a failure, or undefined for all. */
  returnShare(): number | undefined
  /** Makes all members read the condition of this edge again, as soon as one of them is heard. */
  refresh(): void
  /** Announces that this peer leaves. No edge names it any more, itself included; its records and connections stay. */
  leave(): void
  /** Joins through these edges and those of `overlay.bootstrap`, whenever no member is alive. */
  join(addresses: readonly Address[]): void
}

export interface Overlay extends Omit<Gossip, 'membership' | 'coordinates'> {
  readonly peer: PeerId
  readonly publicKey: Uint8Array
  /** The private key, for pinned TLS. */
  readonly key: KeyObject
  self(): Member
  /**
   * Members that routes can be built on: alive and not flapping, without this peer. Returns the same array
   * until something changes.
   */
  routable(): readonly Member[]
  /** Returns the peers that have recently announced that they leave. */
  departed(): readonly PeerId[]
  /** Returns the coordinate of any peer, this one included, or undefined if no recent one is known. */
  coordinateOf(peer: PeerId): Coordinate | undefined
  /** Returns the round trip from here, if it was measured recently. */
  measuredMs(peer: PeerId): number | undefined
  readonly records: Records
  readonly channel: PeerChannel
  /**
   * Encrypts a message that only `to` can open, and only for the same `purpose`. Throws `bytes/malformed` for
   * an invalid peer id.
   */
  seal(to: PeerId, plaintext: Uint8Array, purpose: string): Uint8Array
  /** Signs with this peer's key. The signed data must begin with a label that states its purpose. */
  readonly sign: Sign
  /** Throws `bytes/malformed` if the message is not for this peer and `purpose`. */
  openSealed(box: Uint8Array, purpose: string): Uint8Array
  /** Call this when the registered edges or `requiresKeys` may have changed. */
  registryChanged(): void
  status(): OverlayStatus
}
