// Requests of functions to a server of the test.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { createOriginRules } from '../../../edge/io/origin/origin-rules.ts'
import { noBody } from '../../../edge/semantics/body.ts'
import { createOutbound, outboundHostOf, outboundRulesOf } from './outbound-fetch.ts'

test('requests above the limit wait for a slot, and a full queue is reported', async ({ signal }) => {
  await using server = createServer((_, response) => response.writeHead(204).end()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const values = {
    'functions.requestsMax': 1,
    'origin.ports': `${port}`,
    'origin.privateNetworks': '127.0.0.1/32',
  }
  const settings = settingsFrom([{ source: 'test', values }])
  const rules = createOriginRules({ settings, onReload() {} }, { suffix: 'inxt', isOurs: () => false })
  let refusals = 0
  const send = createOutbound(settings, rules, () => refusals++)
  const request = { method: 'GET', url: `http://127.0.0.1:${port}/`, fields: [], body: noBody, signal }
  const outcomes = await Promise.all(
    Array.from({ length: 18 }, () =>
      send(request).then(
        ({ status }) => status,
        ({ code }) => code,
      ),
    ),
  )
  send.close()
  assert.deepEqual([outcomes, refusals], [[...Array(17).fill(204), 'function/limited'], 1])
})

test('an isolated preview loses the private networks that the operator has allowed', () => {
  const settings = settingsFrom([{ source: 'test', values: { 'origin.privateNetworks': '127.0.0.1/32' } }])
  const rules = createOriginRules({ settings, onReload() {} }, { suffix: 'inxt', isOurs: () => false })
  const sources = { rules, isIsolated: (_: string, root: string) => root === 'isolated' }
  const reaches = (root: string, isPreview: boolean): boolean =>
    outboundRulesOf({ label: 'shop', root, isPreview }, sources).guard.permits('127.0.0.1')
  assert.deepEqual(
    [reaches('isolated', true), reaches('of a member', true), reaches('isolated', false)],
    [false, true, true],
  )
})

test('an isolated preview reaches itself at the host of any other version of its site', () => {
  const hostOf = (host: string, isIsolated: boolean) =>
    outboundHostOf({ label: 'shop', root: 'bafy12345678', isPreview: true }, host, {
      suffix: 'inxt',
      isIsolated: () => isIsolated,
    })
  assert.equal(hostOf('next--shop.ipfs.inxt', true), '12345678--shop.ipfs.inxt')
  assert.equal(hostOf('next--shop.ipfs.inxt', false), 'next--shop.ipfs.inxt')
  assert.equal(hostOf('shop.inxt', true), 'shop.inxt')
})
