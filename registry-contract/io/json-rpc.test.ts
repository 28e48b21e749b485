import assert from 'node:assert/strict'
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { describe, test } from 'node:test'
import { inspect } from 'node:util'
import { type FaultCode, isFault } from '../../base/fault.ts'
import { createTestCertificate } from '../../base/io/testing-certificate.ts'
import { type Addresses, type ContractName, contractNames } from '../deployment/contract-addresses.ts'
import { createBeaconEndpoint } from './beacon-api.ts'
import { createChain } from './chain-endpoint.ts'
import { followChain } from './follow-chain.ts'
import { createRpc, isTimeout, type Rpc } from './json-rpc.ts'
import { createLogReader } from './log-reader.ts'

/** Runs `action` against an endpoint with this listener. */
async function against(
  answer: RequestListener,
  action: (rpc: Rpc) => Promise<void>,
  timeoutMs = 60_000,
): Promise<void> {
  const server = createServer(answer)
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const rpc = createRpc({ url, timeoutMs, bytesMax: 10_000 })
  try {
    await action(rpc)
  } finally {
    await rpc.close()
    server.closeAllConnections()
    await new Promise(resolve => server.close(resolve))
  }
}

/** An endpoint whose answer depends on the method. */
function byMethod(results: (method: string) => unknown): RequestListener {
  return async (request, response) => {
    const { id, method } = (await json(request)) as { id: number; method: string }
    response.end(JSON.stringify({ jsonrpc: '2.0', id, result: results(method) }))
  }
}

function always(result: unknown): RequestListener {
  return byMethod(() => result)
}

test('a range that is refused by status 400 without JSON is read in parts', async () => {
  const served: number[] = []
  const narrow: RequestListener = async (request, response) => {
    const { id, params } = (await json(request)) as { id: number; params: Record<string, string>[] }
    const width = Number(params[0]?.['toBlock']) - Number(params[0]?.['fromBlock']) + 1
    if (!(width <= 30)) return void response.writeHead(400).end('<h1>Bad Request</h1>')
    served.push(width)
    response.end(JSON.stringify({ jsonrpc: '2.0', id, result: [] }))
  }
  await against(narrow, async rpc => {
    await createLogReader(rpc).read({ filter: {}, from: 1, to: 100, logsMax: 10 })
    assert.deepEqual(served, [25, 25, 25, 25])
    await assert.rejects(rpc.request('eth_chainId', []), /did not answer eth_chainId as JSON-RPC/)
  })
})

test('an untrusted certificate is named as the cause', async t => {
  const { key, chain } = createTestCertificate('rpc.example')
  await using server = createHttpsServer({ key, cert: chain }, always('0x1'))
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const rpc = createRpc({ url: `https://127.0.0.1:${(server.address() as AddressInfo).port}` })
  t.after(() => rpc.close())
  const expected = {
    code: 'chain/unreachable',
    message: /untrusted certificate/,
    hint: /NODE_EXTRA_CA_CERTS/,
  }
  await assert.rejects(rpc.call('eth_chainId', []), expected)
})

test('a missed deadline is recognised, so that logs are read in smaller ranges', async () => {
  const neverAnswer = (): void => {}
  await against(neverAnswer, rpc => assert.rejects(rpc.call('eth_getLogs', []), isTimeout), 1)
})

test('a command repeats a read that failed, and never a transaction', async t => {
  const methods: string[] = []
  const server = createServer(async (request, response) => {
    const { id, method } = (await json(request)) as { id: number; method: string }
    const count = methods.push(method)
    if (count === 1) request.socket.destroy()
    else if (count === 3) response.end(JSON.stringify({ jsonrpc: '2.0', id, result: '0x7' }))
    else response.writeHead(502).end()
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const rpc = createRpc({
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    retryPausesMs: [1, 1],
    timeoutMs: 60_000,
  })
  t.after(() => rpc.close().then(() => server.close()))
  assert.equal(await rpc.call('eth_blockNumber', []), '0x7')
  await assert.rejects(rpc.call('eth_sendRawTransaction', []), { code: 'chain/unreachable' })
  await assert.rejects(rpc.call('eth_call', []), { code: 'chain/unreachable' })
  assert.deepEqual(methods.slice(3), ['eth_sendRawTransaction', 'eth_call', 'eth_call', 'eth_call'])
})

test('a silent endpoint is asked twice, even if this process stalls during the first request', async t => {
  const server = createServer(() => {})
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const timeoutMs = 50
  let requests = 0
  const rpc = createRpc({
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    retryPausesMs: [1, 1, 1],
    timeoutMs,
    onRequest() {
      if (++requests === 1) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3 * timeoutMs)
    },
  })
  t.after(() => rpc.close().then(() => server.close()))
  await assert.rejects(rpc.call('eth_blockNumber', []), isTimeout)
  assert.equal(requests, 2)
})

describe('a faulty endpoint', () => {
  const text =
    (body: string, status = 200) =>
    (_: IncomingMessage, response: ServerResponse) => {
      response.writeHead(status).end(body)
    }
  const rows: [why: string, answer: RequestListener, code: FaultCode][] = [
    ['not JSON', text('<html>'), 'chain/unreachable'],
    ['empty', text(''), 'chain/unreachable'],
    ['null', text('null'), 'chain/unreachable'],
    ['a list', text('[]'), 'chain/unreachable'],
    ['another id', text('{"id":99999,"result":"0x1"}'), 'chain/unreachable'],
    ['no result', text('{"id":1}'), 'chain/unreachable'],
    ['an error page', text('overloaded', 503), 'chain/unreachable'],
    ['an error', text('{"id":1,"error":{"code":-32000,"message":"no\\u0007"}}'), 'chain/unreachable'],
    ['an error of wrong types', text('{"id":1,"error":{"code":{},"message":{}}}'), 'chain/unreachable'],
    ['too much', text(`{"id":1,"result":"${'a'.repeat(20_000)}"}`), 'bytes/too-large'],
    ['silence', () => {}, 'chain/unreachable'],
    ['half an answer', (_, response) => void response.write('{"id":1,'), 'chain/unreachable'],
    ['a closed connection', request => void request.socket.destroy(), 'chain/unreachable'],
  ]
  for (const [why, answer, code] of rows) {
    const timeoutMs = /silence|half/.test(why) ? 300 : undefined
    test(why, async () => {
      const call = async (rpc: Rpc): Promise<void> =>
        assert.rejects(rpc.call('eth_chainId', []), error => isFault(error, code))
      await against(answer, call, timeoutMs)
    })
  }

  test('malformed results are rejected', async () => {
    for (const result of [0, 'x', {}, [], true, '0xzz', { number: {} }, [{ address: 1 }]]) {
      await against(always(result), async rpc => {
        const chain = createChain(rpc)
        const logs = chain.logsOf(`0x${'00'.repeat(32)}`, [])
        const empty = Array.isArray(result) && result.length === 0
        if (empty) assert.deepEqual(await logs, [])
        else await assert.rejects(logs, error => isFault(error, 'bytes/malformed'))
        await assert.rejects(chain.block('latest'), error => isFault(error, 'bytes/malformed'))
        await assert.rejects(chain.chainId(), error => isFault(error, 'bytes/malformed'))
        await assert.rejects(chain.codeHash('0x'), error => isFault(error, 'bytes/malformed'))
      })
    }
  })

  test('nobody there', async () => {
    let url = ''
    await against(always(null), async rpc => {
      url = rpc.url
    })
    const rpc = createRpc({ url, timeoutMs: 300 })
    await assert.rejects(rpc.call('eth_chainId', []), error => isFault(error, 'chain/unreachable'))
    await rpc.close()
  })
})

test('errors name the host of an endpoint only, because its address may contain a key', async () => {
  let port = ''
  await against(always(null), async ({ url }) => {
    port = new URL(url).port
  })
  const url = `http://user:password@127.0.0.1:${port}/v3/key?token=secret`
  const hidesKey = (error: unknown): boolean => {
    assert.ok(isFault(error, 'chain/unreachable'))
    const shown = inspect(error)
    return shown.includes('127.0.0.1') && !/password|v3|secret/.test(shown)
  }
  const rpc = createRpc({ url, timeoutMs: 300 })
  await assert.rejects(rpc.call('eth_chainId', []), hidesKey)
  await rpc.close()
  const beacon = createBeaconEndpoint({ url, timeoutMs: 300 })
  await assert.rejects(beacon.finality(), hidesKey)
  await beacon.close()
})

describe('following a faulty endpoint', () => {
  const created = (byte: string) => ({
    address: `0x${byte.repeat(20)}`,
    codeHash: `0x${byte.repeat(32)}`,
    creationHash: byte.repeat(32),
    blockNumber: 1,
  })
  const addresses: Addresses = {
    format: 2,
    chainId: 31_337,
    suffix: 'inxt',
    suffixNode: `0x${'00'.repeat(32)}`,
    contracts: Object.fromEntries(contractNames.map((name, i) => [name, created(`1${i}`)])) as Record<
      ContractName,
      ReturnType<typeof created>
    >,
    deployedAtBlock: 1,
  }
  const ours = (code: string) =>
    byMethod(method => (method === 'eth_chainId' ? '0x7a69' : method === 'eth_getCode' ? code : null))
  const rows: [why: string, answer: RequestListener, code: FaultCode][] = [
    ['another chain id', always('0x1'), 'chain/mismatch'],
    ['no code at the address', ours('0x'), 'chain/mismatch'],
    ['other code at the address', ours('0x6000'), 'chain/mismatch'],
    ['garbage', always({ a: 1 }), 'bytes/malformed'],
  ]
  for (const [why, answer, code] of rows) {
    test(why, async () => {
      await against(answer, async rpc => {
        const seen = Promise.withResolvers<unknown>()
        const follower = await followChain({ rpc, addresses, pollMs: 10, onFault: seen.resolve })
        const outcome = follower.caughtUp(250)
        await assert.rejects(outcome, error => isFault(error, code))
        assert.ok(isFault(await seen.promise, code))
        assert.equal(follower.status().healthy, false)
        assert.equal(follower.status().height, -1)
        await follower.stop()
      })
    })
  }
})
