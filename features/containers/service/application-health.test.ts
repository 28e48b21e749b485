import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HealthChecks } from '../../../services/health/health-checks.ts'
import { ann, TestNetwork } from '../../../services/testing-host.ts'
import type { AppResponse } from '../api.ts'
import { checkApplications } from './application-health.ts'
import type { PublishedApplication } from './applications.ts'

test('every edge shows what the machine of an application finds, and when that machine is gone', async () => {
  const network = new TestNetwork()
  network.owners.set('blog', ann)
  let answer: AppResponse = { state: 'running', root: 'root', why: '' }
  const published = {
    root: 'root',
    application: { machines: [TestNetwork.peerOf(1)] },
  } as unknown as PublishedApplication
  const start = async (number: number): Promise<HealthChecks> => {
    const host = network.start(number)
    Object.assign(host.registry, { names: () => [{ label: 'blog' }] })
    Object.assign(host.sites, { rootOf: () => 'root' })
    const checks = await HealthChecks.open(host)
    checkApplications(
      host,
      checks,
      async () => published,
      () => answer,
    )
    return checks
  }
  const [, other] = [await start(1), await start(2)]
  const after = async (ms: number) => {
    await network.pass(ms)
    const { state, reason, affectsVisitors } = other.list()[0]!
    return [state, reason, affectsVisitors]
  }
  assert.deepEqual(await after(6000), ['healthy', '', false])
  answer = { ...answer, services: [{ name: 'db', state: 'running', health: 'unhealthy', restarts: 0 }] }
  assert.deepEqual(await after(15_000), ['failing', 'the service db is unhealthy', false])
  await network.stop(1)
  assert.deepEqual(await after(30_000), ['failing', 'none of its machines is online', true])
})
