// `npm run test:long -- linters`: the tools of Debian, Ansible and Prometheus check the files that we ship for them.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type EdgeStatus, problemKinds } from '../base/api/edge.ts'
import { createMetrics } from '../daemon/admin/prometheus-metrics.ts'
import { root } from './groups.ts'
import { releasesFolder, version } from './installation/releases.ts'

function requireSuccess(folder: string, program: string, ...args: string[]): void {
  const { status, error, stdout, stderr } = spawnSync(program, args, { cwd: folder, encoding: 'utf8' })
  assert.equal(status, 0, error?.message ?? stdout + stderr)
}

test('lintian finds no error in the Debian package', () =>
  requireSuccess(releasesFolder, 'lintian', '--fail-on', 'error', `inxt_${version}_amd64.deb`))

test('ansible-lint accepts the collection', () =>
  requireSuccess(join(root, 'deploy/ansible'), 'ansible-lint', '--offline', '-c', '.ansible-lint'))

/** A test for promtool: an edge reports these problems for ten minutes, and each of them raises exactly one alert. */
async function alertTest(problems: readonly { kind: string; subjects?: string[] }[]) {
  const status = {
    version,
    chain: { healthy: true, behindMs: 0 },
    names: 0,
    serving: [],
    counts: {},
    content: { blocks: 0, bytes: 0, bytesMax: 1, holds: [] },
    certificates: { held: 0, problems: [] },
    domains: { served: 0, problems: [] },
    zones: { served: 0, problems: [] },
    problems,
  } as unknown as EdgeStatus
  const metrics = await createMetrics({ phase: 'serving', status: () => status }).read()
  const samples = Array.from(metrics.matchAll(/^(inxt_\S+) (\d+)$/gm))
  const expected = problems.map(({ kind }) => ({ labels: `{kind="${kind}"}`, value: 1 }))
  const expr = 'count by (kind) (ALERTS{alertstate="firing"})'
  return {
    name: JSON.stringify(problems),
    interval: '1m',
    input_series: samples.map(([, series, value]) => ({ series, values: `${value}+0x10` })),
    promql_expr_test: [{ expr, eval_time: '10m', exp_samples: expected }],
  }
}

test('every kind of problem raises one alert, and a healthy edge none', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-alerts-'))
  const cases = [[], ...problemKinds.flatMap(kind => [[{ kind }], [{ kind, subjects: ['shop'] }]])]
  const tests = await Promise.all(cases.map(alertTest))
  const rule_files = [join(root, 'deploy/prometheus/alerts.yml')]
  writeFileSync(join(folder.path, 'tests.json'), JSON.stringify({ rule_files, tests }))
  requireSuccess(folder.path, 'promtool', 'test', 'rules', 'tests.json')
})
