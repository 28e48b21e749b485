// The overlay of an edge: its identity, gossip over UDP, and the P-Grid over libp2p, in which all edges store
// records.

import { join } from 'node:path'
import type { OverlayStatus } from '../../base/api/edge.ts'
import { toHex } from '../../base/bytes.ts'
import { realClock } from '../../base/io/clock.ts'
import { setDetour } from '../../base/io/pinned/detours.ts'
import { memoize } from '../../base/memoize.ts'
import { noLabel } from '../../overlay/coordinates/coordinate.ts'
import { openIdentity } from '../../overlay/io/identity.ts'
import { openHost } from '../../overlay/io/libp2p-host.ts'
import { PeerChannel } from '../../overlay/io/peer-channel.ts'
import { openSealedBox, sealBox } from '../../overlay/io/sealed-box.ts'
import type { Member } from '../../overlay/membership/member.ts'
import type { Overlay } from '../../overlay/overlay.ts'
import { type PeerId, publicKeyOf } from '../../overlay/peer-id.ts'
import type { ValidationOptions } from '../../overlay/records/validate-record.ts'
import { createVerify } from '../../overlay/signature.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import { type EdgeContext, overlayListenAddress } from '../../services/edge-context.ts'
import { withPeer } from '../../services/live-edges.ts'
import { openGossip } from './gossip.ts'
import { type Grid, openGrid } from './pgrid.ts'

/**
 * Throws `net/port-taken`, `state/broken` for the identity, `state/locked` for the records. `onChange` is
 * called for every change of membership.
 */
export async function openOverlay(
  context: EdgeContext,
  onChange: () => void,
  trust: Omit<ValidationOptions, 'verify'>,
  registry: Pick<Registry, 'edges'> = { edges: () => [] },
  requiresKeys = (): boolean => false,
  isPrivate = false,
): Promise<Overlay> {
  const { settings, folder, stack } = context
  const at = { host: settings['edge.address'], port: settings['overlay.port'] }
  const identity = await openIdentity(join(folder, 'identity.pem'))
  const verify = createVerify()
  let members = (): readonly Member[] => []
  let rttMs = (_: PeerId): number | undefined => undefined
  const channel = createChannel(
    context,
    registry,
    isPrivate,
    () => members(),
    peer => rttMs(peer),
  )
  const listenHost = overlayListenAddress(settings)
  const host = await openHost({
    identity,
    ...at,
    listenHost,
    prepare: (node, port) => channel.attach(node, port),
  })
  stack.defer(() => host.close())
  let grid: Grid | undefined
  const onMembers = (): void => {
    grid?.membersChanged()
    onChange()
  }
  const gossip = await openGossip(context, at, identity, verify, onMembers, peer => {
    if (!channel.routes.broken().has(peer)) channel.routes.doubt(peer)
  })
  members = () => gossip.membership.live()
  rttMs = gossip.rttMs
  const admitted = memoize(
    () => (requiresKeys() ? registry.edges() : undefined),
    edges => edges && new Set(edges.map(edge => withPeer(edge).peer)),
  )
  grid = await openGrid(context, { ...identity, ...at }, host, gossip, { verify, ...trust }, admitted)
  const { membership, coordinates, ...commands } = gossip
  const memberStatus = (
    { id, host, status: standing }: Member,
    routable: ReadonlySet<PeerId>,
    now: number,
  ): OverlayStatus['members'][number] => {
    const isRouted = id === identity.id || routable.has(id)
    const predicted = coordinates.between(identity.id, id, now) ?? null
    return {
      peer: id,
      host,
      standing,
      isRouted,
      rttMs: { predicted, measured: coordinates.measuredMs(id, now) ?? null },
    }
  }
  return {
    ...commands,
    peer: identity.id,
    publicKey: identity.publicKey,
    key: identity.key,
    self: () => membership.self(),
    routable: () => membership.routable(),
    departed: () => [...membership.members()].flatMap(({ id, status }) => (status === 'left' ? id : [])),
    coordinateOf: peer => coordinates.of(peer, realClock.now()),
    measuredMs: peer => coordinates.measuredMs(peer, realClock.now()),
    records: grid.records,
    registryChanged: () => void (requiresKeys() && grid.membersChanged()),
    channel,
    seal: (to, plaintext, purpose) => sealBox(plaintext, publicKeyOf(to), purpose),
    sign: identity.sign,
    openSealed: (box, purpose) => openSealedBox(box, identity.key, purpose),
    status() {
      const { error, cluster, refused } = coordinates.stats()
      const now = realClock.now()
      const routable = new Set(membership.routable().map(({ id }) => id))
      const all = [membership.self(), ...membership.members()]
      return {
        members: all.map(member => memberStatus(member, routable, now)),
        stretch: membership.awareness(),
        coordinate: { error, cluster: cluster === noLabel ? '' : cluster.toString(16), refused },
        grid: grid.status(),
      }
    },
  }
}

function createChannel(
  { log }: EdgeContext,
  registry: Pick<Registry, 'edges'>,
  isPrivate: boolean,
  members: () => readonly Member[],
  rttMs: Overlay['rttMs'],
): PeerChannel {
  const addresses = memoize(
    () => registry.edges(),
    edges =>
      new Map(edges.map(edge => [withPeer(edge).peer, { host: edge.address, port: edge.overlayPort }])),
  )
  const channel: PeerChannel = new PeerChannel({
    isPrivate,
    rttMs,
    livePeers: () => members().flatMap(({ id, host }) => (addresses().get(id)?.host === host ? id : [])),
    addressOf: peer => addresses().get(peer),
    onRoute(peer, isRelayed) {
      const edge = addresses().get(peer)?.host
      if (isRelayed) log.info({ edge }, 'the route to an edge is broken, and a third edge relays')
      else log.info({ edge }, 'the route to an edge is no longer relayed')
      setDetour(`0x${toHex(publicKeyOf(peer))}`, isRelayed ? () => channel.connect(peer, 'api') : undefined)
    },
    onBug: err => log.error({ err }, 'a request of another edge failed because of a bug'),
  })
  return channel
}
