import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { type Welcome, welcomePage } from '../../edge/pipeline/welcome-page.ts'
import { startDevchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import { TestClock } from '../../services/testing-clock.ts'
import { openWelcome } from './welcome.ts'

const htmlOf = (welcome: Welcome): string =>
  Buffer.from(welcomePage('inxt.example.org', welcome).body as Uint8Array).toString()

test('visitors share one reading of the prices, also a failed one', async t => {
  const chain = await startDevchain()
  t.after(() => chain.stop())
  let [requests, isDown] = [0, false]
  const request: Rpc['request'] = (...args) => {
    requests++
    return isDown ? Promise.reject(new Fault('chain/unreachable', 'down')) : chain.rpc.request(...args)
  }
  const endpoints = [{ host: chain.rpc.host, request } as Rpc]
  const values = {
    'certificates.contact': 'mailto:private@example.org',
    'edge.address': '192.0.2.1',
    'http.port': 80,
  }
  const clock = new TestClock()
  const read = openWelcome(settingsFrom([{ source: 'test', values }]), { ...chain, endpoints }, clock)
  const html = htmlOf(await read())
  assert.match(
    html,
    /5 or more characters<td>1 INXT a year.*1 character<td>16 INXT a year.*leaves<td>100 INXT/s,
  )
  assert.match(html, /edge join http:\/\/192\.0\.2\.1\/\.well-known\/inxt-network\.json --rpc/)
  assert.doesNotMatch(html, /private@|Contact|shop|buy/)
  const requestsOfVisits = async (): Promise<number> => {
    const before = requests
    await Promise.all([read(), read()])
    await read()
    return requests - before
  }
  const once = requests
  assert.equal(await requestsOfVisits(), 0)
  isDown = true
  await clock.pass(60_000, 60_000)
  assert.equal(await requestsOfVisits(), once)
  assert.match(htmlOf(await read()), /cannot read the prices now/)
  isDown = false
  await clock.pass(60_000, 60_000)
  assert.equal(htmlOf(await read()), html)
})

test('the contact stays text, and the price of INXT is exact', () => {
  const prices = { rents: [], stake: 0n, shop: { price: 10n ** 10n, stock: 1n } }
  const welcome = { source: 'inxt.example.org', hasEndpoint: true, chain: 'base', prices }
  const html = htmlOf({ ...welcome, contact: '<a href="//evil.example">wallet</a>' })
  assert.match(html, /&lt;a href=/)
  assert.doesNotMatch(html, /<(a|script|form|input)\b|npx/)
  assert.match(html, /<td>0\.00000001 ETH/)
  const soldOut = htmlOf({ ...welcome, contact: '', prices: { ...prices, shop: { price: 1n, stock: 0n } } })
  assert.match(soldOut, /Send INXT and ETH.*sold out/s)
})
