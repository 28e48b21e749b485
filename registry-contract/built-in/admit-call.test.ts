import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { Interface } from 'ethers/abi'
import { claimCalls } from '../deployment/contract-functions.ts'
import { readTeam } from '../io/read-team.ts'
import { zeroAddress } from '../io/wallet/contract-reader.ts'
import { estimateCommit, estimateGas } from '../io/wallet/fees.ts'
import { NameTransactions } from '../io/wallet/name-transactions.ts'
import type { Wallet } from '../io/wallet/wallet.ts'
import { domainHash } from '../names/domain-claims.ts'
import { childNode } from '../names/label.ts'
import type { Sites, TeamChange, TeamRole } from '../names/team-change.ts'
import { authorOf } from './io/describe-changes.ts'
import { newInvitation } from './io/members.ts'
import { newPrivateKey, type TestEdge, TestNetwork } from './io/testing-network.ts'
import { teamCall } from './team-changes.ts'

const content = (digit: string): string => `0xe30101701220${digit.repeat(64)}`
const claims = new Interface(claimCalls)

describe('a network that converts to a team', () => {
  let network: TestNetwork
  let edge: TestEdge
  let founder: Wallet
  let ada: Wallet
  let bob: Wallet
  const names = (wallet: Wallet) => new NameTransactions({ wallet, addresses: network.addresses })
  const stranger = () => edge.wallet(newPrivateKey())
  const change = (wallet: Wallet, fields: TeamChange) => wallet.send(teamCall(fields))
  const team = async () => (await readTeam(edge.rpc, network.addresses))!
  const publish = (wallet: Wallet, label: string, digit = 'b') =>
    names(wallet).setContenthash(label, content(digit))
  const toClaims = (wallet: Wallet, name: string, ...values: unknown[]) =>
    wallet.send({
      to: network.addresses.contracts.DomainClaims!.address,
      data: claims.encodeFunctionData(name, values),
    })
  const claim = (wallet: Wallet, domain: string, label: string) =>
    toClaims(wallet, 'claim', domain, childNode(network.addresses.suffixNode, label))

  async function join(name: string, invitation = network.invitations.publisher): Promise<Wallet> {
    const wallet = await stranger()
    await network.members(wallet).join(wallet, invitation, 'publisher', name)
    return wallet
  }

  async function invite(by: Wallet, role: TeamRole, sites: Sites = 'all') {
    const invitation = newInvitation('publisher', 1, 1)
    await change(by, { kind: 'invited', key: invitation.key, role, sites })
    await network.members(by).invite(by, invitation)
    return invitation
  }

  async function newKey(by: Wallet, name: string, sites: Sites): Promise<Wallet> {
    const key = await stranger()
    await change(by, { kind: 'key', account: key.address, name, sites, domains: [], scopes: ['publish'] })
    return key
  }

  before(async () => {
    network = await TestNetwork.found()
    edge = network.edges[0]!
    founder = await edge.wallet()
    ada = await join('ada')
    bob = await join('bob')
    await names(ada).register('shop', { contenthash: content('a') })
    await names(bob).register('blog')
    await claim(ada, 'shop.example', 'shop')
  })
  after(() => network[Symbol.asyncDispose]())

  test('only the sequencer converts, once, and nobody gains a right by it', async () => {
    const founded = { kind: 'founded', administrators: [] } as const
    await assert.rejects(change(ada, founded), /no roles and keys yet/)
    await assert.rejects(newKey(founder, 'early', 'all'), /no roles and keys yet/)
    await change(founder, founded)
    await assert.rejects(change(founder, founded), /a team already/)
    await join('carol')
    const members = (await team()).rosterOf()!.members()
    assert.deepEqual(
      members.map(({ name, role, sites }) => [name, role, sites]),
      [
        ['one', 'administrator', 'all'],
        ['ada', 'publisher', ['shop']],
        ['bob', 'publisher', ['blog']],
        ['carol', 'publisher', []],
      ],
    )
    await assert.rejects(publish(bob, 'shop'), /bob has no right to shop/)
    await assert.rejects(claim(bob, 'shop.example', 'blog'), /bob has no right to shop.example/)
    await assert.rejects(toClaims(bob, 'release', domainHash('shop.example')), /bob has no right/)
    await names(bob).register('wiki')
    await publish(bob, 'wiki')
  })

  test('a dry run gets its estimate without a sender', async () => {
    assert.ok((await estimateCommit(call => estimateGas(edge.rpc, zeroAddress, call), network.addresses)) > 0)
  })

  test("a colleague publishes under an own name and nonce, and the owner's nonce stays", async () => {
    await change(founder, { kind: 'role', account: bob.address, role: 'publisher', sites: 'all' })
    const nonces = [await ada.nonce(), (await bob.nonce()) + 1]
    const { transaction } = await publish(bob, 'shop', 'c')
    const mined = (await edge.rpc.call('eth_getTransactionByHash', [transaction])) as { from: string }
    const { owner, contenthash } = await names(bob).record('shop')
    assert.deepEqual([mined.from, owner, contenthash], [bob.address, ada.address, content('c')])
    assert.deepEqual([await ada.nonce(), await bob.nonce()], nonces)
  })

  test('no name leaves the team', async () => {
    await assert.rejects(names(ada).transfer('shop', bob.address), /cannot be transferred/)
    const data = new Interface(['function assign(bytes32, address)']).encodeFunctionData('assign', [
      childNode(network.addresses.suffixNode, 'shop'),
      bob.address,
    ])
    await assert.rejects(founder.send({ to: network.addresses.builtIn!.members, data }), /need no new owner/)
  })

  test('a key publishes and registers its own sites, until it is revoked', async () => {
    await assert.rejects(newKey(ada, 'wide', 'all'), /ada has a right to named sites only/)
    await assert.rejects(newKey(ada, 'wide', ['blog']), /ada has no right to blog/)
    const key = await newKey(bob, 'ci', ['shop', 'docs'])
    await assert.rejects(newKey(bob, 'ci', 'all'), /with the name ci already/)
    await publish(key, 'shop')
    await names(key).register('docs')
    await assert.rejects(names(key).register('other'), /the key ci is not for other/)
    await assert.rejects(publish(key, 'blog'), /the key ci is not for blog/)
    await assert.rejects(names(key).setDelegate('shop', key.address), /needs a member/)
    await assert.rejects(newKey(key, 'child', ['shop']), /needs a member/)
    await assert.rejects(
      change(ada, { kind: 'revoked', account: key.address }),
      /ada is not an administrator/,
    )
    await change(bob, { kind: 'revoked', account: key.address })
    await assert.rejects(publish(key, 'docs'), /the key ci was revoked/)
  })

  test('a removal keeps the site and its claim, and ends the keys that nobody adopts', async () => {
    const dora = await join('dora', await invite(founder, 'administrator'))
    const [ending, adopted, deployKey] = [
      await newKey(ada, 'a', ['shop']),
      await newKey(ada, 'b', ['shop']),
      await stranger(),
    ]
    await names(ada).setDelegate('shop', deployKey.address)
    await publish(deployKey, 'shop')
    await change(dora, { kind: 'adopted', account: adopted.address })
    const before = (await team()).claims()
    await assert.rejects(network.members(bob).remove(bob, ada.address), /bob is not an administrator/)
    await network.members(dora).remove(dora, ada.address)
    await assert.rejects(publish(ada, 'shop'), /ada was removed/)
    await assert.rejects(publish(ending, 'shop'), /ada was removed/)
    await assert.rejects(publish(deployKey, 'shop'), /its creator was removed/)
    await publish(adopted, 'shop')
    await claim(bob, 'shop.example', 'blog')
    await claim(dora, 'shop.example', 'shop')
    assert.deepEqual((await team()).claims(), before)
    await names(bob).setDelegate('shop', deployKey.address)
    await publish(deployKey, 'shop')
    await names(bob).setDelegate('shop', zeroAddress)
    await assert.rejects(publish(deployKey, 'shop'), { code: 'chain/reverted' })
    await toClaims(bob, 'release', domainHash('shop.example'))
    assert.deepEqual((await team()).claims(), [])
  })

  test('a released claim returns with its removed owner, but only for those who had the right to it', async () => {
    const gina = await join('gina', await invite(founder, 'publisher', ['blog']))
    await assert.rejects(claim(gina, 'shop.example', 'blog'), /no right to its records/)
    await claim(bob, 'shop.example', 'blog')
    await toClaims(gina, 'release', domainHash('shop.example'))
    await claim(gina, 'shop.example', 'blog')
    assert.deepEqual(
      (await team()).claims().map(({ owner }) => owner),
      [ada.address],
    )
    await toClaims(gina, 'release', domainHash('shop.example'))

    const domains = ['shop.example']
    const restore = { kind: 'domainsAdded', domains, owner: ada.address } as const
    await assert.rejects(change(gina, restore), /gina has no right to shop.example/)
    await assert.rejects(change(bob, { ...restore, owner: gina.address }), /no such release/)
    await change(bob, restore)
    await assert.rejects(change(bob, restore), /no such release/)
    const restored = await team()
    assert.equal(restored.claims()[0]!.owner, ada.address)
    assert.equal(authorOf(restored.people.history.at(-1)!), bob.address)
    assert.deepEqual(restored.released(), [])
  })

  test('a viewer changes nothing, and the invitations of a former administrator are void', async () => {
    const erin = await join('erin', await invite(founder, 'administrator'))
    const invitation = await invite(erin, 'administrator')
    await change(founder, { kind: 'role', account: erin.address, role: 'viewer', sites: 'all' })
    await assert.rejects(join('fred', invitation), /is no longer valid, because erin was removed or lost/)
    await assert.rejects(publish(erin, 'shop'), /erin is a viewer/)
    await assert.rejects(names(erin).register('more'), /erin is a viewer/)
    await assert.rejects(newKey(erin, 'more', []), /erin is a viewer/)
    await assert.rejects(invite(erin, 'viewer'), /erin is not an administrator/)
    await assert.rejects(publish(await stranger(), 'shop'), /neither a member nor a key/)
  })

  test('an edge that joins later computes the same chain and team, and is an administrator', async () => {
    const invitation = newInvitation('edge', 1, 1)
    await network.members(founder).invite(founder, invitation)
    network.invitations.edge = invitation
    const second = await network.addEdge(edge)
    const root = await second.wallet()
    await change(root, { kind: 'role', account: bob.address, role: 'administrator', sites: 'all' })
    const there = await readTeam(second.rpc, network.addresses)
    assert.deepEqual(there!.rosterOf()!.members(), (await team()).rosterOf()!.members())
    assert.equal(second.copy.tip.hash, edge.copy.tip.hash)
  })
})
