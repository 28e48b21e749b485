// Data-driven construction of the trie (VLDB 2005): peers split by load and number of replicas, with even and
// very uneven keys.
//
// 1024 peers bring ten keys each, and each key starts at n_min random peers; n_min 5, delta_max 10 · n_min.
// Time is counted in rounds: a peer starts an exchange when its pause is over, and exchanges without effect
// double the pause, as in the product. The first exchanges after a move are with peers on the same path, later
// half of them are random; an exchange continues with up to two closer references of the partner. All exchanges
// are counted until 99 % of the bits of the final paths exist; notifications about a move are not exchanges.
// They are compared with the closed-form costs of the paper, summed over the splits of the same trie. In the
// ideal division the peers are proportional to the keys, with at least n_min on each side. The deviation is the
// root mean square difference from it over the partitions, divided by the mean. Hops are those of look-ups of
// existing keys from random peers, longest match first.

import { integerBelow, type Random, sample, seededRandom } from '../../base/random.ts'
import { gridKeyOf } from '../../overlay/pgrid/key.ts'
import { commonBits, type GridKey, type Path, pathBitsMax } from '../../overlay/pgrid/path.ts'
import {
  byData,
  decide,
  descend,
  type PeerState,
  peersAfter,
} from '../../overlay/pgrid/structure/exchange.ts'
import { fairShare, splitChances } from '../../overlay/pgrid/structure/split-chances.ts'
import { type Figure, mean } from '../scenario.ts'
import { exchangesOf } from './partitioning.ts'
import type { Section } from './section.ts'

type Peer = {
  path: Path
  /** Number of peers at the same path; an estimate while the group is too large to be known completely. */
  peers: number
  readonly keys: Set<GridKey>
  readonly references: Set<Peer>[]
  /** Replicas, and the peers above and below on the same path. */
  readonly near: Set<Peer>
  /** Rounds between exchanges; `due` is the round of the next one. */
  gap: number
  due: number
}

const nMin = 5
const deltaMax = 10 * nMin
const keysEach = 10
const referencesMax = 10
const replicasMax = 64
const stepsMax = 2
const toldMax = 32
/** Exchanges without effect double the pause up to this value, as in the product. */
const gapMax = 16
const roundsMax = 60
const rule = byData({ nMin, deltaMax, bitsMax: pathBitsMax, replicasMax })

const fractionBits = (x: number): GridKey =>
  Math.floor(Math.min(x, 1 - 2 ** -48) * 2 ** 48)
    .toString(2)
    .padStart(48, '0')

const distributions: { readonly [name: string]: (random: Random) => GridKey } = {
  uniform: random => fractionBits(random.next()),
  Zipf: random => fractionBits(1e4 ** (random.next() - 1)), // density 1/x over four decades
  Pareto: random => fractionBits(((1 - random.next()) ** (-1 / 1.5) - 1) / 100),
  domains: random => gridKeyOf(`name/inxt/${domain(random)}`),
}

/** Words of syllables, one in four of two words, like host names. */
export function domain(random: Random): string {
  const pick = (text: string): string => text[integerBelow(random, text.length)]!
  const word = (): string => {
    let text = ''
    for (let i = 2 + integerBelow(random, 3); i > 0; i--)
      text += pick('bcdfghjlmmnnprrsssttvw') + pick('aaeeeiiou')
    return text
  }
  return random.next() < 0.25 ? `${word()}-${word()}` : word()
}

export const dataDriven: Section = {
  name: 'data-driven',
  isHeadline: true,
  description:
    'Peers split where there are many records, with even and uneven keys, and look-ups stay short.',
  simulate(seed, size) {
    const count = size === 'small' ? 256 : 1024
    const hops: number[] = []
    const figures = Object.entries(distributions).flatMap(([name, draw]): Figure[] => {
      const grid = new Grid(count, seededRandom(seed), draw)
      const exchanges = grid.build()
      const { depth, loadRatio, deviation, least, paperCost } = grid.shape()
      hops.push(grid.hops(size === 'small' ? 500 : 5000))
      return [
        { name: `${name}: mean depth`, value: depth, min: 1, max: 40 },
        {
          name: '  exchanges per peer and bit of depth',
          value: exchanges / count / depth,
          min: 0,
          max: size === 'small' ? 2 : 1.4,
          paper: `0.7 to 1.4; its sum here ${paperCost.toFixed(2)}`,
        },
        { name: '  largest load over mean load', value: loadRatio, min: 1, max: 6 },
        { name: '  deviation of peers per partition', value: deviation, min: 0, max: 0.5 },
        { name: '  minimum peers of a partition', value: least, min: 3, max: count },
        { name: '  mean hops', value: hops.at(-1)!, min: 0, max: Math.log2(count), paper: '< log2 n' },
      ]
    })
    return { figures, headline: { hopsMean: mean(hops) } }
  },
}

class Grid {
  readonly #peers: Peer[]
  readonly #keys: GridKey[]
  readonly #random: Random
  #bits = 0
  #exchanges = 0

  constructor(count: number, random: Random, draw: (random: Random) => GridKey) {
    this.#random = random
    this.#keys = Array.from({ length: count * keysEach }, () => draw(random)).sort()
    this.#peers = Array.from({ length: count }, () => {
      const known = { keys: new Set<GridKey>(), references: [], near: new Set<Peer>() }
      return { path: '', peers: count, ...known, gap: 1, due: 0 }
    })
    for (const key of this.#keys) for (const peer of sample(random, this.#peers, nMin)) peer.keys.add(key)
  }

  /** Returns the number of exchanges until 99 % of the final bits existed. */
  build(): number {
    const bitsAt: [exchanges: number, bits: number][] = []
    for (let round = 0; round < roundsMax; round++)
      for (const peer of this.#peers) {
        if (peer.due > round) continue
        peer.due = round + peer.gap
        peer.gap = Math.min(2 * peer.gap, gapMax)
        const isClose = peer.near.size > 0 && (peer.gap <= 2 || this.#random.next() < 0.5)
        const pool = isClose ? [...peer.near] : this.#peers
        const other = pool[integerBelow(this.#random, pool.length)]!
        if (other !== peer) this.#onExchange(peer, other, 0)
        bitsAt.push([this.#exchanges, this.#bits])
      }
    return bitsAt.find(([, bits]) => bits >= 0.99 * this.#bits)![0]
  }

  #onExchange(a: Peer, b: Peer, step: number): void {
    this.#exchanges++
    const [ofA, ofB] = [knownTo(a), knownTo(b)]
    this.#learn(a, ofB)
    this.#learn(b, ofA)
    if (a.path.startsWith(b.path) || b.path.startsWith(a.path)) this.#decide(a, b)
    this.#exchangeKeys(a, b)
    const common = commonBits(a.path, b.path)
    if (a.gap > 4 || step >= stepsMax || common === a.path.length) return
    const next = best(
      ofB.filter(peer => peer !== a),
      a.path,
      common,
    )
    if (next.length > 0) this.#onExchange(a, next[integerBelow(this.#random, next.length)]!, step + 1)
  }

  /** Replicas use the keys of both, as after a comparison. */
  #decide(a: Peer, b: Peer): void {
    const keys = [...a.keys, ...b.keys]
    const [mine, theirs] = [a, b].map(peer => meeterOf(peer, a.path === b.path ? keys : peer.keys)) as [
      PeerState,
      PeerState,
    ]
    const after = decide(mine, theirs, this.#random.next(), rule)
    this.#move(a, mine, after.a)
    this.#move(b, theirs, after.b)
    if (a.path === b.path) a.peers = b.peers = (a.peers + b.peers) / 2
  }

  #move(peer: Peer, before: PeerState, path: Path): void {
    if (path === before.path) return
    const all = knownTo(peer)
    const localState = (at: Path) => standingOf(at, all, peer.keys)
    const next = { path, peers: peersAfter(before, path, nMin), ...localState(path) }
    const after = descend(next, localState, nMin, this.#random)
    this.#bits += after.path.length - before.path.length
    Object.assign(peer, { path: after.path, peers: after.peers, gap: 1, due: 0 })
    const near = [...peer.near]
    // Peers that are notified and kept their position must decide as well.
    for (const other of sample(this.#random, near, toldMax))
      if (other.path !== peer.path && peer.path.startsWith(other.path))
        Object.assign(other, { gap: 1, due: 0 })
    peer.near.clear()
    this.#learn(peer, near)
  }

  /** Leaves each peer with the keys of its path, provided that the other peer or a reference takes the rest. */
  #exchangeKeys(a: Peer, b: Peer): void {
    for (const [peer, other] of [
      [a, b],
      [b, a],
    ] as const)
      for (const key of peer.keys) {
        if (key.startsWith(peer.path)) continue
        const level = commonBits(peer.path, key)
        const home = best([other, ...(peer.references[level] ?? [])], key, level)[0]
        if (!home) continue
        home.keys.add(key)
        peer.keys.delete(key)
      }
    if (a.path !== b.path) return
    for (const key of a.keys) b.keys.add(key)
    for (const key of b.keys) a.keys.add(key)
  }

  #learn(peer: Peer, others: readonly Peer[]): void {
    for (const other of others) {
      if (other === peer) continue
      const level = commonBits(peer.path, other.path)
      const isApart = level < peer.path.length && level < other.path.length
      const known = isApart ? (peer.references[level] ??= new Set()) : peer.near
      peer.near.delete(other)
      known.add(other)
      if (known.size > (isApart ? referencesMax : 2 * replicasMax))
        known.delete([...known][integerBelow(this.#random, known.size)]!)
    }
  }

  shape(): { depth: number; loadRatio: number; deviation: number; least: number; paperCost: number } {
    const groups = Map.groupBy(this.#peers, ({ path }) => path)
    const sizes = [...groups.values()].map(peers => peers.length)
    const loads = [...groups.keys()].map(path => this.#under(path).length).filter(load => load > 0)
    const ideal = new Map(this.#ideal('', this.#peers.length, this.#keys))
    const gaps = [...ideal].map(([path, peers]) => {
      const here = this.#peers.reduce((sum, peer) => {
        if (peer.path.startsWith(path)) return sum + 1
        return path.startsWith(peer.path) ? sum + 2 ** (peer.path.length - path.length) : sum
      }, 0)
      return (here - peers) ** 2
    })
    return {
      depth: this.#bits / this.#peers.length,
      loadRatio: Math.max(...loads) / mean(loads),
      deviation: Math.sqrt(mean(gaps)) / mean([...ideal.values()]),
      least: Math.min(...sizes),
      paperCost: this.#costUnder('', this.#peers, this.#keys) / this.#bits,
    }
  }

  /**
   * Returns how many exchanges the paper's probabilities need for the splits of this trie, by the closed form of each
   * split.
   */
  #costUnder(path: Path, peers: readonly Peer[], keys: readonly GridKey[]): number {
    const sides = ['0', '1'].map(bit => peers.filter(peer => peer.path.startsWith(path + bit)))
    if (sides.every(side => side.length === 0)) return 0
    const under = ['0', '1'].map(bit => keys.filter(key => key.startsWith(path + bit)))
    const share = fairShare(under[0]!.length, under[1]!.length, peers.length, nMin)
    const below = [0, 1].map(side => this.#costUnder(path + side, sides[side]!, under[side]!))
    return peers.length * exchangesOf(splitChances(share).both) + below[0]! + below[1]!
  }

  #ideal(path: Path, peers: number, keys: readonly GridKey[]): [Path, number][] {
    if (peers < 2 * nMin || (keys.length <= deltaMax && peers < 4 * nMin) || path.length >= 40)
      return [[path, peers]]
    const zeros = keys.filter(key => key.startsWith(`${path}0`))
    const ones = keys.filter(key => key.startsWith(`${path}1`))
    const share = fairShare(zeros.length, ones.length, peers, nMin)
    return [
      ...this.#ideal(`${path}0`, peers * share, zeros),
      ...this.#ideal(`${path}1`, peers * (1 - share), ones),
    ]
  }

  #under(path: Path): readonly GridKey[] {
    return this.#keys.filter(key => key.startsWith(path))
  }

  hops(count: number): number {
    const all = Array.from({ length: count }, () => {
      const key = this.#keys[integerBelow(this.#random, this.#keys.length)]!
      let at = this.#peers[integerBelow(this.#random, this.#peers.length)]!
      for (let hops = 0; ; hops++) {
        if (key.startsWith(at.path)) return hops
        const [next] = best(
          [...(at.references[commonBits(at.path, key)] ?? [])],
          key,
          commonBits(at.path, key),
        )
        if (!next) return pathBitsMax // a level without references counts as the worst case
        at = next
      }
    })
    return mean(all)
  }
}

function knownTo(peer: Peer): Peer[] {
  return [peer, ...peer.near, ...peer.references.flatMap(level => [...level])]
}

/** Peers are counted individually where that is possible. */
function meeterOf({ path, peers, near }: Peer, keys: Iterable<GridKey>): PeerState {
  const known = 1 + [...near].filter(other => other.path.startsWith(path)).length
  return { path, peers: peers > replicasMax ? Math.round(peers) : known, ...standingOf(path, near, keys) }
}

function standingOf(path: Path, known: Iterable<Peer>, keys: Iterable<GridKey>) {
  const sides = (texts: Iterable<string>): [zeros: number, ones: number] => {
    const counts: [number, number] = [0, 0]
    for (const text of texts)
      if (text.length > path.length && text.startsWith(path)) counts[Number(text[path.length])]!++
    return counts
  }
  const [zeros, ones] = sides(keys)
  return { zeros, ones, below: sides(Array.from(known, peer => peer.path)) }
}

/** The peers that share most bits with `key`, and more than `common`. */
function best(peers: readonly Peer[], key: GridKey, common: number): Peer[] {
  return peers
    .filter(({ path }) => commonBits(path, key) > common)
    .sort((a, b) => commonBits(b.path, key) - commonBits(a.path, key))
}
