// Real structure state machines on a virtual network with the real codec and one virtual clock.
//
// Membership is simplified: every peer learns of a start or a failure after `noticeMs`. So is the
// synchronisation of replicas, which the query half of the product does: each peer periodically copies the
// records of a random replica. Records are unsigned, because no part of this simulation checks signatures.

import { createHash } from 'node:crypto'
import { integerBelow, type Random, seededRandom } from '../../base/random.ts'
import { type PeerId, peerIdOf } from '../../overlay/peer-id.ts'
import { gridKeyOf } from '../../overlay/pgrid/key.ts'
import { covers } from '../../overlay/pgrid/path.ts'
import type { Member } from '../../overlay/pgrid/structure/members.ts'
import { Structure, type StructureEffect } from '../../overlay/pgrid/structure/structure.ts'
import type { StructureTuning } from '../../overlay/pgrid/structure/structure-options.ts'
import { decodeStructure, encodeStructure } from '../../overlay/pgrid/structure/structure-wire.ts'
import { MemoryPartition } from '../../overlay/pgrid/testing-partition.ts'
import type { SignedRecord } from '../../overlay/records/record.ts'
import { randomOfPeer, VirtualTime } from '../virtual-time.ts'

export type SimulatedNode = {
  readonly id: PeerId
  readonly random: Random
  machine: Structure
  partition: MemoryPartition
  isRunning: boolean
  wakeSetAt: number
  sentFrames: number
  sentBytes: number
}

export type StructureWorldOptions = {
  seed: number
  size: number
  tuning: StructureTuning
  noticeMs?: number
  syncMs?: number
}

const address = { host: '10.0.0.1', port: 7000 }
const latencyMs = 5

export class StructureWorld extends VirtualTime {
  readonly nodes: SimulatedNode[]
  readonly random: Random
  readonly #options: Required<StructureWorldOptions>
  readonly #byId: Map<PeerId, SimulatedNode>
  readonly #gridKeys = new Map<string, string>()
  /** Every peer knows all running peers. */
  #members = new Map<PeerId, Member>()
  #memberList: readonly Member[] = []

  constructor(options: StructureWorldOptions) {
    super()
    this.#options = { noticeMs: 500, syncMs: 2000, ...options }
    this.random = seededRandom(options.seed)
    this.nodes = Array.from({ length: options.size }, (_, index) => {
      const id = peerIdOf(createHash('sha256').update(`tree ${index}`).digest())
      const random = randomOfPeer(options.seed, index)
      const partition = new MemoryPartition(this.gridKeyOf)
      const counts = { isRunning: false, wakeSetAt: Number.POSITIVE_INFINITY, sentFrames: 0, sentBytes: 0 }
      return { id, random, partition, machine: this.#machine(id, random, partition), ...counts }
    })
    this.#byId = new Map(this.nodes.map(node => [node.id, node]))
  }

  readonly gridKeyOf = (key: string): string => this.#gridKeys.getOrInsertComputed(key, () => gridKeyOf(key))

  /** Starts a peer with only the records in its store. */
  start(node: SimulatedNode): void {
    node.machine = this.#machine(node.id, node.random, node.partition)
    node.isRunning = true
    node.wakeSetAt = Number.POSITIVE_INFINITY
    this.#setWake(node)
    this.#notice()
    this.#sync(node)
  }

  kill(node: SimulatedNode): void {
    node.isRunning = false
    this.#notice()
  }

  running(): SimulatedNode[] {
    return this.nodes.filter(node => node.isRunning)
  }

  /** Stores the record at up to `copies` of the responsible peers. */
  store(record: SignedRecord, copies: number): void {
    const responsibleNodes = this.responsibleFor(record.key)
    for (let i = 0; i < copies && responsibleNodes.length > 0; i++)
      responsibleNodes.splice(integerBelow(this.random, responsibleNodes.length), 1)[0]!.partition.put(record)
  }

  responsibleFor(key: string): SimulatedNode[] {
    return this.running().filter(node => covers(node.machine.self().path, this.gridKeyOf(key)))
  }

  /** Returns the virtual ms until `isDone` holds, which is checked every `stepMs`, or `Infinity` after `limitMs`. */
  runUntil(isDone: () => boolean, limitMs: number, stepMs = 100): number {
    const startAt = this.now
    while (this.now < startAt + limitMs) {
      if (isDone()) return this.now - startAt
      this.run(stepMs)
    }
    return isDone() ? this.now - startAt : Number.POSITIVE_INFINITY
  }

  #machine(peer: PeerId, random: Random, partition: MemoryPartition): Structure {
    const members = { all: () => this.#memberList, get: (id: PeerId) => this.#members.get(id) }
    return new Structure(
      { tuning: this.#options.tuning, self: { peer, ...address }, random, partition, members },
      this.now,
    )
  }

  #notice(): void {
    this.at(this.now + this.#options.noticeMs, () => {
      const running = this.running()
      if (running.length === this.#members.size && running.every(({ id }) => this.#members.has(id))) return
      this.#memberList = running.map(({ id }) => ({ id, ...address }))
      this.#members = new Map(this.#memberList.map(member => [member.id, member]))
      for (const node of running) this.#do(node, node.machine.membersChanged(this.now))
    })
  }

  #sync(node: SimulatedNode): void {
    this.at(this.now + this.#options.syncMs * (0.5 + this.random.next()), () => {
      if (!node.isRunning) return
      const replicas = node.machine.replicas()
      const other = this.#byId.get(replicas[integerBelow(this.random, replicas.length)]?.peer ?? '')
      const { path } = node.machine.self()
      if (other?.isRunning)
        for (const record of other.partition.range(path, undefined, other.partition.count(path)))
          node.partition.put(record)
      this.#sync(node)
    })
  }

  #do(node: SimulatedNode, effects: readonly StructureEffect[]): void {
    for (const effect of effects) {
      if (effect.do === 'emit') continue
      const bytes = encodeStructure(effect.message)
      const to = this.#byId.get(effect.to)!
      node.sentFrames++
      node.sentBytes += bytes.length
      this.at(this.now + latencyMs * (1 + this.random.next()), () => {
        if (to.isRunning) this.#do(to, to.machine.receive(decodeStructure(bytes), node.id, this.now))
      })
    }
    this.#setWake(node)
  }

  #setWake(node: SimulatedNode): void {
    if (!node.isRunning) return
    this.setWakeTimer(node, node.machine.wakeAt(), () => {
      if (node.isRunning) this.#do(node, node.machine.wake(this.now))
    })
  }
}
