// The health of targets, for tests.

import type { TargetHealth } from './health.ts'

/** Returns a failing origin without a backup, unless `changes` says otherwise. */
export function testTarget(site: string, changes: Partial<TargetHealth> = {}): TargetHealth {
  const { state = 'failing' } = changes
  return {
    id: `origin ${site}`,
    kind: 'origin',
    site,
    name: 'http://203.0.113.20',
    target: 'http://203.0.113.20',
    check: 'GET /health',
    state,
    reason: state === 'healthy' ? '' : 'the connection was refused',
    since: 1_000_000,
    changes: [],
    affectsVisitors: state === 'failing',
    ...changes,
  }
}
