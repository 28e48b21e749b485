import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyResponse, type IngressResponse } from '../../../edge/semantics/message.ts'
import type { PathCheck } from '../../../overlay/health/failing-paths.ts'
import { checkPath, checkTimeoutMs } from './check-path.ts'

const page: PathCheck = { label: 'shop', host: 'shop.inxt', target: '/api', kind: 'page' }
const withStatus = (status: number) => emptyResponse(status, [])

async function* cutBody(): AsyncGenerator<Uint8Array> {
  yield Uint8Array.of(1)
  throw new Error('the origin has closed the connection')
}

test('limits and maintenance say nothing about an edge, and any response reaches an origin', async () => {
  const rows: [IngressResponse, ofPage: string, ofOrigin: string][] = [
    [withStatus(401), 'works', 'works'],
    [withStatus(500), 'fails', 'works'],
    [{ ...withStatus(200), body: { [Symbol.asyncIterator]: cutBody } }, 'fails', 'works'],
    [withStatus(502), 'fails', 'fails'],
    [withStatus(503), 'unavailable', 'unavailable'],
    [withStatus(429), 'unclear', 'unclear'],
    [emptyResponse(503, [['X-Inxt-Maintenance', '1']]), 'unclear', 'unclear'],
    [{ ...emptyResponse(503, [['Retry-After', '5']]), failure: 'busy' }, 'unclear', 'unclear'],
  ]
  for (const [response, ...expected] of rows) {
    const checks = [page, { ...page, kind: 'origin' } as const]
    assert.deepEqual(await Promise.all(checks.map(one => checkPath(() => response, one))), expected)
  }
})

test('a hanging request fails and is aborted, unless the edge itself was stalled', async () => {
  for (const [lateMs, expected] of [
    [0, 'fails'],
    [3000, 'unclear'],
  ] as const) {
    let [now, fire, signal] = [0, () => {}, undefined as AbortSignal | undefined]
    const after = (_: number, action: () => void) => {
      fire = action
      return () => {}
    }
    const hang = (request: { readonly signal: AbortSignal }) => {
      signal = request.signal
      return new Promise<never>(() => {})
    }
    const outcome = checkPath(hang, page, { now: () => now, after })
    now = checkTimeoutMs + lateMs
    fire()
    assert.deepEqual([await outcome, signal?.aborted], [expected, true])
  }
})
