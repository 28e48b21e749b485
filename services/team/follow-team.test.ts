import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { id } from 'ethers/hash'
import {
  newPrivateKey,
  type TestEdge,
  TestNetwork,
} from '../../registry-contract/built-in/io/testing-network.ts'
import {
  claimCall,
  claimOf,
  claimsOn,
  releaseCall,
} from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import { may, type Rights, type Target } from '../../registry-contract/names/rights.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import { TeamFollower } from './follow-team.ts'

const mayPublish = (team: Rights, key: string, site: Target): boolean => may(team, key, 'publish', site, 0)

describe('the team of a private network', () => {
  let network: TestNetwork
  let edge: TestEdge
  let founder: Wallet
  let ada: Wallet
  let follower: TeamFollower
  const names = (wallet: Wallet) => new NameTransactions({ wallet, addresses: network.addresses })
  const nodeOf = (label: string) => childNode(network.addresses.suffixNode, label)
  const claimsTo = (domain: string) => claimsOn(edge.rpc, network.addresses, domain)
  const claim = (by: Wallet, domain: string, label: string) =>
    by.send(claimCall(network.addresses, claimOf(network.addresses, domain, by.address, label)))
  const join = async (name: string): Promise<Wallet> => {
    const wallet = await edge.wallet(newPrivateKey())
    await network.members(wallet).join(wallet, network.invitations.publisher, 'publisher', name)
    return wallet
  }
  /** The calls that a chain may have from before its conversion. */
  const toMembers = (data: string) => ({ to: network.addresses.builtIn!.members, data })
  const assign = (label: string, { address }: Wallet, mark = '') =>
    founder.send(
      toMembers(
        id('assign(bytes32,address)').slice(0, 10) +
          nodeOf(label).slice(2) +
          address.slice(2).padStart(64, '0') +
          mark,
      ),
    )
  const inheritedClaimCall = ({ owner, domain }: ClaimEntry, site = noSite) =>
    toMembers(
      id('edges()').slice(0, 10) +
        [id('INXT change of an inherited claim'), owner, domain, site].map(hex => hex.slice(2)).join(''),
    )
  const teamAt = async (height = Number.MAX_SAFE_INTEGER) => {
    await follower.read()
    return follower.at(height)
  }

  before(async () => {
    network = await TestNetwork.found()
    edge = network.edges[0]!
    founder = await edge.wallet()
    follower = new TeamFollower(edge.rpc)
    ada = await join('ada')
    await names(ada).register('blog')
  })
  after(() => network[Symbol.asyncDispose]())

  test('a change of the members is reported once, when the registry reaches its block', async () => {
    const latest = async () => Number(await edge.rpc.call('eth_blockNumber', []))
    const earlier = await latest()
    await follower.read()
    follower.hasChangedAt(earlier)
    await join('newcomer')
    const joined = await latest()
    await follower.read()
    const reported = [earlier, joined, joined, earlier].map(height => follower.hasChangedAt(height))
    assert.deepEqual(reported, [false, true, false, true])
  })

  test('an heir gets the data and the claims, from the block of the assignment on', async () => {
    const ben = await join('ben')
    await names(ben).register('shop')
    await claim(ben, 'shop.example', 'shop')
    const [made] = await claimsTo('shop.example')
    const { blockNumber } = await assign('shop', ada, id('INXT inheritance').slice(2))
    const { owners, dataOwners } = (await teamAt()).successionOf(nodeOf('shop'))!
    assert.deepEqual([owners, dataOwners.get(ada.address)], [[ben.address, ada.address], ben.address])
    assert.deepEqual((await teamAt(blockNumber - 1)).claims(), [made])
    await claim(ben, 'shop.example', 'blog')
    await ben.send(releaseCall(network.addresses, 'shop.example'))
    await ben.send(inheritedClaimCall(made!))
    assert.deepEqual(await claimsTo('shop.example'), [{ ...made, holders: [ben.address, ada.address] }])
  })

  test('a removed member may do nothing, and the owner of the site moves and releases its claim', async () => {
    const carol = await join('carol')
    const blog = { owner: ada.address, delegate: carol.address }
    await claim(carol, 'blog.example', 'blog')
    assert.ok(mayPublish(await teamAt(), carol.address, blog))
    await network.members(founder).remove(founder, carol.address)
    const team = await teamAt()
    assert.deepEqual(
      [mayPublish(team, carol.address, blog), mayPublish(team, ada.address, blog)],
      [false, true],
    )
    assert.equal(mayPublish(team, ada.address, { owner: carol.address, delegate: ada.address }), false)
    const [inherited] = await claimsTo('blog.example')
    assert.equal(holderOf(inherited!), ada.address)
    await ada.send(inheritedClaimCall(inherited!, nodeOf('shop')))
    assert.deepEqual(await claimsTo('blog.example'), [{ ...inherited, site: nodeOf('shop') }])
    await ada.send(inheritedClaimCall(inherited!))
    assert.deepEqual(await claimsTo('blog.example'), [])
  })

  test('an assignment without the mark stays a sale', async () => {
    await claim(ada, 'old.example', 'blog')
    await assign('blog', founder)
    const succession = (await teamAt()).successionOf(nodeOf('blog'))
    assert.deepEqual(succession, { owners: [founder.address], dataOwners: new Map() })
    assert.deepEqual(await claimsTo('old.example'), [])
  })

  test('an edge that reads the chain later has the same team', async () => {
    const late = new TeamFollower(edge.rpc)
    await late.read()
    const [one, other] = [await teamAt(), late.at(Number.MAX_SAFE_INTEGER)]
    assert.equal(one.claims().length, 1)
    assert.deepEqual(other.claims(), one.claims())
    assert.deepEqual(other.successionOf(nodeOf('shop')), one.successionOf(nodeOf('shop')))
  })
})
