// Gossip of an edge over UDP: which members are alive and, from the round trips of the same frames, how far
// away.

import { realClock } from '../../base/io/clock.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { updateCoordinates } from '../../overlay/coordinates/measure-by-pings.ts'
import { Coordinates } from '../../overlay/coordinates/update-coordinates.ts'
import type { Identity } from '../../overlay/io/identity.ts'
import { openDriver } from '../../overlay/io/udp-driver.ts'
import { openSocket } from '../../overlay/io/udp-socket.ts'
import {
  decodeFrame,
  encodeFrame,
  isPlausibleFrame,
  type Message,
} from '../../overlay/membership/frame-format.ts'
import { Membership } from '../../overlay/membership/membership.ts'
import type { MembershipEvent } from '../../overlay/membership/membership-event.ts'
import type { Gossip } from '../../overlay/overlay.ts'
import { type Address, parseAddress } from '../../overlay/peer-address.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { coordinatesTuning, membershipTuning } from '../../overlay/protocol-options.ts'
import type { Verify } from '../../overlay/signature.ts'
import { type EdgeContext, overlayListenAddress } from '../../services/edge-context.ts'
import { openOwnFailures } from './failure-file.ts'

/**
 * Throws `net/port-taken`. `onMembers` is called for every change of membership, and `onUnanswered` for a member that
 * does not answer this edge's own pings.
 */
export async function openGossip(
  context: EdgeContext,
  at: Address,
  { id, sign }: Identity,
  verify: Verify,
  onMembers: () => void,
  onUnanswered: (peer: PeerId) => void,
): Promise<Gossip> {
  const { settings, log, meter, stack } = context
  const { failures, notePlannedStop } = await openOwnFailures(context)
  const udp = await openSocket(at, overlayListenAddress(settings))
  const startedAt = realClock.now()
  const tuning = coordinatesTuning(settings)
  const coordinates = new Coordinates({ tuning, random: realRandom, self: id })
  const rttMs = (peer: PeerId): number | undefined =>
    peer === id ? 0 : coordinates.predictMs(peer, realClock.now())
  const membership = new Membership(
    {
      tuning: membershipTuning(settings),
      // After a restart it must be higher than what other members remember of the last run.
      self: { ...at, id, incarnation: Math.floor(startedAt / 1000) },
      random: realRandom,
      sign,
      verify,
      coordinate: () => coordinates.own(),
      predictRttMs: rttMs,
    },
    startedAt,
  )
  const pingListeners: Parameters<Gossip['onPing']>[0][] = []
  let isRefreshDue = false
  /** An incarnation that rose during an outage would override the suspicion, and so hide the failure. */
  const onHeard = (now: number): void => {
    failures.heard(now)
    if (!isRefreshDue || failures.mayBeSuspected(now)) return
    isRefreshDue = false
    driver.run(membership.refresh(now))
  }
  const onEvent = (event: MembershipEvent): void => {
    if (event.kind === 'sampled') for (const listener of pingListeners) listener(event.member.id, event.rttMs)
    const effects = updateCoordinates(coordinates, membership, event, realClock.now())
    if (effects.length > 0) driver.run(effects)
    // Otherwise TCP would still be backing off when the member returns.
    if (event.kind === 'silent') onUnanswered(event.member.id)
    if (event.kind === 'refuted') failures.refuted(realClock.now())
    if (event.kind === 'placed' || event.kind === 'sampled') onHeard(realClock.now())
    else if (event.kind === 'refused') meter.count(`membership.refused.${event.reason}`)
    else if (event.kind === 'indirect') onUnanswered(event.member.id)
    else {
      const { id: peer, host, port } = event.member
      const level = ['joined', 'failed', 'left'].includes(event.kind) ? 'info' : 'debug'
      log[level]({ peer, at: `${host}:${port}` }, `member ${event.kind}`)
      onMembers()
    }
  }
  const codec = {
    encode: (message: Message) => encodeFrame(message, sign),
    decode: (bytes: Uint8Array) => decodeFrame(bytes, verify),
  }
  const driver = openDriver({
    udp,
    machine: membership,
    codec,
    clock: realClock,
    meter,
    onEvent,
    isPlausible: (bytes, from) => isPlausibleFrame(bytes, from, at),
    isMember: from => membership.isMemberAddress(from),
  })
  const leave = (): void => driver.run(membership.leave())
  stack.defer(async () => {
    leave()
    await driver.close()
  })
  const bootstrap = settings['overlay.bootstrap'].split(',').filter(Boolean).map(parseAddress)
  driver.run(membership.join(bootstrap, realClock.now()))
  return {
    membership,
    coordinates,
    rttMs,
    onPing: listener => void pingListeners.push(listener),
    blame: peer => driver.run(membership.reportUnreachable(peer, realClock.now())),
    isSilent: peer => membership.isSilent(peer),
    hearsNobody: () => failures.hearsNobody(realClock.now()),
    returnShare: () => failures.share(realClock.now()),
    refresh: () => void (isRefreshDue = true),
    join: addresses => driver.run(membership.join([...bootstrap, ...addresses], realClock.now())),
    leave() {
      void notePlannedStop()
      leave()
      onMembers()
    },
  }
}
