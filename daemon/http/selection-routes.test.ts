import assert from 'node:assert/strict'
import { test } from 'node:test'
import { edgeApi, type WhyResponse } from '../../base/api/edge.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { selectionRoutes } from './selection-routes.ts'

test('a caller without a required key does not learn the failing path', async () => {
  const none = () => []
  const pathFor = async (isUnauthenticated: boolean): Promise<string | undefined> => {
    const parts = [
      { settings: { 'edge.suffix': 'inxt' } },
      {
        network: { readyEdges: none, members: none, registered: none, standing: {} },
        clients: { explain: (_: unknown, ask: () => unknown) => ({ answer: ask(), choice: {}, area: '' }) },
        reputation: {},
        reachability: { failingPath: () => '/staff/payroll' },
        keys: { isUnauthenticated: async () => isUnauthenticated, viewOf: async () => undefined },
      },
      { named: { of: none }, awaitPolicy() {} },
      (query: Uint8Array) => query,
    ] as unknown as Parameters<typeof selectionRoutes>
    const query = 'name=shop'
    return ((await callRoute(selectionRoutes(...parts), edgeApi.why, { query })) as WhyResponse).failingPath
  }
  assert.deepEqual([await pathFor(false), await pathFor(true)], ['/staff/payroll', undefined])
})
