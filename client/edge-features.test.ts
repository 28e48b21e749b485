import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Announcement, type Feature, hasFeature } from '../base/api/features.ts'
import { missingFeature, requireFeature } from './edge-features.ts'

const reportsOf = (...statuses: (Announcement | undefined)[]) =>
  statuses.map((status, i) => ({ edge: { address: `192.0.2.${i + 1}` }, status }))

test('an edge has the features that it announces, or else those of its release', () => {
  const rows: [Announcement, Feature, boolean][] = [
    [{ version: '0.1.0' }, 'redis-revocation', false],
    [{ version: '0.3.0' }, 'redis-revocation', true],
    [{ version: '0.3.0' }, 'teams', false],
    [{ version: '0.4.0' }, 'teams', true],
    [{ version: '0.4.0' }, 'rules', false],
    [{ version: '0.5.0' }, 'rules', true],
    [{ version: '0.10.0' }, 'rules', true],
    [{ version: 'unknown' }, 'teams', false],
    [{ version: '0.4.0', features: ['rules', 'of-a-later-release'] }, 'rules', true],
    [{ version: '0.5.0', features: [] }, 'rules', false],
  ]
  for (const [edge, feature, expected] of rows)
    assert.equal(hasFeature(edge, feature), expected, `${feature} at ${JSON.stringify(edge)}`)
})

test('an edge that does not answer lacks nothing', () => {
  assert.equal(missingFeature(reportsOf(undefined, { version: '0.5.0' }), 'rules'), undefined)
  requireFeature(reportsOf(undefined), 'rules')
})

test('a refusal names the edges, their releases, and the release that they need', () => {
  assert.throws(() => requireFeature(reportsOf({ version: '0.5.0' }, { version: '0.4.0' }), 'rules'), {
    code: 'edge/failed',
    message: '192.0.2.2 runs release 0.4.0, which lacks rules',
    hint: 'Upgrade that edge to release 0.5.0 or later.',
  })
  const mixed = reportsOf({ version: '0.4.0' }, undefined, { version: '0.1.0' }, { version: '0.4.0' })
  assert.throws(() => requireFeature(mixed, 'rules', { code: 'rule/unsupported', override: '--force' }), {
    code: 'rule/unsupported',
    message:
      '192.0.2.1, 192.0.2.4 run release 0.4.0, which lacks rules; ' +
      '192.0.2.3 runs release 0.2.0 or earlier, which lacks rules',
    hint: 'Upgrade these edges to release 0.5.0 or later, one release at a time. Or accept that with --force.',
  })
})
