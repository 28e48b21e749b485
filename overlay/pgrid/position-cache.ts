// Remembers which peers are responsible for which partitions, far more than the routing table holds, so that most
// queries take one hop.
//
// Exchanges report these positions anyway. Of each partition two near peers are kept. An outdated position costs one
// hop: either the peer forwards the query, or it is dropped because it did not help. Most positions are reported by
// other peers, so one informant can report only an eighth of them, and one peer of each partition.
// Rejected: a routing table with a reference to every partition, because each exchange copies and sorts it.

import type { PeerId } from '../peer-id.ts'
import { type GridKey, type Path, pathBitsMax } from './path.ts'
import type { Reference } from './view.ts'

type Position = {
  readonly reference: Reference
  /** The peer that reported the position, which may be its own. */
  readonly informant: PeerId
  readonly distanceMs: number
}

const peersMax = 2

export class PositionCache {
  readonly #partitionsMax: number
  readonly #positions = new Map<PeerId, Position>()
  /** The least recently used partition comes first. */
  readonly #partitions = new Map<Path, Position[]>()
  /** Number of partitions by path length. */
  readonly #lengths = new Uint16Array(pathBitsMax + 1)
  /** Number of positions that each informant reported about other peers. */
  readonly #reported = new Map<PeerId, number>()

  /** A partition takes about 600 bytes. */
  constructor(partitionsMax: number) {
    this.#partitionsMax = partitionsMax
  }

  get size(): number {
    return this.#positions.size
  }

  /** What a peer reports about itself always counts. Of other reports the highest revision counts. */
  add(reference: Reference, informant: PeerId, distanceMs: number): void {
    const { path, peer, revision } = reference
    const isFirsthand = informant === peer
    if (path === '') {
      if (isFirsthand) this.drop(peer)
      return
    }
    const known = this.#positions.get(peer)
    if (known !== undefined) {
      const { path: knownPath, revision: knownRevision } = known.reference
      const isSame = knownRevision === revision && knownPath === path && known.informant === peer
      if (isFirsthand ? isSame : revision <= knownRevision) return
    }
    if (!isFirsthand && (this.#reported.get(informant) ?? 0) >= this.#partitionsMax / 8) return
    if (isFirsthand) this.drop(peer)
    const position = { reference, informant, distanceMs }
    const rival = rivalOf(position, this.#partitions.get(path) ?? [])
    if (rival !== undefined && rival.distanceMs <= position.distanceMs) return
    if (rival !== undefined) this.drop(rival.reference.peer)
    this.drop(peer)
    this.#insert(position)
  }

  drop(peer: PeerId): void {
    const position = this.#positions.get(peer)
    if (position === undefined) return
    const { informant, reference } = position
    const { path } = reference
    this.#positions.delete(peer)
    const peers = this.#partitions.get(path)!
    peers.splice(peers.indexOf(position), 1)
    if (peers.length === 0) {
      this.#partitions.delete(path)
      this.#lengths[path.length]!--
    }
    if (informant !== peer) this.#count(informant, -1)
  }

  /** Returns the peers whose partition contains the key, and drops those that are not `isWanted`. */
  responsibleFor(key: GridKey, isWanted: (peer: PeerId) => boolean): Reference[] {
    const found: Reference[] = []
    for (let length = Math.min(key.length, pathBitsMax); length > 0; length--) {
      if (this.#lengths[length] === 0) continue
      const path = key.slice(0, length)
      const peers = this.#partitions.get(path)
      if (peers === undefined) continue
      this.#partitions.delete(path)
      this.#partitions.set(path, peers)
      for (const { reference } of [...peers])
        if (isWanted(reference.peer)) found.push(reference)
        else this.drop(reference.peer)
    }
    return found
  }

  #insert(position: Position): void {
    const { informant, reference } = position
    const { path, peer } = reference
    const peers = this.#partitions.get(path)
    // `push` would reserve room for many more.
    if (peers !== undefined) this.#partitions.set(path, [...peers, position])
    else {
      if (this.#partitions.size >= this.#partitionsMax) this.#dropOldest()
      this.#partitions.set(path, [position])
      this.#lengths[path.length]!++
    }
    this.#positions.set(peer, position)
    if (informant !== peer) this.#count(informant, 1)
  }

  #dropOldest(): void {
    const [oldest = []] = this.#partitions.values()
    for (const { reference } of [...oldest]) this.drop(reference.peer)
  }

  #count(informant: PeerId, change: 1 | -1): void {
    const reported = (this.#reported.get(informant) ?? 0) + change
    if (reported > 0) this.#reported.set(informant, reported)
    else this.#reported.delete(informant)
  }
}

/** The position that the new one would replace: of the same informant, otherwise the farthest if there are enough. */
function rivalOf({ informant }: Position, peers: readonly Position[]): Position | undefined {
  const same = peers.find(other => other.informant === informant)
  if (same !== undefined || peers.length < peersMax) return same
  return peers.reduce((far, other) => (other.distanceMs > far.distanceMs ? other : far))
}
