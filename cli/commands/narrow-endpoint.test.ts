// An Ethereum endpoint that lists the events of few blocks at a time, on a long chain: an edge says what is where.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { copyFile, readFile } from 'node:fs/promises'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { edgeApi } from '../../base/api/edge.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import { poll } from '../../base/io/poll.ts'
import { historyHelp, listClaims } from '../../client/edges/registry-from-edges.ts'
import { openChain } from '../../client/wallet/chain-access.ts'
import { createRegistryRoutes } from '../../daemon/http/registry-routes.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { openChangeBlocks } from '../../registry-contract/io/change-blocks.ts'
import { type Devchain, startDevchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import { type Follower, type FollowOptions, followChain } from '../../registry-contract/io/follow-chain.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import { nameHistory } from '../../registry-contract/io/name-history.ts'
import { createReader } from '../../registry-contract/io/wallet/contract-reader.ts'
import { claimCall, claimOf, claimsOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { childNode } from '../../registry-contract/names/label.ts'

const domain = 'shop.example'

describe('an endpoint with narrow ranges', () => {
  const stack = new AsyncDisposableStack()
  let chain: Devchain
  let owner: string
  let follower: Follower
  let narrow: Rpc
  let edges: { address: string; httpPort: number }[]

  before(async () => {
    chain = await startDevchain()
    stack.defer(() => chain.stop())
    const registrar = await chain.registrar(0)
    const wallet = await chain.wallet(0)
    await registrar.register('mysite')
    await wallet.send(claimCall(chain.addresses, claimOf(chain.addresses, domain, wallet.address, 'mysite')))
    await registrar.renew('mysite', 1)
    owner = wallet.address
    const registryFile = join(chain.folder, 'registry.bin')
    const changeBlocks = openChangeBlocks(join(chain.folder, 'changes.bin'))
    follower = await followChain({
      rpc: chain.rpc,
      addresses: chain.addresses,
      checkpointFile: registryFile,
      checkpointMs: 0,
      onBlock({ block, labels }) {
        if (block !== undefined) changeBlocks.add(block, labels)
      },
    })
    stack.defer(() => follower.stop())
    await follower.caughtUp(20_000)
    // The follower writes the file after it has caught up.
    assert.ok(await poll({ withinMs: 60_000, pauseMs: 20 }, () => existsSync(registryFile)))
    narrow = {
      ...chain.rpc,
      // As if there were six weeks of blocks.
      call: async (method, params) =>
        method === 'eth_blockNumber' ? '0x493e0' : chain.rpc.call(method, params),
      async request(method, params) {
        const { fromBlock, toBlock } = (params[0] ?? {}) as { fromBlock?: string; toBlock?: string }
        if (method !== 'eth_getLogs' || Number(toBlock) - Number(fromBlock) < 1)
          return chain.rpc.request(method, params)
        const message = 'You can make eth_getLogs requests with up to a 1 block range.'
        return { refusal: { code: -32_600, message, data: '0x' } }
      },
    }
    const routes = createRegistryRoutes({
      registry: follower.registry,
      changeBlocks,
      now: realClock.now,
      file: registryFile,
    })
    const answer: RequestListener = async ({ url = '' }, response) => {
      if (url.endsWith(edgeApi.status.path))
        return response.end(JSON.stringify({ names: follower.registry.nameCount() }))
      if (url.endsWith(edgeApi.registry.path)) {
        const bytes = await buffer((await callRoute(routes, edgeApi.registry)) as AsyncIterable<Uint8Array>)
        return void response.end(url.startsWith('/false/') ? withOtherOwner(bytes) : bytes)
      }
      const [, , what, name] = url.split('/')
      const route = what === 'names' ? edgeApi.nameChanges : edgeApi.domainClaims
      return void response.end(
        JSON.stringify(await callRoute(routes, route, { params: { label: name!, domain: name! } })),
      )
    }
    edges = []
    for (const server of [createServer(answer), createServer(answer)]) {
      await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
      stack.defer(() => void server.close())
      edges.push({ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port })
    }
  })
  after(() => stack.disposeAsync())

  /** A registry whose checksum is right and in which the names belong to somebody else. */
  function withOtherOwner(bytes: Buffer): Buffer {
    const address = Buffer.from(owner.slice(2), 'hex')
    for (let at = bytes.indexOf(address); at >= 0; at = bytes.indexOf(address, at))
      bytes.fill(0xee, at, at + 20)
    const body = bytes.subarray(0, -32)
    return Buffer.concat([body, createHash('sha256').update(body).digest()])
  }

  test('the history of a name has every change', async () => {
    const { addresses, rpc } = chain
    const node = childNode(addresses.suffixNode, 'mysite')
    await assert.rejects(nameHistory(narrow, addresses, node, 9), /1 blocks at a time/)
    const help = historyHelp({ rpc, addresses, edges }, 'mysite')
    assert.deepEqual(
      await nameHistory(narrow, addresses, node, 9, help),
      await nameHistory(rpc, addresses, node, 9),
    )
  })

  test('a new edge copies the registry from a peer, and detects a forged one', async () => {
    const requests: string[] = []
    const warnings: string[] = []
    const counting: Rpc = {
      ...chain.rpc,
      request(method, params) {
        requests.push(method)
        return chain.rpc.request(method, params)
      },
    }
    const url = `http://127.0.0.1:${edges[0]!.httpPort}`
    const started = await followChain({
      rpc: counting,
      addresses: chain.addresses,
      edges: [`${url}/false`, url],
      onWarning: (_, what) => warnings.push(what),
    })
    try {
      await started.caughtUp(20_000)
      assert.deepEqual(warnings, ['Its registry is false: Registry: mysite has another record.'])
      assert.equal(requests.includes('eth_getLogs'), false)
      const [expected, found] = [follower, started].map(({ registry }) => registry)
      assert.deepEqual(
        [...found!.names()].map(name => name.plain()),
        [...expected!.names()].map(name => name.plain()),
      )
      assert.deepEqual(found!.claims(), expected!.claims())
    } finally {
      await started.stop()
    }
  })

  /** Returns the endpoint of the chain, with a refusal of each request for which `refuses` returns a message. */
  function refusing(refuses: (method: string, first: { fromBlock?: string }) => string | false): Rpc {
    const request: Rpc['request'] = async (method, params) => {
      const message = refuses(method, params[0] ?? {})
      return message ? { refusal: { code: 4444, message, data: '0x' } } : chain.rpc.request(method, params)
    }
    const call: Rpc['call'] = async (method, params) => {
      const answer = await request(method, params)
      if ('result' in answer) return answer.result
      throw new Fault('chain/unreachable', answer.refusal.message)
    }
    return { ...chain.rpc, request, call }
  }
  const withoutProofs = (): Rpc => refusing(method => method === 'eth_getProof' && 'method not found')

  /** Starts a follower that knows the running edge, and returns its warnings when it has the same names. */
  async function startAt(rpc: readonly Rpc[], more: Partial<FollowOptions> = {}): Promise<string> {
    const warnings: string[] = []
    const started = await followChain({
      rpc,
      addresses: chain.addresses,
      edges: [`http://127.0.0.1:${edges[0]!.httpPort}`],
      pollMs: 10,
      onWarning: (_, what) => warnings.push(what),
      ...more,
    })
    try {
      await started.caughtUp(30_000)
      const [expected, found] = [follower, started].map(({ registry }) =>
        [...registry.names()].map(name => name.plain()),
      )
      assert.deepEqual(found, expected)
      return warnings.join('\n')
    } finally {
      await started.stop()
    }
  }

  test('any endpoint may be down or lack proofs, and without proofs the history is read', async () => {
    const down = refusing(() => 'down')
    assert.doesNotMatch(await startAt([down, withoutProofs(), chain.rpc]), /Its registry/)
    assert.doesNotMatch(await startAt([down, chain.rpc]), /Its registry/)
    assert.match(await startAt([withoutProofs()]), /cannot be checked, so the history is read/)
  })

  test('a command uses the next endpoint if the first one is down', async () => {
    const closed = createServer().listen(0, '127.0.0.1')
    await once(closed, 'listening')
    const rpc = `http://127.0.0.1:${(closed.address() as AddressInfo).port},${chain.anvil.url}`
    closed.on('connection', socket => socket.destroy())
    stack.defer(() => void closed.close())
    await using opened = await openChain({
      rpc,
      addresses: chain.addresses,
      walletFile: '',
      passphrase: async () => '',
    })
    assert.equal(opened.rpc.url, chain.anvil.url)
  })

  test('a pruned node is enough for a first start, and for one after a long time offline', async () => {
    const [file, checkpointFile] = [join(chain.folder, 'registry.bin'), join(chain.folder, 'old.bin')]
    await copyFile(file, checkpointFile)
    await (await chain.registrar(0)).register('later')
    await chain.rpc.call('anvil_mine', ['0x64'])
    const height = Number(await chain.rpc.call('eth_blockNumber', []))
    await eventually('the running edge has saved the newest block', async () => {
      const saved = follower.registry.draft()
      saved.restore(await readFile(file))
      return saved.head()?.number === height
    })
    const pruned = refusing(
      (method, { fromBlock }) =>
        method === 'eth_getLogs' && Number(fromBlock) < height - 70 && 'pruned history unavailable',
    )
    await startAt([pruned])
    await startAt([pruned], { checkpointFile })
  })

  test('the claims to a domain are those that the contract confirms', async () => {
    const { addresses, rpc } = chain
    const source = { addresses, edges, rpc: narrow, reader: createReader({ rpc, chainId: 31_337 }) }
    const [claim] = await claimsOn(rpc, addresses, domain)
    assert.deepEqual(await listClaims(source, domain), [{ claim, label: 'mysite' }])
    // The edge may not have seen yet that the site has another owner, for whom the claim does not count.
    await (await chain.registrar(0)).transfer('mysite', (await chain.wallet(1)).address)
    assert.deepEqual(await listClaims(source, domain), [])
    await assert.rejects(listClaims({ ...source, edges: [] }, domain), error =>
      isFault(error, 'chain/unreachable'),
    )
  })
})
