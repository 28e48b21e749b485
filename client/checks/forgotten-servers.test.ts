import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { findForgottenServers } from './forgotten-servers.ts'

const edges = [{ address: '192.0.2.1' }, { address: '192.0.2.2' }]
const [other, partner] = ['198.51.100.53', '203.0.113.53']

test('an old address is found, and secondaries, partners and a provider with the same records pass', async () => {
  await using edge = createServer((_, response) => {
    const hosts = [{ host: 'a.ns.partner.example', addresses: [partner], isPartner: true }]
    response.writeHead(200, { 'content-type': 'application/json', connection: 'close' })
    response.end(JSON.stringify({ isClear: true, hosts, ds: [], servedFor: null }))
  })
  await once(edge.listen(0, '127.0.0.1'), 'listening')
  const helper = { address: '127.0.0.1', httpPort: (edge.address() as AddressInfo).port }
  const found = async (server: string, soa: string, ...addresses: string[]): Promise<string> => {
    const own = { server: '192.0.2.1', soa: 'current', rcode: 0, addresses: ['192.0.2.1'] }
    const hosts = new Map([['shop.example', [own, { server, soa, rcode: 0, addresses }]]])
    return `${(await findForgottenServers('shop.example', { hosts }, edges, helper)).map(({ what }) => what)}`
  }
  assert.match(await found(other, 'old', '198.51.100.80'), /100\.53 gives 198\.51\.100\.80 for shop\.example/)
  assert.match(await found(other, 'old'), /gives no address/)
  assert.equal(await found(other, 'current', '198.51.100.80'), '')
  assert.equal(await found(other, 'old', '192.0.2.2'), '')
  assert.equal(await found(partner, 'its own', '203.0.113.80'), '')
})
