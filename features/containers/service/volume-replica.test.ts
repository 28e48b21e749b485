// Replicas on a virtual clock, with their disks and messages in memory. reconciler.test.ts runs programs on them.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { seededRandom } from '../../../base/random.ts'
import type { Vote } from '../../../services/lease.ts'
import { TestNetwork } from '../../../services/testing-host.ts'
import type { Copy } from '../../../services/volume-copy.ts'
import { type CopyStore, VolumeReplica } from './volume-replica.ts'

/** State that survives a machine's restart. */
class Disk implements CopyStore {
  rows: readonly string[] = []
  vote: Vote = { epoch: 0 }
  copies: (Copy & { readonly rows: readonly string[] })[] = []
  isOwn = false
  readonly #reach: (peer: string) => Promise<Disk>

  constructor(reach: (peer: string) => Promise<Disk>) {
    this.#reach = reach
  }

  saveVote(vote: Vote): boolean {
    this.vote = vote
    return true
  }

  async restore(): Promise<void> {
    this.rows = this.copies.at(-1)?.rows ?? []
  }

  async hasChanged(): Promise<boolean> {
    return this.rows !== this.copies.at(-1)!.rows
  }

  async add(about: Omit<Copy, 'id'>): Promise<void> {
    this.copies.push({ ...about, id: `${about.epoch} ${about.index}`, rows: this.rows })
    this.isOwn = true
  }

  async fetch(peer: string, isWanted: (copy: Copy) => boolean): Promise<void> {
    const copy = (await this.#reach(peer)).copies.at(-1)
    if (copy === undefined) throw new Fault('content/missing', 'no copy')
    if (!isWanted(copy)) return
    this.copies.push(copy)
    this.isOwn = false
  }

  async remove(ids: readonly string[]): Promise<void> {
    this.copies = this.copies.filter(({ id }) => !ids.includes(id))
  }
}

/** A client writes at every machine that holds the lease. */
class Servers extends TestNetwork {
  readonly replicas = new Map<string, VolumeReplica>()
  readonly cutOff = new Set<string>()
  readonly confirmed: string[] = []
  isFetchBroken = false
  readonly #dead = new Set<string>()
  readonly #disks = new Map<string, Disk>()
  #lists: readonly [published: readonly string[], standbys: readonly string[]] = [[], []]

  constructor() {
    super()
    this.#turn()
  }

  /** Takes one letter per machine. */
  list(published: string, standbys = ''): void {
    this.#lists = [[...published], [...standbys]]
    for (const replica of this.replicas.values()) replica.follow({ machines: this.#lists[0] }, this.#lists[1])
  }

  open(...peers: readonly string[]): void {
    for (const self of peers) {
      this.#dead.delete(self)
      const reach = async (peer: string): Promise<Disk> => {
        await this.#travel()
        if (this.isFetchBroken || !this.#reaches(self, peer)) throw new Fault('net/unreachable', 'no answer')
        return this.#disks.get(peer)!
      }
      const replica = new VolumeReplica({
        self,
        clock: this.clock,
        date: () => this.clock.now(),
        random: seededRandom(self.charCodeAt(0)),
        store: this.#disks.get(self) ?? this.#disks.set(self, new Disk(reach)).get(self)!,
        outlivesEdge: true,
        send: (peer, message) => {
          if (!this.#dead.has(self) && this.#reaches(self, peer))
            void this.#travel().then(() => this.replicas.get(peer)?.receive(message, self))
        },
        onError: error => assert.ok(error instanceof Fault, error as Error),
      })
      this.replicas.set(self, replica)
      replica.follow({ machines: this.#lists[0] }, this.#lists[1])
      replica.isAble = true
    }
  }

  /** Returns a function that sets the disk back to what it has now, with a row that no copy has. */
  snapshot(peer: string): () => void {
    const disk = this.#disks.get(peer)!
    const { rows, vote, copies, isOwn } = disk
    const kept = { rows: [...rows, 'unconfirmed'], vote, copies: [...copies], isOwn }
    return () => void Object.assign(disk, kept)
  }

  wipe(peer: string): void {
    this.#disks.delete(peer)
  }

  kill(peer: string): void {
    const replica = this.replicas.get(peer)!
    this.#dead.add(peer)
    this.replicas.delete(peer)
    void replica.close()
  }

  async suspend(peer: string): Promise<void> {
    const replica = this.replicas.get(peer)!
    assert.ok(await replica.staysOnStop())
    void replica.suspend().then(() => replica.close().then(() => this.replicas.delete(peer)))
    await this.pass(1000)
    assert.ok(!this.replicas.has(peer))
  }

  get holders(): string {
    return [...this.replicas].flatMap(([peer, { holds }]) => (holds ? peer : [])).join('')
  }

  /** Fails unless this machine alone confirms rows, and has all that were ever confirmed. */
  async assertWriter(peer: string): Promise<void> {
    const { length } = this.confirmed
    await this.pass(2000)
    assert.equal(this.holders, peer)
    assert.ok(this.confirmed.length > length)
    const { rows } = this.#disks.get(peer)!
    assert.deepEqual(
      this.confirmed.filter(row => !rows.includes(row)),
      [],
    )
  }

  #turn(): void {
    assert.ok(this.holders.length < 2)
    for (const [peer, replica] of this.replicas) {
      if (!replica.mayRun) replica.leave()
      if (replica.holds) this.#write(peer, replica).catch(() => {})
    }
    this.clock.after(250, () => this.#turn())
  }

  async #write(peer: string, replica: VolumeReplica): Promise<void> {
    await replica.take()
    const [disk, row] = [this.#disks.get(peer)!, `${peer} ${this.clock.now()}`]
    disk.rows = [...disk.rows, row]
    await replica.barrier()()
    this.confirmed.push(row)
  }

  #reaches(from: string, to: string): boolean {
    return this.replicas.has(to) && this.cutOff.has(from) === this.cutOff.has(to)
  }

  #travel(): Promise<void> {
    return new Promise(resolve => this.clock.after(1, resolve))
  }
}

async function started(machines: string): Promise<Servers> {
  const servers = new Servers()
  servers.list(machines)
  servers.open(...machines)
  await servers.pass(8000)
  await servers.assertWriter('a')
  return servers
}

test('a sole machine resumes at once after a restart', async () => {
  const servers = await started('a')
  await servers.suspend('a')
  servers.open('a')
  assert.equal(servers.holders, 'a')
  await servers.assertWriter('a')
})

test('the members wait for a holder that restarts, and replace one that stays down', async () => {
  const servers = await started('abc')
  const { epoch } = servers.replicas.get('a')!.head!
  await servers.suspend('a')
  await servers.pass(17_000)
  assert.deepEqual([servers.holders, servers.replicas.get('b')!.awaitsHolder], ['', true])
  servers.open('a')
  assert.ok(servers.replicas.get('a')!.mayRun)
  await servers.assertWriter('a')
  assert.deepEqual(
    [servers.replicas.get('a')!.head!.epoch, servers.replicas.get('b')!.awaitsHolder],
    [epoch, false],
  )
  await servers.suspend('a')
  await servers.pass(22_000)
  await servers.assertWriter('b')
  servers.open('a')
  await servers.pass(500)
  assert.ok(!servers.replicas.get('a')!.mayRun)
  await servers.assertWriter('b')
})

test('a former holder that returns without a connection confirms nothing', async () => {
  const servers = await started('abc')
  servers.kill('a')
  servers.cutOff.add('a')
  await servers.pass(15_000)
  servers.open('a')
  await servers.assertWriter('b')
  await servers.pass(12_000)
  assert.ok(!servers.replicas.get('a')!.mayRun)
  servers.cutOff.clear()
  await servers.pass(5000)
  await servers.assertWriter('b')
})

for (const machines of ['ab', 'abc'])
  for (const isAlone of [false, true])
    test(`a holder whose disk was set back loses no row of ${machines} (alone at first: ${isAlone})`, async () => {
      const servers = await started(machines)
      const setBack = servers.snapshot('a')
      await servers.pass(5000)
      for (const peer of isAlone ? machines : 'a') servers.kill(peer)
      await servers.pass(100)
      setBack()
      servers.open('a')
      await servers.pass(20_000)
      if (isAlone) servers.open(...machines.slice(1))
      await servers.pass(30_000)
      await servers.assertWriter(servers.holders)
    })

test('a first machine that has lost its disk does not replace the copies of its standby machines', async () => {
  const servers = await started('a')
  servers.list('a', 'bc')
  servers.open('b', 'c')
  await servers.pass(10_000)
  servers.kill('a')
  await servers.pass(100)
  servers.wipe('a')
  servers.cutOff.add('a')
  servers.open('a')
  await servers.pass(2000)
  servers.cutOff.clear()
  await servers.pass(40_000)
  await servers.assertWriter(servers.holders)
})

test('one of two members does not stay, because the other could never take over', async () => {
  const servers = await started('ab')
  assert.ok(!(await servers.replicas.get('a')!.staysOnStop()))
})

test('standby machines that join later become members, and take over', async () => {
  const servers = await started('a')
  servers.list('a', 'bc')
  servers.open('b', 'c')
  await servers.pass(10_000)
  assert.deepEqual(servers.replicas.get('a')!.members, [...'abc'])
  servers.kill('a')
  await servers.pass(15_000)
  await servers.assertWriter('b')
})

for (const isPublished of [false, true])
  for (const hasMet of [false, true])
    test(`new machines begin no empty volumes (published: ${isPublished}, heard the holder: ${hasMet})`, async () => {
      const servers = await started('a')
      servers.isFetchBroken = true
      servers.list(isPublished ? 'abc' : 'a', isPublished ? '' : 'bc')
      if (!hasMet) servers.cutOff.add('a')
      servers.open('b', 'c')
      await servers.pass(5000)
      servers.cutOff.add('a')
      await servers.pass(60_000)
      await servers.assertWriter('a')
      assert.ok(servers.replicas.get('b')!.lacksMajority)
    })
