import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EdgeStatus } from '../../../base/api/edge.ts'
import { summarizeEdges } from '../../overviews/edge-summaries.ts'
import { checksOf, type Reputation, worstOf } from './edge-checks.ts'

const healthy = {
  address: '192.0.2.1',
  version: '1.10.0',
  serving: ['192.0.2.1'],
  chain: { healthy: true, height: 7 },
  content: { bytes: 1, bytesMax: 10, holds: [] },
  certificates: { held: 0, problems: [] },
  domains: { problems: [] },
  problems: [],
  closedPorts: [],
  missingAddOns: [],
  counts: {},
  members: [],
}
const unknown: Reputation = { score: 0.6, excluded: false, evidence: [] }

function problems(changes: object | undefined, reputation = unknown) {
  const statuses = [changes && { ...healthy, ...changes }, { ...healthy, version: '1.9.0' }]
  const reports = statuses.map((status, i) => ({
    edge: { number: i + 1, address: `192.0.2.${i + 1}`, httpPort: 80, httpsPort: 443 },
    status: status as unknown as EdgeStatus,
  }))
  const { edges } = summarizeEdges('inxt', reports, false)
  return checksOf(edges[0]!, edges, reputation).filter(({ state }) => state !== 'ok')
}

test('a new healthy edge has no problem, and each problem is named once', () => {
  assert.equal(worstOf(problems({})), undefined)
  const evidence = [{ kind: 'reported-wrong-data', count: 2, at: 0 }]
  for (const [found, expected] of [
    [problems({}, { ...unknown, evidence }), /2 other edges report wrong data/],
    [problems({}, { ...unknown, score: 0.3 }), /miss answers/],
    [problems({ isExcluded: true }, { ...unknown, evidence }), /DNS does not list/],
    [problems({ closedPorts: ['DNS'] }), /cannot reach DNS/],
    [problems({ chain: { healthy: false, height: 7 } }), /not followed since block 7/],
    [problems({ content: { bytes: 95, bytesMax: 100, holds: [] } }), /nearly full/],
    [
      problems({ certificates: { held: 0, problems: [{ host: 'a.example', what: 'refused' }] } }),
      /a.example: refused/,
    ],
    [problems({ version: '1.8.0' }), /run version 1.9.0/],
    [problems(undefined), /does not answer/],
  ] as const) {
    assert.equal(found.length, 1, JSON.stringify(found))
    assert.match(worstOf(found)!.what, expected)
  }
})
