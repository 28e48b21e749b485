import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { listedEdgesMax } from '../../base/api/edge.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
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

/** Reads the candidates from one edge that lists `count` entries. */
async function candidatesOf(count: number, endpoints: readonly Rpc[]) {
  const ports = { dnsPort: 53, httpPort: 80, httpsPort: 443, overlayPort: 4001 }
  const edges = Array.from({ length: count }, (_, i) => {
    return { peerKey: `0x${word(i + 1)}`, owner: account, operatorKey: account, addresses: [], ...ports }
  })
  await using server = createServer((_, response) => response.end(JSON.stringify({ edges })))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const chain = {
    endpoints,
    addresses: {
      suffix: 'inxt',
      deployedAtBlock: 0,
      contracts: { EdgeRegistry: { address: account, blockNumber: 0 } },
    },
    edges: [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }],
  }
  return await readCandidates(chain as unknown as Parameters<typeof readCandidates>[0], [])
}

const honest = 'c0000201'

test('many entries with low keys hide no other entry, and a list that was cut is not used', async () => {
  assert.equal((await candidatesOf(300, [endpointWith(honest)])).length, 300)
  await assert.rejects(candidatesOf(listedEdgesMax, [endpointWith(honest)]), /refused eth_getLogs/)
})

test('the first of three endpoints cannot choose the addresses', async () => {
  const [edge] = await candidatesOf(1, ['cb007142', honest, honest].map(endpointWith))
  assert.deepEqual(edge!.addresses, ['192.0.2.1'])
})
