import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { callRoute } from '../../edge/testing-routes.ts'
import { offerMs } from '../tenures.ts'
import { bob, eve, TestNetwork } from '../testing-host.ts'
import { handoverApi, offerText } from './api.ts'
import { openHandover } from './handover.ts'

const [seller, stranger] = ['1', '2'].map(digit => new Wallet(`0x${digit.repeat(64)}`)) as [Wallet, Wallet]

function setUp() {
  const network = new TestNetwork()
  network.owners.set('shop', seller.address.toLowerCase())
  const host = network.start(1)
  const { routes } = openHandover(host)
  const offer = async (
    to: string | null,
    { by = seller, at = host.date(), networkId = host.networkId } = {},
  ) => {
    const signature = await by.signMessage(offerText(networkId, 'shop', { to, at }))
    const body = JSON.stringify({ to, at, signature })
    await callRoute(routes!, handoverApi.offer, { params: { name: 'shop' }, body })
  }
  const keyWith = (owner: string): string => {
    network.owners.set('shop', owner.toLowerCase())
    return host.tenures.keyOf('shop')
  }
  return { network, offer, keyWith, data: host.tenures.keyOf('shop') }
}

test('the data goes to the named account only, and does not return with the name', async () => {
  const { offer, keyWith, data } = setUp()
  await offer(bob)
  assert.equal(keyWith(seller.address), data)
  assert.notEqual(keyWith(eve), data)
  assert.equal(keyWith(bob), data)
  assert.notEqual(keyWith(seller.address), data)
  assert.equal(keyWith(bob), data)
})

test('an offer needs a recent signature of the present owner, for this network', async () => {
  const { offer, keyWith, data } = setUp()
  await assert.rejects(offer(bob, { by: stranger }), /did not sign/)
  await assert.rejects(offer(bob, { networkId: 'other' }), /did not sign/)
  await assert.rejects(offer(bob, { at: 0 }), /not signed just now/)
  assert.notEqual(keyWith(bob), data)
  await assert.rejects(offer(bob), /did not sign/)
})

test('a withdrawn offer cannot be sent again', async () => {
  const { network, offer, keyWith, data } = setUp()
  const at = network.clock.now()
  await offer(bob, { at })
  await offer(null, { at: at + 1 })
  await assert.rejects(offer(bob, { at }), /a later offer/)
  assert.notEqual(keyWith(bob), data)
})

test('an offer ends before somebody can register the expired name', async () => {
  const { network, offer, keyWith, data } = setUp()
  await offer(bob)
  await network.pass(offerMs, offerMs)
  assert.notEqual(keyWith(bob), data)
})
