// Lists of an open network behind the endpoints that users get for free, with the routes of a real edge.

import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { after, before, describe, type TestContext, test } from 'node:test'
import { edgeApi, type RegisteredEdge } from '../base/api/edge.ts'
import { fromHex } from '../base/bytes.ts'
import { realClock } from '../base/io/clock.ts'
import type { EdgeEndpoint } from '../base/io/edge-client.ts'
import { historyVariable } from '../base/io/environment-variables.ts'
import { redirectPort80 } from '../base/io/testing-port-80.ts'
import { claimsBy, type ListSource, namesHeldBy } from '../client/edges/account-lists.ts'
import { historyHelp, listClaims, listEdges } from '../client/edges/registry-from-edges.ts'
import { keepEncrypted } from '../client/encryption/keep-encrypted.ts'
import type { NetworkEdge } from '../client/network/network-profile.ts'
import { listVersions, rollback } from '../client/publish/site-versions.ts'
import { lastVersion } from '../client/publish/version-history.ts'
import { readNotes } from '../client/publish/version-notes.ts'
import { describeWeakening } from '../client/rules/keep-protection.ts'
import { teamsOf } from '../client/team/open-teams.ts'
import type { OpenChain } from '../client/wallet/chain-access.ts'
import { parseCid } from '../content/dag/cid.ts'
import { createRegistryRoutes } from '../daemon/http/registry-routes.ts'
import { siteKeyName } from '../dashboard/server/site-key-name.ts'
import { callRoute } from '../edge/testing-routes.ts'
import { createChain } from '../registry-contract/io/chain-endpoint.ts'
import { openChangeBlocks } from '../registry-contract/io/change-blocks.ts'
import { type Devchain, startDevchain } from '../registry-contract/io/deployment/testing-chain.ts'
import { followChain } from '../registry-contract/io/follow-chain.ts'
import type { Rpc } from '../registry-contract/io/json-rpc.ts'
import { nameHistory } from '../registry-contract/io/name-history.ts'
import { readOpenTeams, teamsNaming } from '../registry-contract/io/read-open-teams.ts'
import { EdgeSnapshots } from '../registry-contract/io/registry-from-edge.ts'
import { createReader } from '../registry-contract/io/wallet/contract-reader.ts'
import { claimCall, claimOf, edgesOn } from '../registry-contract/io/wallet/domain-claim-transactions.ts'
import { grantsOn } from '../registry-contract/io/wallet/powers.ts'
import { createTeamCall, teamRegistryOf } from '../registry-contract/io/wallet/team-transactions.ts'
import { childNode } from '../registry-contract/names/label.ts'
import { createEdgeKey } from '../registry-contract/names/testing-edge-keys.ts'
import { createRenewalSearch } from '../registry-contract/sync/find-renewals.ts'

type Limit = 'narrow' | 'refusing' | 'forgetful'
const limits: Limit[] = ['narrow', 'refusing', 'forgetful']
/** Blocks that an endpoint lists at a time, or keeps. */
const depth = 60

describe('lists on an old chain', () => {
  const stack = new AsyncDisposableStack()
  let chain: Devchain
  let owner: string
  let honest: EdgeEndpoint
  let second: EdgeEndpoint
  let lying: EdgeEndpoint
  let answerHonestly: (url: string) => Promise<unknown>
  let emptyRegistry: Buffer
  let requests = 0
  const teams: string[] = []

  async function addEdge(number: number): Promise<void> {
    const key = createEdgeKey(number)
    const place = {
      peerKey: key.peerKey,
      address: `192.0.2.${number}`,
      dnsPort: 53,
      httpPort: 80,
      overlayPort: 4001,
    }
    await (await chain.operator(0)).registerEdge(place, bytes => fromHex(key.sign(bytes))!)
  }

  async function addSite(label: string): Promise<void> {
    await (await chain.registrar(0)).register(label)
    const claim = claimOf(chain.addresses, `${label}.example`, owner, label)
    await (await chain.wallet(0)).send(claimCall(chain.addresses, claim))
  }

  async function addTeam(): Promise<void> {
    const [wallet, call] = [await chain.wallet(0), createTeamCall(chain.addresses, 'ada')]
    teams.push(`0x${(await wallet.read(call)).slice(26)}`)
    await wallet.send(call)
  }

  async function listen(answer: (url: string) => Promise<unknown>): Promise<EdgeEndpoint> {
    const server = createServer(async ({ url = '' }, response) => {
      const body = await answer(url)
      if (typeof body === 'number') return void response.writeHead(body).end()
      response.end(body instanceof Uint8Array ? body : JSON.stringify(body))
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    stack.defer(() => void server.close().closeAllConnections())
    return { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  }

  before(async () => {
    chain = await startDevchain()
    stack.defer(() => chain.stop())
    owner = (await chain.wallet(0)).address
    for (const label of ['early', 'given']) await addSite(label)
    for (const number of [1, 2]) await addEdge(number)
    const other = await chain.registrar(2)
    await other.register('paused')
    await other.setContenthash('paused', `0xe30101701220${'aa'.repeat(32)}`)
    await addTeam()
    const rights = await readOpenTeams({ rpc: chain.rpc, contract: teamRegistryOf(chain.addresses) }, teams)
    await chain.rpc.call('anvil_mine', [400])
    const file = join(chain.folder, 'registry.bin')
    const changeBlocks = openChangeBlocks(join(chain.folder, 'changes.bin'))
    const follower = await followChain({
      rpc: chain.rpc,
      addresses: chain.addresses,
      checkpointFile: file,
      onBlock: ({ block = 0, labels }) => changeBlocks.add(block, labels),
    })
    await follower.caughtUp(30_000)
    // The edge lags from here on.
    await follower.stop()
    await addSite('late')
    await other.setContenthash('paused', '0x')
    await addEdge(3)
    await addTeam()
    await (await chain.registrar(0)).transfer('given', (await chain.wallet(1)).address)
    await (await chain.registrar(0)).renew('early', 1)

    const routes = createRegistryRoutes({
      registry: follower.registry,
      changeBlocks,
      team: () => rights,
      now: realClock.now,
      file,
    })
    const edgeList = async () => (await callRoute(routes, edgeApi.edges)) as { edges: RegisteredEdge[] }
    answerHonestly = async url => {
      if (url === edgeApi.registry.path) return readFile(file)
      if (url === edgeApi.edges.path) return edgeList()
      const [, , what, name = ''] = url.split('/')
      if (what === 'accounts') return callRoute(routes, edgeApi.teams, { params: { account: name } })
      const route = what === 'names' ? edgeApi.nameChanges : edgeApi.domainClaims
      return callRoute(routes, route, { params: { label: name, domain: name } })
    }
    honest = await listen(answerHonestly)
    second = await listen(answerHonestly)
    emptyRegistry = Buffer.concat([...follower.registry.draft().checkpoint()])
    lying = await listen(async () => {
      const moved = { ...(await edgeList()).edges[0], addresses: ['192.0.2.66'] }
      const invented = { ...moved, peerKey: createEdgeKey(9).peerKey }
      return {
        edges: [moved, invented],
        claims: [{ owner: `0x${'ee'.repeat(20)}`, label: 'early' }],
        blocks: [],
      }
    })
  })
  after(() => stack.disposeAsync())

  function sourceWith(limit: Limit, edges = [lying, honest, second]) {
    const request: Rpc['request'] = async (method, params) => {
      requests++
      if (method !== 'eth_getLogs') return chain.rpc.request(method, params)
      const filter = params[0] as { fromBlock: string; toBlock: string }
      const [from, to] = [Number(filter.fromBlock), Number(filter.toBlock)]
      const oldest = Number(await chain.rpc.call('eth_blockNumber', [])) - depth
      const refuse = (message: string) => ({ refusal: { code: -32_602, message, data: '0x' } })
      if (limit === 'narrow' && to - from >= depth)
        return refuse(`eth_getLogs is limited to a ${depth} range`)
      if (limit === 'narrow' || from >= oldest) return chain.rpc.request(method, params)
      if (limit === 'refusing') return refuse('Archive requests require a personal token.')
      if (to < oldest) return { result: [] }
      return chain.rpc.request(method, [{ ...filter, fromBlock: `0x${oldest.toString(16)}` }])
    }
    const rpc = { ...chain.rpc, request }
    const warnings: string[] = []
    const onWarning = (text: string): void => void warnings.push(text)
    const addresses = { ...chain.addresses }
    return { rpc, addresses, edges, reader: createReader({ rpc, chainId: 31_337 }), onWarning, warnings }
  }

  async function listsAt(source: ReturnType<typeof sourceWith>) {
    const claimed = async (domain: string) => (await listClaims(source, domain)).map(({ label }) => label)
    return {
      edges: await listEdges(source),
      names: (await namesHeldBy(source, owner)).map(({ label }) => label),
      domains: (await claimsBy(source, owner)).map(({ name }) => name).sort(),
      claims: await Promise.all(['early.example', 'given.example', 'late.example'].map(claimed)),
    }
  }

  for (const limit of limits)
    test(`behind a ${limit} endpoint, lists are right although one edge lags and one lies`, async () => {
      const edges = await edgesOn(chain.rpc, chain.addresses)
      assert.equal(edges.length, 3)
      assert.deepEqual(await listsAt(sourceWith(limit)), {
        edges,
        names: ['early', 'late'],
        domains: ['early.example', 'late.example'],
        claims: [['early'], [], ['late']],
      })
    })

  const namesAt = async (source: ReturnType<typeof sourceWith>) =>
    (await namesHeldBy(source, owner)).map(({ label }) => label)
  const hiding = () =>
    listen(async url => (url === edgeApi.registry.path ? emptyRegistry : answerHonestly(url)))
  /** Makes the registered addresses lead to these edges. */
  const register = (t: TestContext, ...edges: EdgeEndpoint[]) =>
    redirectPort80(t, Object.fromEntries(edges.map(({ httpPort }, i) => [`192.0.2.${i + 1}`, httpPort])))

  test('what only one of several edges has listed is confirmed by events, or the command fails', async t => {
    register(t, lying, lying)
    for (const list of [
      namesAt,
      (source: ListSource) => claimsBy(source, owner),
      (source: ListSource) => listClaims(source, 'early.example'),
    ])
      await assert.rejects(list(sourceWith('forgetful', [honest])), /does not list old events/)
    assert.deepEqual(await namesAt(sourceWith('narrow', [await hiding()])), ['early', 'late'])
  })

  test('a second edge is found in the registry, and is awaited if it is slow or busy', async t => {
    register(t, lying, second)
    assert.deepEqual(await namesAt(sourceWith('forgetful', [honest])), ['early', 'late'])
    let refusals = 2
    const slow = await listen(async url => {
      if (url === edgeApi.edges.path) return new Promise(() => {})
      return refusals-- > 0 ? 429 : answerHonestly(url)
    })
    const claims = await claimsBy(sourceWith('forgetful', [await hiding(), slow]), owner)
    assert.deepEqual([claims.length, refusals], [2, -1])
  })

  test('a network of one edge needs no second answer', async () => {
    const only = await listen(async url => {
      const answer = (await answerHonestly(url)) as { edges: RegisteredEdge[] }
      return url === edgeApi.edges.path
        ? { edges: answer.edges.map((edge, i) => ({ ...edge, isLapsed: i > 0 })) }
        : answer
    })
    assert.deepEqual(await namesAt(sourceWith('forgetful', [only])), ['early', 'late'])
  })

  test("the contracts' counts reveal what all edges and a load balancer omit", async () => {
    await assert.rejects(namesAt(sourceWith('forgetful', [await hiding(), await hiding()])), /old events/)
    const source = sourceWith('forgetful', [])
    const { request } = source.rpc
    // Only the request that tests for old events reaches the node that has them.
    source.rpc.request = (method, params) => {
      const { fromBlock, toBlock } = (params[0] ?? {}) as Record<string, string>
      return (fromBlock === toBlock ? chain.rpc.request : request)(method, params)
    }
    await assert.rejects(namesAt(source), /owns 2 names/)
    await assert.rejects(claimsBy(source, owner), /events of DomainClaims/)
    await assert.rejects(listEdges(source), /events of EdgeRegistry/)
  })

  test("the addresses of the network's domain count as one edge", async t => {
    t.mock.method(Resolver.prototype, 'resolve4', async () => ['127.0.0.2', '127.0.0.3'])
    redirectPort80(t, { '127.0.0.2': lying.httpPort, '127.0.0.3': lying.httpPort })
    const source = sourceWith('forgetful', [])
    source.addresses.suffix = 'inxt.example.org'
    assert.notEqual((await listEdges(source)).length, 0)
    await assert.rejects(listEdges(source, 2), /does not list old events/)
    assert.equal((await listEdges(sourceWith('forgetful'), 2)).length, 3)
  })

  test('teams are listed, also by way of edges that lack this list', async () => {
    for (const edges of [[honest, second], [honest], [lying]]) {
      const found = await teamsOf(sourceWith('forgetful', edges), owner)
      assert.deepEqual(
        found.map(({ address }) => address),
        teams,
      )
    }
    const source = { rpc: chain.rpc, contract: teamRegistryOf(chain.addresses) }
    assert.deepEqual(await teamsNaming(source, owner, 99), [], 'an edge may be ahead of the endpoint')
  })

  test('without an edge, an endpoint that omits old events causes an error and no empty list', async () => {
    const source = sourceWith('forgetful', [])
    const lists = [listEdges(source), namesHeldBy(source, owner), listClaims(source, 'early.example')]
    await Promise.all(lists.map(list => assert.rejects(list, /does not list old events/)))
    assert.equal((await namesHeldBy(sourceWith('narrow', []), owner)).length, 2)
  })

  test('a history is complete, or says how many changes it lacks', async () => {
    const historyAt = (source: ReturnType<typeof sourceWith>, label = 'early') =>
      nameHistory(
        source.rpc,
        source.addresses,
        childNode(source.addresses.suffixNode, label),
        0,
        historyHelp(source, label),
      )
    const all = await nameHistory(
      chain.rpc,
      chain.addresses,
      childNode(chain.addresses.suffixNode, 'early'),
      0,
    )
    for (const limit of limits) {
      const source = sourceWith(limit)
      assert.deepEqual(await historyAt(source), limit === 'narrow' ? all : all.slice(-1))
      assert.match(`${source.warnings}`, limit === 'narrow' ? /^$/ : /^1 of the name's 2 changes are missing/)
      assert.deepEqual(await historyAt(source, 'unknown'), [])
    }
  })

  test('missing history never passes for a site without an earlier version', async () => {
    const source = sourceWith('forgetful')
    assert.equal(await lastVersion(source, 'early'), undefined)
    assert.equal(await lastVersion(source, 'paused'), 'unknown')
    assert.match(JSON.stringify(await lastVersion(sourceWith('narrow'), 'paused')), /"cid":"bafy/)
  })

  test('a site whose last version is unknown is published only with consent', async () => {
    const source = sourceWith('forgetful') as unknown as OpenChain
    const version = parseCid('bafkqaaa')
    const next = { name: 'paused', version, publisher: undefined }
    await assert.rejects(keepEncrypted(source, [], { ...next, makePublic: false }), {
      code: 'publish/discloses',
      hint: /--make-public/,
    })
    await keepEncrypted(source, [], { ...next, makePublic: true })
    const name = { label: 'paused', contenthash: '0x', isNew: false }
    const change = { chain: source, edges: [], name, next: version }
    assert.match(`${await describeWeakening({}, change)}`, /may protect less/)
    assert.deepEqual(await describeWeakening({ makePublic: true }, change), [])
  })

  test('the key of an encrypted site is found without old events, and never guessed', async () => {
    const source = sourceWith('forgetful') as unknown as OpenChain
    assert.equal(await siteKeyName(source, 'early', owner), 'early.inxt')
    await assert.rejects(siteKeyName(source, 'given', owner), /changes are missing/)
  })

  test('missing holders of powers are named', async () => {
    const now = await (await chain.wallet(0)).now()
    const all = await grantsOn(chain.rpc, chain.addresses, now, assert.fail)
    const source = sourceWith('forgetful')
    const found = await grantsOn(source.rpc, source.addresses, now, source.onWarning)
    assert.deepEqual(
      found,
      all.filter(({ power }) => ['registrar', 'slasher', 'collector'].includes(power)),
    )
    assert.match(`${source.warnings}`, /^Holders may be missing/)
  })

  test('INXT_HISTORY=full gives all powers behind an endpoint that lists few blocks', async t => {
    await chain.rpc.call('anvil_mine', [12 * depth])
    const now = await (await chain.wallet(0)).now()
    const source = sourceWith('narrow')
    process.env[historyVariable] = 'full'
    t.after(() => delete process.env[historyVariable])
    const grants = await grantsOn(source.rpc, source.addresses, now, source.onWarning)
    assert.deepEqual(grants, await grantsOn(chain.rpc, chain.addresses, now))
    assert.deepEqual(source.warnings, [])
  })

  test('a list of kept versions whose signer cannot be checked is ignored with a warning', async () => {
    await chain.rpc.call('anvil_mine', [depth + 1])
    const note = {
      at: 1,
      isPreview: false,
      versions: [{ root: `b${'a'.repeat(58)}` }],
      signature: `0x${'11'.repeat(64)}1b`,
    }
    const forging = await listen(async () => ({ notes: [note] }))
    const source = sourceWith('forgetful', [])
    assert.deepEqual(await readNotes(source as unknown as OpenChain, [forging as NetworkEdge], 'paused'), [])
    assert.match(`${source.warnings}`, /list of kept versions of paused is ignored/)
  })

  test("another edge's registry is refused if it lacks what the reader knows", async () => {
    const { rpc, addresses } = chain
    const read = async () => {
      const follower = await followChain({ rpc, addresses })
      await follower.caughtUp(30_000)
      await follower.stop()
      return follower.registry
    }
    const claim = claimOf(addresses, 'second.example', owner, 'early')
    const additions = [
      () => addEdge(4),
      async () => (await chain.wallet(0)).send(claimCall(addresses, claim)),
      async () => (await chain.registrar(0)).register('newest'),
    ]
    let older = await read()
    for (const add of additions) {
      const draft = older.draft()
      draft.restore(Buffer.concat([...older.checkpoint()]))
      await add()
      const [known, latest] = [await read(), (await createChain(rpc).block('latest'))!]
      const snapshots = () => new EdgeSnapshots({ endpoints: [rpc], addresses, edges: [] })
      assert.equal(await snapshots().isTrue(draft, latest, older), true)
      assert.equal(await snapshots().isTrue(draft, latest, known), false)
      older = known
    }
  })

  test('a rollback does not guess the previous version from a part of the history', async () => {
    const registrar = await chain.registrar(0)
    const publish = (byte: string) => registrar.setContenthash('late', `0xe30101701220${byte.repeat(32)}`)
    await publish('aa')
    await chain.rpc.call('anvil_mine', [depth + 1])
    // The second is a rollback, which the next one must not undo.
    for (const byte of ['bb', 'aa']) await publish(byte)
    const { rpc, addresses } = sourceWith('forgetful')
    const server = createServer(async (request, response) => {
      const { id, method, params } = (await json(request)) as { id: number; method: string; params: [] }
      response.end(JSON.stringify({ jsonrpc: '2.0', id, ...(await rpc.request(method, params)) }))
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    stack.defer(() => void server.close().closeAllConnections())
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const files = { addressesFile: '', walletFile: join(chain.folder, 'none.json') }
    const network = {
      version: 1,
      suffix: 'inxt',
      rpc: url,
      addresses,
      edges: [],
      chainPid: 0,
      ...files,
    } as const
    await assert.rejects(rollback({ network, site: 'late' }), { hint: /inxt rollback late ID/ })
    const isComplete = async (limit: number) =>
      (await listVersions({ network, site: 'late', limit })).isComplete
    assert.deepEqual([await isComplete(2), await isComplete(3)], [true, false])
  })

  test('renewals are not searched at an endpoint that needs thousands of requests for that', async () => {
    const { rpc, addresses } = sourceWith('narrow')
    const registry = {
      edges: () => [{ peerKey: createEdgeKey(1).peerKey, owner }],
      head: () => ({ number: 100_000 }),
    } as unknown as Parameters<typeof createRenewalSearch>[1]
    requests = 0
    await assert.rejects(createRenewalSearch(createChain(rpc), registry, addresses)(0), /60 blocks at a time/)
    assert.equal(requests, 1)
  })

  test('edges that lag by more blocks than the endpoint keeps do not hide newer names and domains', async () => {
    await assert.rejects(namesAt(sourceWith('forgetful')), /does not list old events/)
    await assert.rejects(claimsBy(sourceWith('forgetful'), owner), /does not list old events/)
  })

  test('the requests do not grow with the age of the chain', async () => {
    const checkpointFile = join(chain.folder, 'registry.bin')
    const follower = await followChain({ rpc: chain.rpc, addresses: chain.addresses, checkpointFile })
    await follower.caughtUp(30_000)
    await follower.stop()
    const counts: number[] = []
    for (const blocks of [300, 600]) {
      await chain.rpc.call('anvil_mine', [blocks])
      requests = 0
      await listsAt(sourceWith('narrow'))
      counts.push(requests)
    }
    assert.equal(counts[1], counts[0])
  })
})
