// The key-value stores of the edges of a test network, which exchange their messages in memory.

import assert from 'node:assert/strict'
import { Fault } from '../../base/fault.ts'
import type { Host } from '../host.ts'
import { type TestEdgeOptions, TestNetwork } from '../testing-host.ts'
import { type Answer, decodeQuestion, encodeMessage, type Question } from './edge-messages.ts'
import { openSqliteStore } from './io/sqlite-store.ts'
import { replicateValues, type SharedValues } from './key-value.ts'
import type { ValueStore } from './value-store.ts'

export class TestStores extends TestNetwork {
  /** The disk of an edge survives a restart. */
  readonly #disks = new Map<number, ValueStore>()
  readonly #answers = new Map<string, (question: Question) => Promise<Answer>>()

  async disk(number: number): Promise<ValueStore> {
    const file = { path: ':memory:', bytesMax: 1e8, onBroken: () => assert.fail('damaged') }
    const store =
      this.#disks.get(number) ?? (await openSqliteStore({ ...file, siteBytesMax: 1e6, now: this.clock.now }))
    this.#disks.set(number, store)
    return store
  }

  async open(number: number, options?: TestEdgeOptions): Promise<SharedValues & { readonly host: Host }> {
    const host = this.start(number, options)
    const values = await replicateValues(host, await this.disk(number), (_host, _serves, answer) => {
      this.#answers.set(host.peers.self, answer)
      return { ask: (peer, question) => this.ask(peer, question) }
    })
    await host.tenures.endMigration()
    return { ...values, host }
  }

  async ask(peer: string, question: Question): Promise<Answer> {
    const answer = this.isAlive(peer) ? this.#answers.get(peer) : undefined
    if (answer === undefined) throw new Fault('net/unreachable', 'the edge is off')
    return answer(decodeQuestion(encodeMessage(question)))
  }
}
