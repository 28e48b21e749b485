// Three publishers share one store of records. Proofs come from a real chain, whose time the test advances.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { silentLog } from '../../../base/io/log.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import {
  type ProofTestChain,
  startProofTestChain,
} from '../../../registry-contract/io/deployment/testing-proof-chain.ts'
import type { Rpc } from '../../../registry-contract/io/json-rpc.ts'
import { childNode, nodeOf } from '../../../registry-contract/names/label.ts'
import type { NameEntry } from '../../../registry-contract/names/name-entry.ts'
import {
  createQuorumHeaders,
  requestHeader,
  type TrustedHeader,
} from '../../../registry-contract/sync/header-sources.ts'
import { proofTarget, readProof } from '../name-records.ts'
import { createProver } from './open-publisher.ts'
import { NamePublisher, type StoredProof, sweepMs } from './publish-names.ts'

const [minuteMs, dayMs] = [60_000, 86_400_000]
const suffixNode = nodeOf('inxt')
const labels = Array.from({ length: 17 }, (_, i) => `site-${i}`)
const content = (byte: string): string => `0xe30101701220${byte.repeat(32)}`

describe('name records', () => {
  const names = new Map<string, NameEntry>()
  const stored = new Map<string, StoredProof>()
  const world = { date: Date.now(), proofs: 0, provesOldBlocks: true, afterProof: async () => {} }
  let chain: ProofTestChain
  let head: TrustedHeader
  let publishers: NamePublisher[]

  const follow = async (label: string): Promise<void> => {
    const node = childNode(suffixNode, label)
    names.set(label, { ...(await chain.read(node)), node, label } as NameEntry)
    head = (await requestHeader(chain.rpc, 'latest'))!
  }
  const change = async (label: string, byte: string): Promise<void> => {
    await chain.call('setContenthash', childNode(suffixNode, label), content(byte))
    await follow(label)
    for (const one of publishers) one.changed([label])
  }
  const finalize = async (afterMs: number): Promise<void> => {
    world.date += afterMs
    await chain.rpc.call('evm_setNextBlockTimestamp', [Math.ceil(world.date / 1000)])
    for (let i = 0; i < 3; i++) await chain.rpc.call('evm_mine', [])
    await follow('site-0')
  }
  /** Returns the number of requests for proofs. */
  const run = async (seconds: number, running = publishers): Promise<number> => {
    world.proofs = 0
    for (let i = 0; i < seconds; i++, world.date += 1000)
      for (const one of running) for (const queue of ['changes', 'renewals'] as const) await one.work(queue)
    return world.proofs
  }
  const sweep = async (afterMs: number): Promise<number> => {
    await finalize(afterMs)
    for (const one of publishers) await one.sweep()
    return run(300)
  }
  const assertAllYoung = (): void => {
    for (const label of labels)
      assert.ok(stored.get(`${label} final`)!.record.block.minedAt > world.date - dayMs, label)
  }

  before(async () => {
    chain = await startProofTestChain()
    for (const label of labels) {
      await chain.call('register', label, chain.owner, 1e8, content('01'))
      await follow(label)
    }
    const addresses = { suffixNode, contracts: { NameRegistry: { address: chain.registry } } } as Addresses
    const headers = createQuorumHeaders({ endpoints: [chain.rpc], depth: 2 })
    const call: Rpc['call'] = async (method, params) => {
      const answer = await chain.rpc.call(method, params)
      if (method !== 'eth_getProof') return answer
      if (!world.provesOldBlocks && Number(params[2]) < head.number)
        throw new Fault('chain/unreachable', 'pruned')
      world.proofs++
      await world.afterProof()
      return answer
    }
    const prove = createProver(
      { endpoints: [{ ...chain.rpc, call }], addresses },
      { ...headers, newest: () => headers.newest(Infinity) },
    )
    publishers = [0, 1, 2].map(
      rank =>
        new NamePublisher({
          registry: { lookup: label => names.get(label), names: () => names.values(), head: () => head },
          rankOf: () => rank,
          read: async (label, finality) =>
            [stored.get(`${label} ${finality}`) ?? []].flat().filter(one => one.expiresAt > world.date),
          async write(label, finality, value, lifeMs) {
            const record = await readProof(value, proofTarget(addresses, label))
            stored.set(`${label} ${finality}`, { record, value, expiresAt: world.date + lifeMs })
            return true
          },
          prove,
          isOnChain: async ({ number }, finality) => finality === 'latest' || number <= head.number - 2,
          finalityMs: 19 * minuteMs,
          now: () => world.date,
          date: () => world.date,
          log: silentLog,
        }),
    )
  })
  after(() => chain.stop())

  test('after a month without edges, all names get a record, 16 with each request', async () => {
    assert.equal(await sweep(30 * dayMs), 2)
    assertAllYoung()
  })

  test('a record gets a new proof once a day', async () => {
    const requests = []
    for (let i = 0; i < 4; i++) requests.push(await sweep(sweepMs))
    assert.deepEqual(requests, [0, 0, 0, 2])
    assertAllYoung()
  })

  test('a change is published at once, and its one proof moves to the final key later', async () => {
    await change('site-1', '02')
    assert.equal(await run(1), 1)
    const contents = () => ['latest', 'final'].map(key => stored.get(`site-1 ${key}`)!.record.contenthash)
    assert.deepEqual([await run(700), contents()], [0, [content('02'), content('01')]])
    await finalize(10 * minuteMs)
    assert.deepEqual([await run(20), contents()], [0, [content('02'), content('02')]])
  })

  test('the third edge publishes within ten seconds if the first two do not', async () => {
    await change('site-2', '03')
    await run(10, publishers.slice(2))
    assert.equal(stored.get('site-2 latest')!.record.contenthash, content('03'))
  })

  test('a name that changes while its proof is requested gets another proof', async () => {
    await change('site-3', '04')
    world.afterProof = () => {
      world.afterProof = async () => {}
      return change('site-3', '05')
    }
    await run(2)
    assert.equal(stored.get('site-3 latest')!.record.contenthash, content('05'))
  })

  test('an endpoint that proves only its newest block is enough', async () => {
    world.provesOldBlocks = false
    await sweep(30 * dayMs)
    await finalize(20 * minuteMs)
    assert.equal(await run(20), 0)
    assertAllYoung()
  })
})
