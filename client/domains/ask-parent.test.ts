import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { askParent } from './ask-parent.ts'

test('a look-up waits for the rate limit of an edge, which a command for many domains reaches', async () => {
  const delegation = { isClear: true, hosts: [], ds: ['0102'], servedFor: null }
  let requests = 0
  await using server = createServer((_, response) => {
    if (++requests < 3) response.writeHead(429).end()
    else response.end(JSON.stringify(delegation))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edge = { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  const parent = await askParent([edge], { domain: 'example.com', owner: `0x${'1'.repeat(40)}` })
  assert.deepEqual([parent.isClear, parent.ds.length, requests], [true, 1, 3])
})

test('the name server of a partner is no other provider', async () => {
  const owner = `0x${'1'.repeat(40)}`
  const hosts = [
    { host: 'a.ns.cdn.example.org', addresses: ['192.0.2.1'], isEdge: true },
    { host: 'a.ns.cdn.example.net', addresses: ['192.0.2.2'], isPartner: true },
    { host: 'ns.provider.example', addresses: ['192.0.2.3'] },
  ]
  const delegation = { isClear: true, hosts, ds: [], servedFor: owner }
  await using server = createServer((_, response) => response.end(JSON.stringify(delegation)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edge = { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  const parent = await askParent([edge], { domain: 'example.com', owner })
  assert.deepEqual(parent.otherServers, ['192.0.2.3'])
  assert.deepEqual(parent.ownHosts, [hosts[0]])
})

test('the advice on partners counts from whichever edge has it', async () => {
  const delegation = { isClear: true, hosts: [], ds: [], servedFor: null }
  const answerWith = (answer: object) => createServer((_, response) => response.end(JSON.stringify(answer)))
  await using first = answerWith(delegation)
  await using second = answerWith({ ...delegation, partnerAdvice: ['Add one.'] })
  const edges: { address: string; httpPort: number }[] = []
  for (const server of [first, second]) {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    edges.push({ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port })
  }
  const parent = await askParent(edges, { domain: 'example.com', owner: `0x${'1'.repeat(40)}` })
  assert.deepEqual(parent.partnerAdvice, ['Add one.'])
})
