import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { type PollRules, poll } from '../../base/io/poll.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { frozenEndpoint, laggingEdges } from './chain-progress.ts'

const edges = (...kinds: string[]) =>
  kinds.map((kind, i) => ({
    address: `192.0.2.${i + 1}`,
    serving: kinds.map((_, other) => `192.0.2.${other + 1}`),
    problems: kind === '' || kind === 'ahead' ? [] : [{ kind }],
    chain: { height: kind === 'ahead' ? 200 : 100 },
  })) as unknown as EdgeStatus[]

test('changes need as many edges with a working endpoint as copies', () => {
  assert.equal(laggingEdges(edges('stalled', 'endpoint', 'stalled', '', ''), 2), undefined)
  assert.match(
    laggingEdges(edges('stalled', 'stalled', ''), 2)!.what,
    /deliver no new blocks, and a publication needs 2/,
  )
  assert.equal(laggingEdges(edges('stalled', 'stalled', ''), 1), undefined)
  assert.match(laggingEdges(edges('endpoint'), 1)!.what, /^192.0.2.1 has not caught up with the chain/)
})

interface Endpoint {
  readonly chainId: number
  readonly ageS: number
  readonly advances?: true
  readonly minesOnDemand?: true
}

function check({ chainId, ageS, advances, minesOnDemand }: Endpoint, statuses: EdgeStatus[] = []) {
  let [number, now] = [100, 0]
  const hash = `0x${'00'.repeat(32)}`
  const call = async (method: string) =>
    method === 'eth_getBlockByNumber'
      ? {
          number: `0x${(advances ? number++ : number).toString(16)}`,
          hash,
          parentHash: hash,
          timestamp: '0x0',
        }
      : minesOnDemand
  const time = { now: () => now, pause: async (ms: number) => void (now += ms) }
  return frozenEndpoint(
    { rpc: { host: 'rpc.example', call }, addresses: { chainId } } as unknown as OpenChain,
    statuses,
    {
      date: () => 1000 * ageS,
      poll: ((rules: PollRules, attempt: () => unknown) => poll({ ...rules, time }, attempt)) as typeof poll,
    },
  )
}

test('an old block of a known chain is a fault, unless the clock is wrong or the node mines on demand', async () => {
  assert.equal(
    (await check({ chainId: 8453, ageS: 180 }))!.what,
    'the newest block at rpc.example, 100, is 3 minutes old',
  )
  assert.equal(await check({ chainId: 8453, ageS: 50 }), undefined)
  assert.equal(await check({ chainId: 1, ageS: 100 }), undefined)
  assert.equal(await check({ chainId: 8453, ageS: 180, advances: true }), undefined)
  assert.equal(await check({ chainId: 8453, ageS: 180, minesOnDemand: true }), undefined)
})

test('on another chain, half of the edges must confirm it', async () => {
  const old = { chainId: 31_337, ageS: 3600 }
  for (const kind of ['stalled', 'ahead']) {
    assert.equal(await check(old, edges(kind, '', '')), undefined)
    assert.ok(await check(old, edges(kind, kind, '')))
  }
  assert.equal(await check(old), undefined)
})
