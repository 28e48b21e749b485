import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import {
  beaconList,
  checkServices,
  endpointList,
  ipfsLists,
} from '../../../client/checks/outside-services.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { checkEdgeServices } from './check-services.ts'

const contract = `0x${'ab'.repeat(20)}`

/** One server plays all services. The first part of the path says how it behaves. */
async function startServices(t: TestContext) {
  const requests: string[] = []
  const server = createServer(async (request, response) => {
    const [, kind] = request.url!.split('/')
    const path = request.url!
    const body = await text(request)
    requests.push(path)
    if (kind === 'silent') return
    if (kind === 'parked') return void response.end('<h1>This domain is for sale</h1>')
    if (kind === 'closed') return void response.writeHead(410).end()
    if (request.method === 'POST') {
      const { id, method } = JSON.parse(body)
      const [chain, code] = [kind === 'other' ? '0x2' : '0x1', kind === 'bare' ? '0x' : '0x6080']
      return void response.end(
        JSON.stringify({ jsonrpc: '2.0', id, result: method === 'eth_chainId' ? chain : code }),
      )
    }
    if (path.includes('/ipfs/bafkqaaa') || path.endsWith('/health')) response.end()
    else if (kind === 'bare') response.writeHead(404).end()
    else if (path.includes('/ipfs/')) response.end(Uint8Array.of(0x0a, 2, 8, 1))
    else if (path.includes('/routing/v1/providers/')) response.end('{"Providers":[]}')
    else response.end('{"data":{"finalized_header":{}}}')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const urls = (...kinds: string[]): string =>
    kinds.map(kind => `http://127.0.0.1:${(server.address() as AddressInfo).port}/${kind}/secret-key`).join()
  return { urls, requests }
}

test('each kind of service must do its job, and no key is shown', async t => {
  const { urls } = await startServices(t)
  const listsOf = (list: string) => [
    ...ipfsLists({ 'ipfs.gateways': list, 'ipfs.routers': list, 'origin.privateNetworks': '' }),
    endpointList('ens.rpc', list, 1, contract),
    beaconList('ens.beacon', list),
  ]
  const rows = [
    [['good'], 'ok ok ok ok'],
    [['good', 'closed'], 'warning warning warning warning'],
    [['parked', 'closed'], 'failed failed failed failed'],
    [['bare'], 'ok failed failed failed'],
    [['other'], 'ok ok failed ok'],
    [['silent'], 'failed failed failed failed'],
  ] as const
  for (const [kinds, states] of rows) {
    const results = await checkServices(listsOf(urls(...kinds)), kinds[0] === 'silent' ? 100 : 60_000)
    assert.equal(results.map(({ state }) => state).join(' '), states, kinds.join())
    assert.doesNotMatch(JSON.stringify(results), /secret-key/)
    for (const { name, what, hint } of results.filter(({ state }) => state !== 'ok'))
      assert(hint.includes(name) && what.includes('127.0.0.1'), `${what}: ${hint}`)
  }
})

test('an edge tests only the services that it uses, and a closed one is a warning', async t => {
  const { urls, requests } = await startServices(t)
  const folder = await mkdtemp(join(tmpdir(), 'inxt-services-'))
  t.after(() => rm(folder, { recursive: true }))
  const names = ['ipfs.gateways', 'ipfs.routers', 'ens.rpc', 'chain.publicRpc']
  const closed = {
    ...Object.fromEntries(names.map(name => [name, urls('closed')])),
    'chain.rpc': urls('good', 'closed'),
  }
  const open = { chainId: 1, contracts: { NameRegistry: { address: contract } } } as Addresses
  const builtIn = { ...open, builtIn: {} } as Addresses
  const check = async (addresses: Addresses, more = {}) => {
    const settings = settingsFrom([{ source: 'test', values: { ...closed, ...more } }])
    return (await checkEdgeServices(settings, folder, addresses)).map(({ name, state }) => `${name} ${state}`)
  }
  const follow = (source: string) =>
    writeFile(
      join(folder, 'followed-roots.json'),
      JSON.stringify({ version: 1, sites: [['shop', source, 'bafkqaaa']] }),
    )
  assert.deepEqual([await check(builtIn), requests], [[], []])
  assert.deepEqual(await check(builtIn, { 'ipfs.indexers': urls('good') }), ['ipfs.indexers ok'])
  assert.deepEqual(await check(open), ['chain.rpc warning', 'chain.publicRpc warning'])
  await follow('shop.example')
  assert.deepEqual(await check(builtIn), ['ipfs.gateways warning', 'ipfs.routers warning'])
  await follow('shop.eth')
  assert.equal((await check(builtIn)).at(-1), 'ens.rpc warning')
})
