// The alert rules and the dashboard of deploy/prometheus use metrics that an edge has. test/linters.ts runs the rules.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { parse } from 'yaml'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { testTarget } from '../../services/health/api/testing-targets.ts'
import { noSums } from '../../services/usage/traffic-counter.ts'
import { TrafficMetrics } from '../../services/usage/traffic-metrics.ts'
import { createMetrics } from './prometheus-metrics.ts'

interface Rules {
  readonly groups: readonly { readonly rules: readonly { readonly alert: string; readonly expr: string }[] }[]
}

const status = {
  version: '1.2.3',
  chain: { height: 42, healthy: true, behindMs: 1500, endpoints: [] },
  names: 7,
  expiringNames: { count: 1, soonest: [{ label: 'mysite', expiresAt: 0 }] },
  serving: [],
  content: { blocks: 3, bytes: 300, bytesMax: 1000, holds: [] },
  domains: { served: 1, problems: [] },
  zones: { served: 2, problems: [] },
  certificates: { held: 1, problems: [], letters: [] },
  ends: {
    certificates: [{ name: 'shop.example', endsAt: 5000 }],
    signatures: [{ name: 'shop.example', endsAt: 7000 }],
  },
  problems: [{ kind: 'origin', what: '', hint: '', subjects: ['shop'] }],
  closedPorts: [],
  disk: { bytes: 100, freeBytes: 50 },
  counts: {},
} as unknown as EdgeStatus

const file = new URL('../../deploy/prometheus/alerts.yml', import.meta.url)

test('the ends of certificates and signatures are metrics', async () => {
  const text = await createMetrics({ phase: 'serving', status: () => status }).read()
  assert.ok(text.includes('inxt_certificate_expiry_timestamp_seconds{host="shop.example"} 5\n'))
  assert.ok(text.includes('inxt_signature_expiry_timestamp_seconds{zone="shop.example"} 7\n'))
})

test('the metrics count all targets, and list a bounded number', async () => {
  const healthy = Array.from({ length: 2000 }, (_, i) => testTarget(`site${i}`, { state: 'healthy' }))
  let targets = [testTarget('shop', { name: 'a"\n', target: 'b' }), ...healthy]
  const metrics = createMetrics({ phase: 'serving', status: () => status, targets: () => targets })
  const lines = (await metrics.read()).split('\n')
  const labels = String.raw`kind="origin",site="shop",name="a\"\\n",target="b"`
  for (const line of [
    `inxt_target_state{${labels},state="failing"} 1`,
    `inxt_target_affects_visitors{${labels}} 1`,
    `inxt_target_changed_timestamp_seconds{${labels}} 1000`,
    'inxt_targets{kind="origin",state="healthy"} 2000',
    'inxt_targets{kind="record",state="failing"} 0',
  ])
    assert.ok(lines.includes(line), line)
  assert.equal(lines.filter(line => line.startsWith('inxt_target_state{')).length, 500)
  targets = []
  assert.doesNotMatch(await metrics.read(), /^inxt_target_/m)
})

test('every alert and every panel uses existing metrics', async () => {
  const { groups } = parse(readFileSync(file, 'utf8')) as Rules
  const { panels } = JSON.parse(
    readFileSync(new URL('../../deploy/prometheus/grafana-dashboard.json', import.meta.url), 'utf8'),
  ) as { panels: { targets: { expr: string }[] }[] }
  const traffic = new TrafficMetrics()
  traffic.add({ site: 'shop', sums: noSums() })
  const text = await createMetrics({
    phase: 'serving',
    status: () => status,
    targets: () => [],
    traffic,
  }).read()
  const known = new Set(['up', ...[...text.matchAll(/^([a-z_]+)(?=[ {])/gm)].map(([, name]) => name)])
  assert.ok(groups.length > 0 && panels.length > 0)
  for (const { expr } of [
    ...groups.flatMap(({ rules }) => rules),
    ...panels.flatMap(({ targets }) => targets),
  ])
    for (const name of expr
      .replace(/\{.*?\}|\[.*?\]|(\w+ by|on) \(.*?\)|\w+\(| or /g, ' ')
      .match(/[a-z_]{2,}/g)!)
      assert.ok(known.has(name), `${name} in ${expr}`)
})
