import assert from 'node:assert/strict'
import { test } from 'node:test'
import { blocksIn, type Limit, limitOf } from './endpoint-limits.ts'

/** Answers of providers to eth_getLogs and other requests, as users reported them. */
const rows: [code: number, message: string, limit: Limit | undefined, blocks?: number][] = [
  // Infura
  [-32005, 'query returned more than 10000 results. Try with this block range [0x64, 0xc7].', 'results', 100],
  [-32602, 'range 1000000 exceeds limit of 10000', 'range', 10_000],
  [-32005, 'Too Many Requests', 'rate'],
  [-32005, 'daily request count exceeded, request rate limited', 'rate'],
  // Alchemy
  [
    -32602,
    'Log response size exceeded. You can make eth_getLogs requests with up to a 2K block range and no limit on the ' +
      'response size. Based on your parameters, this block range should work: [0x0, 0x63]',
    'results',
    100,
  ],
  [
    -32600,
    'Under the Free tier plan, you can make eth_getLogs requests with up to a 10 block range. Based on your ' +
      'parameters, this block range should work: [0x1180fca, 0x1180fd3]. Upgrade to PAYG for expanded block range.',
    'range',
    10,
  ],
  [-32600, 'You can make eth_getLogs requests with up to a 2K block range.', 'range', 2000],
  [-32000, 'Query timeout exceeded. Consider reducing your block range.', 'results'],
  [429, 'Your app has exceeded its compute units per second capacity.', 'rate'],
  // QuickNode
  [-32614, 'eth_getLogs is limited to a 10,000 range', 'range', 10_000],
  [-32614, 'eth_getLogs is limited to a 5 range', 'range', 5],
  [-32007, '50/second request limit reached - reduce calls per second', 'rate'],
  [-32012, 'credits limited to 6000/sec', 'rate'],
  // Ankr, drpc, PublicNode, Pocket
  [-32602, 'maximum [from, to] blocks distance: 10000', 'range', 10_000],
  [-32600, 'block range is too wide', 'range'],
  [35, 'ranges over 10000 blocks are not supported on freetier', 'range', 10_000],
  [-32701, 'exceed maximum block range: 50000', 'range', 50_000],
  [-32000, 'eth_getLogs block range too large (max 10001 blocks)', 'range', 10_001],
  // Nodes
  [
    -32000,
    'block range is larger than max block range, block range = 5120, max block range = 5000',
    'range',
    5000,
  ],
  [-32602, 'query exceeds max block range 100000', 'range', 100_000],
  [-32602, 'query exceeds max results 20000, retry with the range 100-250', 'results', 151],
  [-32005, 'limit exceeded', 'range'],
  // Invented wordings
  [-32000, 'block range exceeds the capacity of this node (max 500 blocks)', 'range', 500],
  [-32000, 'response size exceeds your quota', 'results'],
  [-32000, 'Monthly capacity limit exceeded.', 'rate'],
  [-32000, 'rate limit reached; paid plans also allow larger ranges', 'rate'],
  // No limits
  [-32000, 'unknown block', undefined],
  [-32000, 'header not found', undefined],
  [3, 'execution reverted: rate limit exceeded', undefined],
]

test('limits of providers in their own words', () => {
  for (const [code, message, limit, blocks] of rows) {
    assert.equal(limitOf({ code, message }), limit, message)
    if (limit === 'range' || limit === 'results') assert.equal(blocksIn(message), blocks, message)
  }
})
