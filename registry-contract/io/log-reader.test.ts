import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault, isFault } from '../../base/fault.ts'
import { DeadlineError } from '../../base/io/http-client.ts'
import type { RpcAnswer } from './json-rpc.ts'
import { createLogReader } from './log-reader.ts'

const hex = (number: number, digits = 1): string => `0x${number.toString(16).padStart(digits, '0')}`

const logAt = (number: number): object => ({
  address: hex(1, 40),
  topics: [],
  data: '0x',
  blockNumber: hex(number),
  blockHash: hex(number, 64),
  logIndex: '0x0',
})

/** A log in every tenth block, behind an endpoint that refuses what `limit` says. */
function endpoint(limit: (blocks: number, logs: number) => string | undefined) {
  const spans: number[] = []
  const request = async (_: string, [filter]: readonly unknown[]): Promise<RpcAnswer> => {
    const { fromBlock, toBlock } = filter as { fromBlock: string; toBlock: string }
    const [from, to] = [Number(fromBlock), Number(toBlock)]
    spans.push(to - from + 1)
    const blocks = Array.from({ length: to - from + 1 }, (_, i) => from + i).filter(
      number => number % 10 === 0,
    )
    const message = limit(to - from + 1, blocks.length)
    if (message === undefined) return { result: blocks.map(logAt) }
    if (message === 'timeout') {
      const cause = new DeadlineError('no complete response in 5000 ms')
      throw new Fault('chain/unreachable', 'too slow', { cause })
    }
    return { refusal: { code: -32000, message, data: '0x' } }
  }
  return { reader: createLogReader({ request, host: 'here' }), spans }
}

const every = Array.from({ length: 100 }, (_, i) => 10 * (i + 1))

test('all logs are read whatever limits an endpoint has, and the limit is learned', async () => {
  const rows: [why: string, limit: (blocks: number, logs: number) => string | undefined, requests: number][] =
    [
      ['none', () => undefined, 1],
      ['a named range', blocks => (blocks > 100 ? 'exceed maximum block range: 100' : undefined), 11],
      ['a range without a number', blocks => (blocks > 100 ? 'block range is too wide' : undefined), 40],
      ['results', (_, logs) => (logs > 12 ? 'query returned more than 12 results' : undefined), 60],
      ['time', blocks => (blocks > 300 ? 'timeout' : undefined), 12],
    ]
  for (const [why, limit, requestsMax] of rows) {
    const { reader, spans } = endpoint(limit)
    const range = { filter: {}, from: 1, to: 1000, logsMax: 1000 }
    const logs = await reader.read(range)
    assert.deepEqual(
      logs.map(log => log.blockNumber),
      every,
      why,
    )
    assert.ok(spans.length <= requestsMax, `${why}: ${spans.length} requests`)
  }
})

test('an endpoint that accepts too little for a command says so at once', async () => {
  const { reader, spans } = endpoint(blocks =>
    blocks > 5 ? 'eth_getLogs is limited to a 5 range' : undefined,
  )
  const range = { filter: {}, from: 1, to: 1_000_000, logsMax: 1000, requestsMax: 100 }
  await assert.rejects(
    reader.read(range),
    error => isFault(error, 'chain/unreachable') && /5 blocks/.test(error.message),
  )
  assert.equal(spans.length, 1)
})

test('refusals that no smaller range avoids are reported', async () => {
  for (const message of ['block range is too wide', 'the method eth_getLogs is not available', 'timeout']) {
    const { reader, spans } = endpoint(() => message)
    await assert.rejects(reader.read({ filter: {}, from: 1, to: 1000, logsMax: 1000 }), error =>
      isFault(error, 'chain/unreachable'),
    )
    assert.ok(spans.length < 60, `${message}: ${spans.length}`)
  }
})
