import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { V1Pod } from '@kubernetes/client-node/dist/gen/models/V1Pod.js'
import type { FullService } from '../sealed-services.ts'
import { labelNames } from './object-names.ts'
import { Rollout } from './rollout.ts'

function service(name: string, fields: Partial<FullService> = {}): FullService {
  return { name, waitsFor: [], restart: 'no', ...fields } as FullService
}

function pod(name: string, status: object): V1Pod {
  const containerStatuses = [{ containerID: name, ...status }]
  return {
    metadata: { labels: { [labelNames.service]: name } },
    status: { containerStatuses },
  } as unknown as V1Pod
}

const running = { state: { running: {} }, started: true }
const ended = (exitCode: number, reason = '') => ({ terminated: { exitCode, reason } })
const health = { command: ['true'], intervalMs: 1000, timeoutMs: 1000, startMs: 0, retries: 2 }

test('services start when what they wait for is healthy or has finished', () => {
  const rollout = new Rollout([
    service('web', { waitsFor: [{ service: 'setup', until: 'service_completed_successfully' }] }),
    service('setup', { waitsFor: [{ service: 'db', until: 'service_healthy' }] }),
    service('db', { health }),
  ])
  const [db, web] = [pod('db', running), pod('web', running)]
  const steps = [
    [],
    [pod('db', { ...running, started: false })],
    [db],
    [db, pod('setup', running)],
    [db, pod('setup', { state: ended(0) })],
    [db, web],
  ]
  assert.deepEqual(
    steps.map((pods, i) => rollout.advance(pods, 1000 * i).start.join()),
    ['db', '', 'setup', '', 'web', ''],
  )
  assert.equal(rollout.isReady, false)
  rollout.advance([db, web], 7000)
  assert.deepEqual([rollout.isReady, rollout.failure], [true, ''])
  // The kubelet has stopped it after failed checks.
  assert.deepEqual(rollout.advance([pod('db', { state: ended(0) }), web], 8000).finished, [])
  assert.deepEqual([rollout.problem(), rollout.failure], ['the service db exited with code 0', ''])
})

const failures: [Partial<FullService>, object, RegExp][] = [
  [{}, { ...running, lastState: ended(3) }, /db exited with code 3$/],
  [{}, { state: ended(137, 'OOMKilled') }, /more memory than its mem_limit/],
  [{ restart: 'always' }, { state: ended(1), restartCount: 2 }, /^$/],
  [{ restart: 'always' }, { state: ended(1), restartCount: 3 }, /exited with code 1$/],
  [
    {},
    { state: { waiting: { reason: 'ImagePullBackOff', message: 'private' } } },
    /cluster: ImagePullBackOff$/,
  ],
  [{ health }, { ...running, started: false }, /fails its health check/],
  [{}, { state: ended(0) }, /all services have exited/],
]
for (const [fields, status, expected] of failures)
  test(`a start ends with ${expected} for ${JSON.stringify(status)}`, () => {
    const rollout = new Rollout([service('db', fields)])
    for (const now of [0, 1, 20_000]) rollout.advance([pod('db', status)], now)
    assert.match(rollout.failure, expected)
    assert.equal(rollout.isReady, false)
  })
