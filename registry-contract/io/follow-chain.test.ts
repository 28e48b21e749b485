import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { Interface } from 'ethers/abi'
import { fromHex } from '../../base/bytes.ts'
import { type Fault, isFault } from '../../base/fault.ts'
import { eventually } from '../../base/io/eventually.ts'
import { eventTexts, sources } from '../names/event-signatures.ts'
import { createEdgeKey } from '../names/testing-edge-keys.ts'
import { wrongParts } from './compare-with-contracts.ts'
import { startAnvil } from './deployment/anvil.ts'
import { compiled, type Devchain, startDevchain } from './deployment/testing-chain.ts'
import { type Follower, type FollowOptions, followChain } from './follow-chain.ts'
import { createRpc } from './json-rpc.ts'
import type { NameTransactions } from './wallet/name-transactions.ts'

const [first, second, third] = ['a1', 'b2', 'c3'].map(byte => `0xe30101701220${byte.repeat(32)}`) as [
  string,
  string,
  string,
]
let folder: string
let chain: Devchain
let alice: NameTransactions
let stateFile: string
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'inxt-follow-'))
  stateFile = join(folder, 'chain.json')
  chain = await startDevchain({ stateFile, stateIntervalMs: 50 })
  alice = await chain.registrar(0)
})
after(async () => {
  await chain.stop()
  await rm(folder, { recursive: true })
})

function follow(more: Partial<FollowOptions> = {}): Promise<Follower> {
  return followChain({ rpc: chain.rpc, addresses: chain.addresses, pollMs: 20, backoffMaxMs: 50, ...more })
}

function holds(follower: Follower, label: string, contenthash?: string): boolean {
  const name = follower.registry.lookup(label, 0)
  return name !== undefined && (contenthash === undefined || name.contenthash === contenthash)
}

const edgeKey = createEdgeKey(0xe1)
const signByEdge = (bytes: Uint8Array): Uint8Array => fromHex(edgeKey.sign(bytes))!
const edge = {
  peerKey: edgeKey.peerKey,
  address: '127.0.1.1',
  dnsPort: 5300,
  httpPort: 8080,
  overlayPort: 9000,
}

test('all events of the compiled contracts are decoded, except those that are listed here', async () => {
  const artifacts = await compiled()
  const leftOut: Record<string, string[]> = {
    NameRegistry: ['Approval', 'ApprovalForAll', 'PowerChanged', 'PowerLocked', 'Transfer'],
    NameRegistrar: ['RentPaid'],
    EdgeRegistry: ['PowerChanged', 'PowerLocked'],
    DomainClaims: [],
  }
  for (const source of sources) {
    const compiledEvents = new Interface(JSON.stringify(artifacts[source].abi)).fragments
      .filter(fragment => fragment.type === 'event')
      .map(fragment => fragment.format('full').replaceAll('tuple(', '('))
    const ours: readonly string[] = eventTexts[source]
    for (const text of ours) assert.ok(compiledEvents.includes(text), text)
    const others = compiledEvents
      .filter(text => !ours.includes(text))
      .map(text => /^event (\w+)/.exec(text)![1])
    assert.deepEqual(others.sort(), leftOut[source])
  }
})

describe('following', () => {
  test('names and edges appear as soon as they are mined, with an event', async () => {
    const labels: string[] = []
    const follower = await follow({ onChanges: changes => labels.push(...changes.labels) })
    await follower.caughtUp(30_000)
    await alice.register('live', { contenthash: first })
    const operator = await chain.operator(0)
    await operator.registerEdge(edge, signByEdge)
    await eventually('the edge arrives', () => follower.registry.edges().length === 1)
    assert.ok(holds(follower, 'live', first))
    assert.ok(labels.includes('live'))
    const stakeWei = await operator.stakeMin()
    const { address: owner } = operator
    const entry = { ...edge, owner, operatorKey: owner, ipv6: '', httpsPort: 0, stakeWei, withdrawableAt: 0 }
    const [found] = follower.registry.edges()
    assert.deepEqual({ ...found, ...entry }, found)
    const name = follower.registry.lookup('live', 0)!
    assert.deepEqual(
      { ...name.plain(), label: undefined },
      { ...(await alice.record('live')), label: undefined },
    )
    assert.deepEqual(follower.registry.rejectedEvents(), [])
    const status = follower.status()
    assert.equal(status.endpoint, new URL(chain.anvil.url).host)
    assert.ok(status.height > 0)
    // On a busy machine the last round may be old at this moment.
    await eventually('the chain is followed closely', () => {
      const { healthy, behindMs } = follower.status()
      return healthy && behindMs < 5_000
    })
    await follower.stop()
  })

  test('a reorganisation of a few blocks is undone exactly', async () => {
    const follower = await follow()
    await follower.caughtUp(30_000)
    const snapshot = await chain.rpc.call('evm_snapshot', [])
    await alice.register('doomed')
    await alice.setContenthash('live', second)
    await eventually(
      'the chain is followed',
      () => holds(follower, 'doomed') && holds(follower, 'live', second),
    )

    await chain.rpc.call('evm_revert', [snapshot])
    await alice.register('instead')
    await eventually('the blocks are undone', () => holds(follower, 'instead') && !holds(follower, 'doomed'))
    assert.ok(holds(follower, 'live', first))

    // The same heights again with other blocks: the transactions in the old ones are gone.
    await alice.setContenthash('instead', third)
    await eventually('the chain is followed', () => holds(follower, 'instead', third))
    await chain.rpc.call('anvil_reorg', [2, []])
    await eventually('the blocks are undone', () => !holds(follower, 'instead'))
    await eventually('no fault is left for `inxt doctor` to name', () => follower.status().healthy)
    await follower.stop()
  })

  test('after a reorganisation deeper than the journal everything is read again', async () => {
    const follower = await follow({ depthMax: 2, rangeMax: 3 })
    await follower.caughtUp(30_000)
    const snapshot = await chain.rpc.call('evm_snapshot', [])
    for (const label of ['deep-0', 'deep-1', 'deep-2', 'deep-3']) await alice.register(label)
    await eventually('the chain is followed', () => holds(follower, 'deep-3'))
    await chain.rpc.call('evm_revert', [snapshot])
    await chain.rpc.call('evm_mine', [])
    await eventually('the blocks are undone', () => !holds(follower, 'deep-0'))
    assert.ok(!holds(follower, 'deep-3') && holds(follower, 'live', first))
    await follower.stop()
  })

  test('the next start uses the checkpoint and detects a reorganisation in between', async () => {
    const checkpointFile = join(folder, 'checkpoint.bin')
    const snapshot = await chain.rpc.call('evm_snapshot', [])
    await alice.register('meanwhile')
    const before = await follow({ checkpointFile })
    await before.caughtUp(30_000)
    await before.stop()
    await chain.rpc.call('evm_revert', [snapshot])

    const nowhere = createRpc({ url: 'http://127.0.0.1:9', timeoutMs: 200 })
    const alone = await follow({ checkpointFile, rpc: nowhere })
    assert.ok(holds(alone, 'live', first) && holds(alone, 'meanwhile'))
    assert.equal(alone.registry.edges().length, 1)
    await assert.rejects(alone.caughtUp(100), error => isFault(error, 'chain/unreachable'))
    assert.ok(alone.status().behindMs > 0 && !alone.status().healthy)
    await alone.stop()

    const again = await follow({ checkpointFile })
    await again.caughtUp(30_000)
    assert.ok(!holds(again, 'meanwhile') && holds(again, 'live', first))
    await again.stop()
    const kept = await follow({ checkpointFile, rpc: nowhere })
    assert.ok(holds(kept, 'live', first) && !holds(kept, 'meanwhile'))
    await kept.stop()
    await nowhere.close()
  })

  test('the contracts reveal omitted events, and a new reading adds them to the registry and its file', async () => {
    let omits = false
    const rpc: typeof chain.rpc = {
      ...chain.rpc,
      request: async (method, params) =>
        omits && method === 'eth_getLogs' ? { result: [] } : chain.rpc.request(method, params),
    }
    const checkpointFile = join(folder, 'omitted.bin')
    const follower = await follow({ rpc, checkpointFile, checkpointMs: 0 })
    await follower.caughtUp(30_000)
    omits = true
    await alice.register('omitted', { contenthash: first })
    const key = createEdgeKey(0xe2)
    const operator = await chain.operator(1)
    await operator.registerEdge({ ...edge, peerKey: key.peerKey }, bytes => fromHex(key.sign(bytes))!)
    const height = Number(await chain.rpc.call('eth_blockNumber', []))
    await eventually('the blocks are read', () => follower.status().height === height)
    const parts = { labels: ['live', 'omitted', 'unregistered'], hasEntries: true }
    const wrongAfterReading = async () => {
      follower.reread('recent')
      await eventually('the reading ends', () => !follower.isRereading())
      return wrongParts(rpc, chain.addresses, follower.registry, parts)
    }
    assert.deepEqual(await wrongAfterReading(), { labels: ['omitted'], hasEntries: true })
    omits = false
    assert.deepEqual(await wrongAfterReading(), { labels: [], hasEntries: false })
    assert.equal(follower.registry.changedAtBlock(), height)
    await follower.stop()
    const restarted = await follow({ checkpointFile })
    await restarted.stop()
    assert.ok(holds(restarted, 'omitted', first))
  })

  test('a broken checkpoint, or one of other contracts, is rebuilt', async () => {
    const checkpointFile = join(folder, 'broken.bin')
    for (const content of ['', '{"version":1}', 'x'.repeat(10_000)]) {
      await writeFile(checkpointFile, content)
      const faults: Fault[] = []
      const follower = await follow({ checkpointFile, onFault: fault => faults.push(fault) })
      await follower.caughtUp(30_000)
      assert.ok(holds(follower, 'live', first))
      assert.deepEqual(
        faults.map(fault => fault.code),
        ['state/broken'],
      )
      await follower.stop()
    }
  })
})

describe('a chain that stops', () => {
  test('names are served while the chain is down, and followed again when it is back', async t => {
    const { port } = chain.anvil
    const follower = await follow()
    t.after(() => follower.stop())
    await follower.caughtUp(30_000)
    const { blockHash, blockNumber } = await alice.register('before-kill')
    await eventually('the chain is followed', () => holds(follower, 'before-kill'))
    // The file may still hold a block that an earlier test reverted, with the same number and timestamp.
    const kept = async (): Promise<boolean> => {
      const text = await readFile(stateFile, 'utf8')
      return text.includes(blockHash) && Number(JSON.parse(text).block.number) === blockNumber
    }
    await eventually('the state is kept', kept)
    process.kill(chain.anvil.pid, 'SIGKILL')
    await chain.anvil.exited
    await eventually('the failure is noticed', () => follower.status().fault)
    assert.ok(isFault(follower.status().fault, 'chain/unreachable') && !follower.status().healthy)
    assert.ok(holds(follower, 'live', first))

    const restarted = await startAnvil({ port, stateFile })
    t.after(restarted.stop)
    await eventually('the chain is followed again', () => follower.status().healthy)
    await alice.register('after-kill')
    await eventually(
      'the chain is followed on',
      () => holds(follower, 'after-kill') && holds(follower, 'before-kill'),
    )
    await restarted.stop()

    // A chain with another genesis on the same port must not change the table.
    const otherChain = await startAnvil({ port })
    t.after(otherChain.stop)
    await eventually('the other chain is detected', () => isFault(follower.status().fault, 'chain/mismatch'))
    assert.ok(holds(follower, 'after-kill'))
    await assert.rejects(
      follow().then(async other => {
        try {
          await other.caughtUp(30_000)
        } finally {
          await other.stop()
        }
      }),
      error => isFault(error, 'chain/mismatch'),
    )
  })
})

/** An endpoint that forwards requests to the chain and can change the answers. */
async function startProxy() {
  type Distort = (method: string, result: unknown) => unknown
  let distort: Distort | undefined = (_, result) => result
  const server = createServer(async (request, response) => {
    const { id, method, params } = (await json(request)) as { id: number; method: string; params: unknown[] }
    if (!distort) {
      request.socket.destroy()
      return
    }
    const result = distort(method, await chain.rpc.call(method, params).catch(() => null))
    response.end(JSON.stringify({ jsonrpc: '2.0', id, result }))
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const rpc = createRpc({
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    timeoutMs: 60_000,
  })
  return {
    rpc,
    behave: (next: Distort | undefined) => {
      distort = next
    },
    async stop() {
      await rpc.close()
      server.closeAllConnections()
      await new Promise(resolve => server.close(resolve))
    },
  }
}

type Block = { number: string; hash: string; timestamp: string }
const honest = (_: string, result: unknown): unknown => result

describe('three endpoints', () => {
  let proxies: Awaited<ReturnType<typeof startProxy>>[]
  let revived: Awaited<ReturnType<typeof startAnvil>>
  before(async () => {
    revived = await startAnvil({ port: chain.anvil.port, stateFile })
    proxies = await Promise.all([startProxy(), startProxy(), startProxy()])
  })
  after(async () => {
    for (const proxy of proxies) await proxy.stop()
    await revived.stop()
  })

  const isBlock = (method: string, result: unknown): result is Block =>
    method === 'eth_getBlockByNumber' && result !== null
  const rows: [
    why: string,
    distort: ((method: string, result: unknown) => unknown) | undefined,
    warning: RegExp,
  ][] = [
    ['says garbage', () => '<html>', /invalid|no /],
    [
      'answers half',
      (_, result) => (typeof result === 'string' ? result.slice(0, 5) : {}),
      /invalid|no |the chain id/,
    ],
    ['is another chain', (method, result) => (method === 'eth_chainId' ? '0x1' : result), /the chain id/],
    ['has no code there', (method, result) => (method === 'eth_getCode' ? '0x' : result), /the code at/],
    ['leaves out logs', (method, result) => (method === 'eth_getLogs' ? [] : result), /the logs of/],
    [
      'returns events twice',
      (method, result) => (method === 'eth_getLogs' ? [...(result as []), ...(result as [])] : result),
      /out of order/,
    ],
    [
      'returns events in reverse order',
      (method, result) => (method === 'eth_getLogs' ? (result as []).toReversed() : result),
      /out of order/,
    ],
    [
      'returns blocks that do not exist',
      (method, result) => (isBlock(method, result) ? { ...result, hash: `0x${'77'.repeat(32)}` } : result),
      /block/,
    ],
    [
      'returns blocks of the future',
      (method, result) => (isBlock(method, result) ? { ...result, timestamp: '0xffffffff' } : result),
      /in the future/,
    ],
    ['is dead', undefined, /does not answer/],
  ]
  for (const [i, [why, distort, warning]] of rows.entries()) {
    test(`one endpoint of three ${why}: the others are followed, and a warning names it`, async () => {
      const liar = i % 3
      for (const [at, proxy] of proxies.entries()) proxy.behave(at === liar ? distort : honest)
      const warned = Promise.withResolvers<[string, string]>()
      const follower = await follow({
        rpc: proxies.map(({ rpc }) => rpc),
        futureMsMax: 365 * 86_400_000,
        onWarning: (...warning) => warned.resolve(warning),
      })
      try {
        await follower.caughtUp(30_000)
        const [host, what] = await warned.promise
        assert.equal(host, proxies[liar]!.rpc.host)
        assert.match(what, warning)
        const label = `quorum-${i}`
        await alice.register(label, { contenthash: second })
        await eventually('the name arrives', () => holds(follower, label, second))
        // On a busy machine an honest endpoint may be late for a moment.
        await eventually('the chain is followed without the endpoint', () => {
          const { healthy, endpoints } = follower.status()
          return healthy && ['lying', 'silent'].includes(endpoints[liar]!.state)
        })
      } finally {
        await follower.stop()
      }
    })
  }

  test('without a quorum the known names are served with their age; later the chain is followed again', async () => {
    for (const proxy of proxies) proxy.behave(honest)
    const follower = await follow({ rpc: proxies.map(({ rpc }) => rpc) })
    await follower.caughtUp(30_000)
    for (const proxy of proxies.slice(1)) proxy.behave(undefined)
    await eventually('the failure is noticed', () => follower.status().fault)
    assert.equal(follower.status().healthy, false)
    assert.match(follower.status().fault?.message ?? '', /2 endpoints must agree/)
    assert.ok(holds(follower, 'live', first) && Number.isFinite(follower.status().behindMs))
    await alice.register('after-outage')
    for (const proxy of proxies) proxy.behave(honest)
    await eventually(
      'the chain is followed on',
      () => holds(follower, 'after-outage') && follower.status().healthy,
    )
    await follower.stop()
  })

  test('a single endpoint with blocks of the future is rejected with a hint', async () => {
    proxies[0]!.behave((method, result) =>
      isBlock(method, result) ? { ...result, timestamp: '0xffffffff' } : result,
    )
    const seen = Promise.withResolvers<Fault>()
    const follower = await follow({
      rpc: proxies[0]!.rpc,
      futureMsMax: 365 * 86_400_000,
      onFault: seen.resolve,
    })
    const fault = await seen.promise
    assert.match(fault.message, /in the future/)
    assert.match(fault.hint, /clock/)
    assert.equal(follower.status().height, -1)
    await follower.stop()
  })
})
