import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { callRoute } from '../../edge/testing-routes.ts'
import { bob, eve, TestNetwork } from '../testing-host.ts'
import { handoverApi, offerMs, offerText } from './api.ts'
import { openHandover } from './handover.ts'

const [seller, stranger] = ['1', '2'].map(digit => new Wallet(`0x${digit.repeat(64)}`)) as [Wallet, Wallet]

async function startEdge(network: TestNetwork, number: number) {
  const host = Object.assign(network.start(number), { access: { async confirmRights() {} } })
  return { host, routes: (await openHandover(host)).routes! }
}

async function setUp() {
  const network = new TestNetwork()
  network.owners.set('shop', seller.address.toLowerCase())
  const { host, routes } = await startEdge(network, 1)
  const offer = async (
    to: string | null,
    { by = seller, at = host.date(), networkId = host.networkId } = {},
  ) => {
    const signature = await by.signMessage(offerText(networkId, 'shop', { to, at }))
    const body = JSON.stringify({ to, at, signature })
    await callRoute(routes, handoverApi.offer, { params: { name: 'shop' }, body })
  }
  const keyWith = (owner: string): string => {
    network.owners.set('shop', owner.toLowerCase())
    return host.tenures.keyOf('shop')
  }
  return { network, offer, keyWith, data: host.tenures.keyOf('shop') }
}

test('the data goes to the named account only, and does not return with the name', async () => {
  const { offer, keyWith, data } = await setUp()
  await offer(bob)
  assert.equal(keyWith(seller.address), data)
  assert.notEqual(keyWith(eve), data)
  assert.equal(keyWith(bob), data)
  assert.notEqual(keyWith(seller.address), data)
  assert.equal(keyWith(bob), data)
})

test('an offer needs a recent signature of the present owner, for this network', async () => {
  const { offer, keyWith, data } = await setUp()
  await assert.rejects(offer(bob, { by: stranger }), /did not sign/)
  await assert.rejects(offer(bob, { networkId: 'other' }), /did not sign/)
  await assert.rejects(offer(bob, { at: 0 }), /not signed recently/)
  assert.notEqual(keyWith(bob), data)
  await assert.rejects(offer(bob), /did not sign/)
})

test('a withdrawn offer cannot be sent again', async () => {
  const { network, offer, keyWith, data } = await setUp()
  const at = network.clock.now()
  await offer(bob, { at })
  await offer(null, { at: at + 1 })
  await assert.rejects(offer(bob, { at }), /a later offer/)
  assert.notEqual(keyWith(bob), data)
})

test('an offer ends before somebody can register the expired name', async () => {
  const { network, offer, keyWith, data } = await setUp()
  await offer(bob)
  await network.pass(offerMs, offerMs)
  assert.notEqual(keyWith(bob), data)
})

test('an edge that was off from the offer until after the sale hands the data over too, and only once', async () => {
  const { network, offer, keyWith, data } = await setUp()
  await startEdge(network, 2)
  await offer(bob)
  await offer(bob)
  keyWith(bob)
  for (const _ of [1, 2]) {
    const { host } = await startEdge(network, 3)
    await network.pass(2000)
    assert.equal(host.tenures.keyOf('shop'), data)
    await network.stop(3)
  }
})

test('a former owner with an edge of its own cannot make an offer after the sale', async () => {
  const network = new TestNetwork()
  network.owners.set('shop', bob)
  const honest = await Promise.all([1, 2, 3].map(number => startEdge(network, number)))
  const before = honest.map(({ host }) => host.tenures.keyOf('shop'))
  const own = network.start(4, { owners: new Map([['shop', seller.address.toLowerCase()]]) })
  const { routes } = await openHandover(Object.assign(own, { access: { async confirmRights() {} } }))
  const terms = { to: bob, at: own.date() }
  const signature = await seller.signMessage(offerText(own.networkId, 'shop', terms))
  const body = JSON.stringify({ ...terms, signature })
  await callRoute(routes!, handoverApi.offer, { params: { name: 'shop' }, body })
  await network.pass(60_000, 500)
  assert.deepEqual(
    honest.map(({ host }) => host.tenures.keyOf('shop')),
    before,
  )
})
