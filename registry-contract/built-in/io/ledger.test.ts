import assert from 'node:assert/strict'
import { appendFile, cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { queryObjects } from 'node:v8'
import { gunzipSync } from 'node:zlib'
import { MerkleStateManager } from '@ethereumjs/statemanager'
import { Interface } from 'ethers/abi'
import { Wallet as KeyWallet } from 'ethers/wallet'
import { damageFile, damageKinds } from '../../../base/io/testing-damage.ts'
import { proveName } from '../../io/request-proof.ts'
import { edgesOn } from '../../io/wallet/domain-claim-transactions.ts'
import { createEdgeTransactions } from '../../io/wallet/edge-transactions.ts'
import { NameTransactions } from '../../io/wallet/name-transactions.ts'
import type { Wallet } from '../../io/wallet/wallet.ts'
import { childNode } from '../../names/label.ts'
import { requestHeader } from '../../sync/header-sources.ts'
import { needsClock } from '../needs-clock.ts'
import { signText } from '../signatures.ts'
import { Ledger } from './ledger.ts'
import { newInvitation } from './members.ts'
import { newPrivateKey, TestEdge, TestNetwork } from './testing-network.ts'

const content = (digit: string): string => `0xe30101701220${digit.repeat(64)}`

describe('the built-in chain', () => {
  let network: TestNetwork
  let edge: TestEdge
  let founder: Wallet
  let ada: Wallet
  const names = (wallet: Wallet) => new NameTransactions({ wallet, addresses: network.addresses })
  const stranger = () => edge.wallet(newPrivateKey())

  before(async () => {
    network = await TestNetwork.found()
    edge = network.edges[0]!
    founder = await edge.wallet()
    ada = await stranger()
    await network.members(ada).join(ada, network.invitations.publisher, 'publisher', 'ada')
    await names(ada).register('mysite', { contenthash: content('a') })
  })
  after(() => network[Symbol.asyncDispose]())

  test('a name costs nothing, never expires, and has a proof against the header', async () => {
    const { contracts, suffixNode } = network.addresses
    const { address: registry, codeHash } = contracts.NameRegistry
    const header = await requestHeader(edge.rpc, 'latest')
    const { record } = await proveName(edge.rpc, header!.bytes, {
      registry,
      codeHash,
      node: childNode(suffixNode, 'mysite'),
    })
    assert.deepEqual([record.owner, record.contenthash], [ada.address, content('a')])
    assert.equal(record.expiresAt, (2 ** 40 - 1) * 1000)
    assert.deepEqual(
      (await edgesOn(edge.rpc, network.addresses)).map(one => one.addresses),
      [[edge.address]],
    )
  })

  test('no state of a call or a transaction stays in memory', async () => {
    for (const label of ['first', 'second']) await names(ada).register(label)
    assert.equal(queryObjects(MerkleStateManager, { format: 'count' }), 0)
  })

  test('it has no methods of a development chain, and checks all parameters', async () => {
    const codeOf = async (method: string, ...params: unknown[]) => {
      const answer = await edge.rpc.request(method, params)
      return 'refusal' in answer ? answer.refusal.code : answer.result
    }
    for (const method of [
      'anvil_setBalance',
      'evm_mine',
      'eth_accounts',
      'eth_sendTransaction',
      'eth_sign',
      'constructor',
    ])
      assert.equal(await codeOf(method), -32601, method)
    const rows: [string, ...unknown[]][] = [
      ['eth_call', { data: '0x00' }],
      ['eth_call', { to: ada.address, data: '0x0' }],
      ['eth_call', { to: ada.address, data: `0x${'00'.repeat(9000)}` }],
      ['eth_getBlockByNumber', -1],
      ['eth_getLogs', { topics: [1] }],
      ['eth_getProof', ada.address, Array.from({ length: 2000 }, () => '0x0')],
      ['eth_getCode'],
    ]
    for (const row of rows) assert.equal(await codeOf(...row), -32602, JSON.stringify(row).slice(0, 80))
  })

  test('no transaction of a non-member, and none that fails, adds a block', async () => {
    const height = edge.copy.tip.number
    const eve = await stranger()
    await assert.rejects(names(eve).register('other'), { code: 'access/denied' })
    await assert.rejects(eve.send({ to: eve.address, data: '0x' }), { code: 'access/denied' })
    await assert.rejects(ada.send({ to: eve.address, data: '0x' }), { code: 'access/denied' })
    const members = network.members(eve)
    await assert.rejects(members.join(eve, newInvitation('edge', 1, 1), 'edge', 'eve'), /expired, is used up/)
    await assert.rejects(members.join(eve, network.invitations.publisher, 'edge', 'eve'), /for a publisher/)
    await assert.rejects(members.invite(ada, newInvitation('edge', 1, 1)), /Only the sequencer/)
    await assert.rejects(members.remove(ada, founder.address), /Only the sequencer/)
    await assert.rejects(members.remove(founder, founder.address), /cannot leave/)
    const place = new TestEdge(network, 9).place
    const asEdge = createEdgeTransactions({ wallet: ada, addresses: network.addresses })
    await assert.rejects(
      asEdge.registerEdge(place, () => new Uint8Array(64)),
      /not invited as an edge/,
    )
    // These skip the estimate, which a wallet makes first.
    const signer = new KeyWallet(edge.privateKey)
    const usual = {
      type: 2,
      chainId: network.addresses.chainId,
      nonce: await founder.nonce(),
      gasLimit: 500_000,
    }
    const to = network.addresses.contracts.NameRegistry.address
    for (const [fields, reason] of [
      [{ data: '0x00' }, /create contracts/],
      [{ to, data: '0x12345678' }, /reverted/],
      [{ to, chainId: 1 }, /for this chain/],
      [{ to, value: 1 }, /no value/],
      [{ to, nonce: 999 }, /nonce/],
      [{ to, gasLimit: 1 }, /gas must be/],
    ] as const) {
      const raw = await signer.signTransaction({ ...usual, ...fields })
      await assert.rejects(edge.rpc.call('eth_sendRawTransaction', [raw]), reason)
    }
    assert.equal(edge.copy.tip.number, height)
  })

  test('an invitation ends with its uses, its time, its revocation, and the removal of its guest', async () => {
    const members = network.members(founder)
    const [once, expired, revoked, shared] = [
      [1, 1],
      [-1, 5],
      [1, 5],
      [1, 5],
    ].map(([hours, uses]) => newInvitation('publisher', hours!, uses!))
    const all = [once!, revoked!, shared!, expired!]
    for (const invitation of all) await members.invite(founder, invitation)
    const [first, second, late] = [await stranger(), await stranger(), await stranger()]
    await members.join(first, once!, 'publisher', 'first')
    await members.join(second, shared!, 'publisher', 'second')
    await members.revoke(founder, revoked!.key)
    await members.remove(founder, second.address)
    for (const invitation of all)
      await assert.rejects(members.join(late, invitation, 'publisher', 'late'), /expired, is used up/)
    assert.deepEqual(
      (await members.list()).map(({ name }) => name),
      ['one', 'ada', 'first'],
    )
    assert.equal((await members.invitations()).length, 2)
    await assert.rejects(names(second).register('other'), { code: 'access/denied' })
  })

  test('a deploy key can publish while the owner is a member, and the sequencer can move the name', async () => {
    const [builder, members] = [await stranger(), network.members(founder)]
    await names(ada).setDelegate('mysite', builder.address)
    await names(builder).setContenthash('mysite', content('b'))
    await members.remove(founder, ada.address)
    await assert.rejects(names(builder).setContenthash('mysite', content('c')), { code: 'access/denied' })
    const data = new Interface(['function assign(bytes32, address)']).encodeFunctionData('assign', [
      childNode(network.addresses.suffixNode, 'mysite'),
      founder.address,
    ])
    await founder.send({ to: network.addresses.builtIn!.members, data })
    const { owner, contenthash } = await names(founder).record('mysite')
    assert.deepEqual([owner, contenthash], [founder.address, content('b')])
  })

  test('a clock that was 100 days ahead blocks no name and no invitation afterwards', async t => {
    const members = network.members(founder)
    const invitation = newInvitation('publisher', 1, 1)
    const first = edge.copy.tip.number
    await members.invite(founder, invitation)
    const aheadAt = Date.now() + 100 * 86_400_000
    const clock = t.mock.method(Date, 'now', () => aheadAt)
    await names(founder).register('early', { contenthash: content('a') })
    const progress = (step: string): void => assert.equal(step, 'committing')
    await assert.rejects(names(founder).register('interrupted', { progress }), /registering/)
    clock.mock.restore()
    await edge.replica.renewTime()
    assert.ok(1000 * (await founder.now()) <= Date.now())
    await names(founder).register('interrupted')
    await names(founder).setContenthash('early', content('b'))
    assert.equal((await names(founder).record('early')).contenthash, content('b'))
    const guest = await stranger()
    await members.join(guest, invitation, 'publisher', 'guest')
    const sent = (await edge.ledger.blocksAfter(first)).flatMap(({ transactions }) => transactions)
    const timed = [...sent, '0x02', null].filter(raw =>
      needsClock({ method: 'eth_sendRawTransaction', params: [raw] }),
    )
    assert.deepEqual(timed, [sent[0], sent.at(-1)])
  })

  test('a copy stores only blocks that the sequencer signed and that execute to their hash', async () => {
    const other = new TestEdge(network, 2)
    const ledger = await other.openLedger()
    const [genesis, next, later] = await edge.ledger.blocksAfter(-1)
    await assert.rejects(ledger.adopt([{ ...genesis!, hash: next!.hash }], []), /belongs to another network/)
    await ledger.adopt([genesis!], [])
    const foreign = { number: 2, sequencer: other.peerKey }
    for (const [block, reason] of [
      [later!, /does not follow/],
      [{ ...next!, signature: later!.signature }, /wrong signature/],
      [{ ...next!, time: next!.time + 1 }, /hash of its execution/],
      [{ ...next!, transactions: later!.transactions }, /is not valid/],
      [{ ...next!, term: { ...foreign, number: 1 } }, /not from the current sequencer/],
      [{ ...next!, term: foreign, signature: signText(other.key, 'block', next!.hash) }, /not an edge/],
    ] as const)
      await assert.rejects(ledger.adopt([block], []), reason)
    assert.equal((await ledger.adopt([next!], [])).tip?.hash, next!.hash)
    await ledger.close()
  })

  test('a stored chain with a failover executes to the same hashes as when it was written', async () => {
    const stored = await readFile(join(import.meta.dirname, '../../test/built-in-chain.json.gz'))
    const { addresses, blocks } = JSON.parse(`${gunzipSync(stored)}`)
    const folder = join(network.folder, 'stored')
    await mkdir(folder)
    await writeFile(join(folder, 'blocks'), blocks)
    const { chainId, builtIn, contracts } = addresses
    const edgeRegistry = contracts.EdgeRegistry.address
    const ledger = await Ledger.open({ folder, chainId, ...builtIn, edgeRegistry, key: edge.key })
    const tip = await ledger.tip().finally(() => ledger.close())
    assert.equal(tip?.hash, '0x939962575709d74870addd24b8ac5fcb0729da751e29484745b5e6290190a599')
  })

  test('an only copy rebuilds its damaged file, and does not open with fewer blocks', async () => {
    const folder = join(network.folder, 'only')
    const file = join(folder, 'blocks')
    await cp(join(edge.folder, 'blocks'), file)
    const intact = await readFile(file)
    const { chainId, builtIn, contracts } = network.addresses
    const rules = { chainId, ...builtIn!, edgeRegistry: contracts.EdgeRegistry.address }
    const guards = { guardsOnlyCopy: true, lastBlock: edge.copy.tip.number }
    const open = () => Ledger.open({ folder, key: edge.key, ...rules, ...guards })
    await (await open()).close()
    const harms = damageKinds.flatMap(kind => [0, 0.5, 0.999].map(at => () => damageFile(file, kind, at)))
    for (const harm of [...harms, () => rm(file), () => appendFile(file, 'x\n')]) {
      await harm()
      const ledger = await open()
      assert.deepEqual(await ledger.tip(), edge.copy.tip)
      await ledger.rebuildFile().finally(() => ledger.close())
      assert.ok(intact.equals(await readFile(file)))
    }
    await damageFile(file, 'a cut', 0.999)
    await rm(join(folder, 'state.sqlite'))
    for (const start of ['first', 'second']) await assert.rejects(open(), /block \d+ is missing/, start)
  })

  test('the file of blocks is enough to restore a copy, and damage is reported', async () => {
    const folder = join(network.folder, 'restored')
    const file = join(folder, 'blocks')
    await cp(join(edge.folder, 'blocks'), file)
    const lines = (await readFile(file, 'utf8')).split('\n')
    const reopen = async () => {
      const ledger = await edge.openLedger(folder)
      return ledger.tip().finally(() => ledger.close())
    }
    await appendFile(file, '{"number":99,"te')
    assert.deepEqual(await reopen(), edge.copy.tip)
    await writeFile(file, `${lines.slice(0, 3).join('\n')}\n`)
    assert.equal((await reopen())?.number, 1)
    for (const damaged of ['x', lines[4], lines[3]!.replace(/"time":\d/, '"time":2')]) {
      await writeFile(file, `${lines.slice(0, 3).join('\n')}\n${damaged}\n`)
      await assert.rejects(reopen(), { code: 'state/broken' })
    }
    await rm(file)
    assert.equal(await reopen(), undefined)
  })
})
