import assert from 'node:assert/strict'
import { test } from 'node:test'
import { filterOf } from './pinning-service.ts'

const query = { match: 'exact', status: 'pinned' } as const

test('pins are filtered by time, and an invalid time is refused', () => {
  const status = {
    requestid: '1',
    status: 'pinned' as const,
    created: '2026-01-02T00:00:00Z',
    pin: { cid: 'bafkqaaa' },
    delegates: [],
    info: { status_details: '' },
  }
  assert.equal(filterOf({ ...query, after: '2026-01-01T00:00:00Z' })(status), true)
  assert.equal(filterOf({ ...query, before: '2026-01-01T00:00:00Z' })(status), false)
  assert.throws(() => filterOf({ ...query, before: 'yesterday' }), /before is not a time/)
  assert.throws(() => filterOf({ ...query, after: '' }), /after is not a time/)
})
