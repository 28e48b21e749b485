import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { listedEdgesMax } from '../../base/api/edge.ts'
import { redirectPort80 } from '../../base/io/testing-port-80.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { readCandidates } from './read-candidates.ts'

const word = (number: number): string => number.toString(16).padStart(64, '0')
const account = `0x${'1'.repeat(40)}`

/** An endpoint that lists no events. Every entry has the number of its key, and the address `ipv4` in hexadecimal. */
function endpointWith(ipv4: string): Rpc {
  const call = async (method: string, [{ data = '' } = {}]: { data?: string }[]) =>
    method === 'eth_call'
      ? `0x${word(0)}${word(1)}${word(0)}${data.slice(10, 74)}${word(0)}${ipv4.padEnd(64, '0')}${word(0).repeat(5)}`
      : '0x1'
  const request = async (method: string, params: { data?: string }[]) =>
    method === 'eth_call'
      ? { result: await call(method, params) }
      : { refusal: { code: -32601, message: 'no such method' } }
  return { url: 'http://127.0.0.1:1', host: ipv4, call, request } as unknown as Rpc
}

/** Starts an edge that lists `count` entries, once `isReady` resolves. */
async function startEdge(count: number, isReady?: Promise<unknown>) {
  const ports = { dnsPort: 53, httpPort: 80, httpsPort: 443, overlayPort: 4001 }
  const edges = Array.from({ length: count }, (_, i) => {
    return { peerKey: `0x${word(i + 1)}`, owner: account, operatorKey: account, addresses: [], ...ports }
  })
  const server = createServer(async (_, response) => {
    await isReady
    response.end(JSON.stringify({ edges }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return Object.assign(server, { port: (server.address() as AddressInfo).port })
}

/** Reads the candidates from one such edge, and from the name servers. */
async function candidatesOf(count: number, endpoints: readonly Rpc[], delegated: readonly NameServer[] = []) {
  await using edge = await startEdge(count)
  const chain = {
    endpoints,
    addresses: {
      suffix: 'inxt',
      deployedAtBlock: 0,
      contracts: { EdgeRegistry: { address: account, blockNumber: 0 } },
    },
    edges: [{ address: '127.0.0.1', httpPort: edge.port }],
  }
  return await readCandidates(chain as unknown as Parameters<typeof readCandidates>[0], delegated)
}

const honest = 'c0000201'

test('many entries with low keys hide no other entry, and a list that was cut is not used', async () => {
  assert.equal((await candidatesOf(300, [endpointWith(honest)])).length, 300)
  await assert.rejects(candidatesOf(listedEdgesMax, [endpointWith(honest)]), /refused eth_getLogs/)
})

test('three quick name servers cannot hide what a slower one lists', async t => {
  await using quick = await startEdge(1)
  const threeDone = Promise.withResolvers<void>()
  let answers = 0
  quick.on('request', (_, response) =>
    response.on('close', () => ++answers === 3 && setImmediate(threeDone.resolve)),
  )
  await using slow = await startEdge(2, threeDone.promise)
  const ports = {
    '127.0.0.2': quick.port,
    '127.0.0.3': quick.port,
    '127.0.0.4': quick.port,
    '127.0.0.5': slow.port,
  }
  redirectPort80(t, ports)
  const delegated = Object.keys(ports).map((address, i) => ({ host: `${i}.ns.inxt`, addresses: [address] }))
  assert.equal((await candidatesOf(1, [endpointWith(honest)], delegated)).length, 2)
})

test('the first of three endpoints cannot choose the addresses', async () => {
  const [edge] = await candidatesOf(1, ['cb007142', honest, honest].map(endpointWith))
  assert.deepEqual(edge!.addresses, ['192.0.2.1'])
})
