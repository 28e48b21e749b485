import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import type { Log } from '../names/decode-events.ts'
import { childNode } from '../names/label.ts'
import { createRegistry, type Registry } from '../names/registry.ts'
import { blockHash, contracts, logOf, registration, registryEvent } from '../names/testing-events.ts'
import { type Chain, logsUpTo } from './endpoint-quorum.ts'
import type { Header, MinedLog } from './parse-answers.ts'
import { RegistrySync, type SyncOptions } from './sync-registry.ts'

/** A chain in memory whose last blocks can be replaced; `before` runs before every answer. */
function createFakeChain(before: () => void = () => {}) {
  const zero = { number: 0, hash: blockHash(0, 0), parentHash: blockHash(0, 99), minedAt: 0 }
  const blocks: { header: Header; logs: Log[] }[] = [{ header: zero, logs: [] }]
  let branch = 0
  let questions = 0
  const placed = (block: (typeof blocks)[number]): MinedLog[] =>
    block.logs.map((log, blockIndex) => ({
      ...log,
      blockNumber: block.header.number,
      blockHash: block.header.hash,
      blockIndex,
    }))
  const requestCount = (): void => {
    questions++
    before()
  }
  const view: Chain = {
    host: 'fake',
    chainId: async () => 1,
    codeHash: async () => undefined,
    async block(number) {
      requestCount()
      return (number === 'latest' ? blocks.at(-1) : blocks[number])?.header
    },
    async logsOf(hash) {
      requestCount()
      const block = blocks.find(block => block.header.hash === hash)
      if (!block) throw new Fault('chain/unreachable', 'unknown block')
      return placed(block)
    },
    async logsBetween(from, to) {
      requestCount()
      return blocks.slice(from, to + 1).flatMap(placed)
    },
    hasLogs: async () => true,
  }
  return {
    view,
    questions: () => questions,
    height: () => blocks.length - 1,
    mine(logs: Log[] = []) {
      const parent = blocks.at(-1)!.header
      const number = parent.number + 1
      const hash = blockHash(number, branch)
      blocks.push({ header: { number, hash, parentHash: parent.hash, minedAt: 0 }, logs })
    },
    /** Drops the last blocks; the next mined ones have other hashes. */
    drop(count: number) {
      blocks.length = Math.max(1, blocks.length - count)
      branch++
    },
    folded(): Registry {
      const registry = createRegistry(contracts)
      for (const { header, logs } of blocks.slice(1)) registry.apply({ ...header, logs })
      return registry
    },
  }
}

type More = Partial<SyncOptions>

function createSynced(view: Chain, more: More = {}) {
  const { registry = createRegistry(contracts) } = more
  const changed: string[] = []
  const sync = new RegistrySync({
    chain: { ...view, logsUpTo: (...range) => logsUpTo(view, ...range) },
    registry,
    confirm: async () => {},
    addresses: Object.values(contracts.contracts),
    deployedAtBlock: 1,
    rangeMax: 10,
    onChanges: ({ labels }) => changed.push(...labels),
    ...more,
  })
  return { registry, sync, changed }
}

function facts(registry: Registry): unknown {
  const names = [...registry.names()].map(name => name.plain()).sort((a, b) => (a.label < b.label ? -1 : 1))
  return { names, edges: registry.edges(), head: registry.head() }
}

const event = registryEvent.map(logOf)
const examples = await fc.sample(event, { numRuns: 300, seed: 6 })

const owner = `0x${'0a'.repeat(20)}`

/** Runs rounds until the table is complete, which a chain without changes must reach in a few rounds. */
async function untilLevel(sync: ReturnType<typeof createSynced>['sync'], roundsMax: number): Promise<void> {
  for (let round = 0; round < roundsMax; round++) {
    const outcome = await sync.round().catch(error => {
      if (!isFault(error)) throw error
      return 'moved'
    })
    if (outcome === 'level') return
  }
  assert.fail(`not level after ${roundsMax} rounds`)
}

describe('sync', () => {
  test('a chain changes at every request: after the last change the table is exact', async () => {
    for (let seed = 0; seed < 16; seed++) {
      const random = seededRandom(seed)
      const some = (): Log[] =>
        Array.from(
          { length: integerBelow(random, 3) },
          () => examples[integerBelow(random, examples.length)]!,
        )
      let restless = false
      const chain = createFakeChain(() => {
        if (!restless) return
        if (random.next() < 0.2) chain.drop(1 + integerBelow(random, random.next() < 0.1 ? 90 : 5))
        for (let i = integerBelow(random, 4); i > 0; i--) chain.mine(some())
      })
      for (let i = 0; i < 150; i++) chain.mine(some())
      const { registry, sync } = createSynced(chain.view, { behindMax: 0 })
      for (let run = 0; run < 4; run++) {
        restless = true
        for (let round = 0; round < 4; round++)
          await sync.round().catch(error => assert.ok(isFault(error), error))
        restless = false
        await untilLevel(sync, 6)
        assert.deepEqual(facts(registry), facts(chain.folded()), `seed ${seed}, run ${run}`)
      }
    }
  })

  test('a round takes one request without a change and two for a new block', async () => {
    const chain = createFakeChain()
    for (let i = 0; i < 100; i++) chain.mine()
    const { sync } = createSynced(chain.view)
    // The first rounds read the first range again.
    for (let i = 0; i < 6; i++) {
      await untilLevel(sync, 1)
      chain.mine()
    }
    await untilLevel(sync, 1)
    const rows: [act: () => void, questions: number][] = [
      [() => {}, 1],
      [() => chain.mine(), 2],
      [() => [1, 2, 3].map(() => chain.mine()), 4],
    ]
    for (const [act, questions] of rows) {
      act()
      const before = chain.questions()
      assert.equal(await sync.round(), 'level')
      assert.equal(chain.questions() - before, questions)
    }
  })

  test('a round every 2 s takes four requests at 4 blocks a second, and at 25', async () => {
    for (const perRound of [8, 50]) {
      const chain = createFakeChain()
      chain.mine()
      const { registry, sync } = createSynced(chain.view)
      await untilLevel(sync, 1)
      const before = chain.questions()
      for (let round = 0; round < 30; round++) {
        for (let i = 0; i < perRound; i++) chain.mine(i === 3 ? registration(`name-${round}`, owner) : [])
        assert.equal(await sync.round(), 'level')
      }
      assert.equal(chain.questions() - before, 4 * 30)
      assert.deepEqual(facts(registry), facts(chain.folded()))
    }
  })

  describe('one of the nodes behind a URL answers a range wrongly', () => {
    const ofFork = registration('other-fork', owner).map((log, blockIndex) => ({
      ...log,
      blockNumber: 4,
      blockHash: blockHash(4, 7),
      blockIndex,
    }))
    const rows: [
      what: string,
      wrongRounds: number[],
      answer: (logs: MinedLog[]) => MinedLog[],
      changes: number,
    ][] = [
      ['missing logs are added', [0, 1, 2], () => [], 1],
      ['logs of another fork are undone', [0], logs => [...ofFork, ...logs], 5],
      ['a later incomplete answer undoes nothing', [1, 2], () => [], 1],
    ]
    for (const [what, wrongRounds, answer, changes] of rows) {
      test(what, async () => {
        for (const perRound of [1, 8]) {
          const chain = createFakeChain()
          let round = -1
          const logsBetween: Chain['logsBetween'] = async (...range) => {
            const logs = await chain.view.logsBetween(...range)
            return wrongRounds.includes(round) ? answer(logs) : logs
          }
          const { registry, sync, changed } = createSynced({ ...chain.view, logsBetween })
          chain.mine()
          await untilLevel(sync, 1)
          for (let i = 2; i < 10; i++) chain.mine(i === 6 ? registration('mysite', owner) : [])
          for (round = 0; round < 8; round++) {
            for (let i = 0; i < perRound; i++) chain.mine()
            assert.equal(await sync.round(), 'level')
          }
          assert.deepEqual(facts(registry), facts(chain.folded()))
          assert.equal(changed.length, changes, `${changed}`)
        }
      })
    }
  })

  test('the old table serves until the new one is complete; a wrong chain never replaces it', async () => {
    const chain = createFakeChain()
    for (let i = 0; i < 100; i++) chain.mine(i === 10 ? registration('old', owner) : [])
    let ours = true
    const { registry, sync, changed } = createSynced(chain.view, {
      confirm: async () => {
        if (!ours) throw new Fault('chain/mismatch', 'not ours')
      },
    })
    await untilLevel(sync, 1)
    const before = facts(registry)
    const changes = changed.length
    chain.drop(100)
    for (let i = 0; i < 120; i++) chain.mine()
    ours = false
    await assert.rejects(sync.round(), error => isFault(error, 'chain/mismatch'))
    assert.deepEqual(facts(registry), before)
    ours = true
    await untilLevel(sync, 1)
    assert.deepEqual(facts(registry), facts(chain.folded()))
    assert.equal([...registry.names()].length, 0)
    assert.ok(changed.length >= changes)
  })

  test('a range with too many events is read in smaller ones', async () => {
    const chain = createFakeChain()
    for (let i = 0; i < 200; i++) chain.mine(registration(`name-${i}`, owner))
    const view: Chain = {
      ...chain.view,
      async logsBetween(from, to, addresses) {
        if (to - from >= 3) throw new Fault('bytes/too-large', 'too many events')
        return chain.view.logsBetween(from, to, addresses)
      },
    }
    const { registry, sync } = createSynced(view)
    await untilLevel(sync, 1)
    assert.deepEqual(facts(registry), facts(chain.folded()))
  })

  test('a long history is read on where an earlier run stopped', async () => {
    const chain = createFakeChain()
    for (let i = 0; i < 300; i++) chain.mine(i % 7 === 0 ? registration(`name-${i}`, owner) : [])
    let left = 4
    const view: Chain = {
      ...chain.view,
      async logsBetween(from, to, addresses) {
        if (left-- === 0) throw new Fault('chain/unreachable', 'away')
        return chain.view.logsBetween(from, to, addresses)
      },
    }
    const read: number[] = []
    const first = createSynced(view, { onRange: async ({ block }) => void read.push(block) })
    await assert.rejects(first.sync.round(), /away/)
    assert.deepEqual(read, [10, 20, 30, 40])
    assert.equal(first.registry.head(), undefined, 'nothing is served before all of it is known')

    const registry = createRegistry(contracts)
    const draft = registry.draft()
    draft.restore(Buffer.concat([...first.sync.draft()!.checkpoint()]))
    const onRange = async ({ block }: { block: number }) => void read.push(block)
    const second = createSynced(chain.view, { registry, draft, onRange })
    await untilLevel(second.sync, 1)
    assert.equal(read[4], 50)
    assert.deepEqual(facts(second.registry), facts(chain.folded()))
  })

  test('an endpoint that sometimes knows fewer blocks undoes none', async () => {
    const chain = createFakeChain()
    for (let i = 0; i < 20; i++) chain.mine(i % 7 === 0 ? registration(`name-${i}`, owner) : [])
    let missing = 0
    const view: Chain = {
      ...chain.view,
      block: number => chain.view.block(number === 'latest' ? chain.height() - missing : number),
    }
    const { registry, sync, changed } = createSynced(view)
    await untilLevel(sync, 1)
    const [before, changes] = [facts(registry), changed.length]
    missing = 2
    assert.equal(await sync.round(), 'level')
    assert.deepEqual(facts(registry), before)
    assert.equal(changed.length, changes)
    // Blocks that stay missing are undone.
    for (let round = 0; round < 40; round++) await sync.round()
    assert.equal(registry.head()?.number, 18)
  })

  test('a deep reorganisation between two ranges leaves no data of the old chain', async () => {
    for (const when of ['before the answer', 'after the answer', 'before the next range']) {
      const chain = createFakeChain()
      for (let i = 0; i < 200; i++) chain.mine([examples[i]!])
      let answers = 0
      const replace = (): void => {
        chain.drop(198)
        for (let i = 0; i < 198; i++) chain.mine([examples[299 - i]!])
      }
      const view: Chain = {
        ...chain.view,
        async block(number) {
          // The fifth range of ten blocks begins with a request for its last one.
          if (number === 50 && answers === 4 && when === 'before the next range') replace()
          return chain.view.block(number)
        },
        async logsBetween(from, to, addresses) {
          const last = ++answers === 4
          if (last && when === 'before the answer') replace()
          const logs = await chain.view.logsBetween(from, to, addresses)
          if (last && when === 'after the answer') replace()
          return logs
        },
      }
      const { registry, sync } = createSynced(view)
      await untilLevel(sync, 3)
      assert.deepEqual(facts(registry), facts(chain.folded()), when)
    }
  })

  test('reading again loses no events, and reaches as far back as the first attempt', async () => {
    for (const [missedAt, depth] of [
      [90, 'recent'],
      [20, 'history'],
    ] as const) {
      const chain = createFakeChain()
      let omits: (log: MinedLog) => boolean = log => log.blockNumber === missedAt
      const logsBetween: Chain['logsBetween'] = async (...range) =>
        (await chain.view.logsBetween(...range)).filter(log => !omits(log))
      const { registry, sync, changed } = createSynced({ ...chain.view, logsBetween })
      for (let i = 1; i <= 100; i++)
        chain.mine(i === missedAt || i === 95 ? registration(`name${i}`, owner) : [])
      await untilLevel(sync, 2)
      omits = () => true
      for (const attempt of ['recent', 'history', 'recent'] as const) {
        for (let i = 0; i < 100; i++) chain.mine()
        sync.reread(attempt)
        await untilLevel(sync, 3)
        assert.deepEqual([changed, sync.isRereading()], [['name95'], false])
      }
      omits = () => false
      sync.reread(depth)
      await untilLevel(sync, 2)
      assert.deepEqual(facts(registry), facts(chain.folded()))
      assert.deepEqual(changed, ['name95', `name${missedAt}`])
    }
  })

  describe('missing logs', () => {
    const node = childNode(contracts.suffixNode, 'gappy')
    const change = (sequence: number): Log =>
      logOf({ event: 'NameExtended', node, expiresAt: 5_000 + sequence, sequence })

    /** A chain whose endpoint omits the logs of block `hole` in the first `times` answers. */
    function createHoleChain(hole: number, times: number) {
      const chain = createFakeChain()
      let left = times
      const withHole = (logs: MinedLog[]): MinedLog[] => {
        const found = logs.some(log => log.blockNumber === hole)
        return found && left-- > 0 ? logs.filter(log => log.blockNumber !== hole) : logs
      }
      const view: Chain = {
        ...chain.view,
        logsOf: async (hash, addresses) => withHole(await chain.view.logsOf(hash, addresses)),
        logsBetween: async (...of) => withHole(await chain.view.logsBetween(...of)),
      }
      for (let i = 1; i <= 200; i++) {
        if (i === 10) chain.mine(registration('gappy', owner))
        else if (i % 40 === 0) chain.mine([change(1 + i / 40)])
        else chain.mine()
      }
      return { ...chain, view }
    }

    test('an endpoint indexes late: the last blocks are read again', async () => {
      for (const hole of [160, 200]) {
        const chain = createHoleChain(hole, 1)
        const faults: Fault[] = []
        const { registry, sync } = createSynced(chain.view, { onGap: fault => faults.push(fault) })
        await untilLevel(sync, 4)
        chain.mine([change(7)])
        await untilLevel(sync, 4)
        assert.deepEqual(facts(registry), facts(chain.folded()), `hole ${hole}`)
        assert.deepEqual(faults, [])
      }
    })

    test('a log is missing far back: everything is read again', async () => {
      const chain = createHoleChain(40, 1)
      const faults: Fault[] = []
      const { registry, sync } = createSynced(chain.view, { onGap: fault => faults.push(fault) })
      await untilLevel(sync, 6)
      assert.deepEqual(facts(registry), facts(chain.folded()))
      assert.deepEqual(faults, [])
    })

    test('an incomplete registration is read again', async () => {
      const chain = createFakeChain()
      chain.mine()
      chain.mine(registration('half', owner))
      let halves = 1
      const view: Chain = {
        ...chain.view,
        async logsOf(hash, addresses) {
          const logs = await chain.view.logsOf(hash, addresses)
          return logs.length === 2 && halves-- > 0 ? logs.slice(0, 1) : logs
        },
      }
      const { registry, sync } = createSynced(view)
      await untilLevel(sync, 4)
      assert.equal(registry.lookup('half', 0)?.owner, owner)
    })

    test('logs are never returned: newer data are kept, a fault is reported, and requests stay few', async () => {
      const chain = createHoleChain(160, Number.POSITIVE_INFINITY)
      const faults: Fault[] = []
      const { registry, sync } = createSynced(chain.view, { onGap: fault => faults.push(fault) })
      await untilLevel(sync, 6)
      assert.equal(registry.lookup('gappy', 0)?.sequence, 6)
      assert.equal(faults.length, 1)
      assert.match(faults[0]!.message, /Logs are missing in 1 places/)
      assert.equal(await sync.round(), 'level')

      const before = chain.questions()
      chain.mine([change(8)])
      await untilLevel(sync, 3)
      assert.equal(faults.length, 2)
      assert.ok(chain.questions() - before < 400, 'not everything was read again within the same day')
    })
  })

  test('any answer of an endpoint causes no other error than a Fault', async () => {
    for (let seed = 0; seed < 100; seed++) {
      const random = seededRandom(seed)
      const number = (): number => integerBelow(random, 100)
      const hash = (): string => blockHash(number(), integerBelow(random, 2))
      const header = async (): Promise<Header | undefined> =>
        random.next() < 0.1 ? undefined : { number: number(), hash: hash(), parentHash: hash(), minedAt: 0 }
      const logs = async (): Promise<MinedLog[]> => {
        const where = { blockNumber: number(), blockHash: hash(), blockIndex: 0 }
        return random.next() < 0.6 ? [] : [{ ...examples[number()]!, ...where }]
      }
      const { view } = createFakeChain()
      const { sync } = createSynced({ ...view, block: header, logsOf: logs, logsBetween: logs })
      for (let round = 0; round < 10; round++) {
        await sync.round().catch(error => assert.ok(isFault(error), error))
      }
    }
  })
})

describe('an edge that has missed blocks', () => {
  const owner = `0x${'a1'.repeat(20)}`
  const refusal = (): never => {
    throw new Fault('chain/unreachable', 'Ask our sales team.')
  }

  /** The edge misses a new name, and 200 blocks. `limit` returns what the endpoint does differently from then on. */
  async function missBlocks(limit: (view: Chain, oldest: number) => Partial<Chain>, isAlone = false) {
    const chain = createFakeChain()
    const view = { ...chain.view }
    const seen = { asked: 0, gaps: [] as string[] }
    const stale = createRegistry(contracts)
    let offers: Registry[] = []
    let now = 0
    const { registry, sync } = createSynced(
      { ...view, logsBetween: (...range) => view.logsBetween(...range) },
      {
        now: () => now,
        hasHistory: async () => (await view.logsBetween(1, 1, [])).length > 0,
        onGap: ({ message }) => seen.gaps.push(message),
        snapshots: {
          async next(draft) {
            seen.asked++
            const offer = offers.shift()
            if (offer !== undefined) draft.restore(Buffer.concat([...offer.checkpoint()]))
            return offer && draft
          },
          isTrue: async () => true,
        },
      },
    )
    chain.mine(registration('early', owner))
    await sync.round()
    stale.restore(Buffer.concat([...registry.checkpoint()]))
    chain.mine(registration('missed', owner))
    for (let i = 0; i < 200; i++) chain.mine()
    seen.asked = 0
    offers = isAlone ? [] : [stale, chain.folded()]
    Object.assign(view, limit(chain.view, chain.height() - 128))
    const follow = async (seconds: number): Promise<void> => {
      for (let i = 0; i < seconds; i++, now += 1000) await sync.round().catch(withoutFault)
    }
    const isRight = (): boolean => isDeepStrictEqual(facts(registry), facts(chain.folded()))
    return { seen, follow, isRight, repair: () => Object.assign(view, chain.view) }
  }

  const omitting = (view: Chain, oldest: number): Partial<Chain> => ({
    logsBetween: (from, to) => view.logsBetween(Math.max(from, oldest), to, []),
  })

  test('takes a newer registry after a lasting refusal in any words', async () => {
    const edge = await missBlocks((view, oldest) => ({
      logsBetween: async (from, to) => (from < oldest ? refusal() : view.logsBetween(from, to, [])),
    }))
    await edge.follow(10)
    assert.equal(edge.seen.asked, 0)
    await edge.follow(10)
    assert.ok(edge.isRight())
  })

  test('takes it at once if the endpoint omits old events', async () => {
    const edge = await missBlocks(omitting)
    await edge.follow(2)
    assert.ok(edge.isRight())
  })

  test('names the events as missing if no edge has them either', async () => {
    const edge = await missBlocks(omitting, true)
    await edge.follow(2)
    assert.match(edge.seen.gaps.join(), /^Events after block 1 may be missing/)
  })

  test('asks no edge while the endpoint lists no events at all, as at a rate limit', async () => {
    const edge = await missBlocks(() => ({ logsBetween: async () => refusal() }))
    await edge.follow(600)
    edge.repair()
    await edge.follow(1)
    assert.ok(edge.isRight())
    assert.equal(edge.seen.asked, 0)
  })
})
