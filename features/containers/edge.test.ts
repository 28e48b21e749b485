import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { poll } from '../../base/io/poll.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import type { Host } from '../../services/host.ts'
import { TestNetwork } from '../../services/testing-host.ts'
import { type AppResponse, hostingApi } from './api.ts'
import { openHosting } from './edge.ts'

/** The engine is a cluster without a registry, so an attempt to open it changes the reason of the refusal. */
async function start(t: TestContext, prepare: (host: Host) => void) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-hosting-'))
  const network = new TestNetwork()
  t.after(async () => {
    await network.stop(1)
    await rm(folder, { recursive: true })
  })
  const host = network.start(1, {
    folder,
    settings: {
      'hosting.run': 'on',
      'hosting.engine': 'kubernetes',
    },
  })
  Object.assign(host, { publishers: { caller: 'publisher' }, usage: {} })
  Object.assign(host.sites, { getBlock: () => assert.fail(), onChange() {} })
  Object.assign(host.peers, { records: {} })
  prepare(host)
  const { routes } = await openHosting(host, () => assert.fail())
  const refusal = async (): Promise<string> => {
    const answer = await callRoute(routes!, hostingApi.instance, { params: { name: 'app' } })
    return (answer as AppResponse).why
  }
  const untilEngineIsOpened = async (): Promise<void> => {
    await network.pass(2000)
    const isOpened = async (): Promise<boolean> => (await refusal()).includes('hosting.registry')
    assert.ok(await poll({ withinMs: 30_000, pauseMs: 10 }, isOpened), await refusal())
  }
  await network.pass(2000)
  return { host, refusal, untilEngineIsOpened }
}

test('a test restore opens no engine until it has replaced its original', async t => {
  let isUnconfirmed = true
  const edge = await start(t, host => Object.assign(host, { mayBeTestRestore: () => isUnconfirmed }))
  assert.match(await edge.refusal(), /^this machine runs no applications: it is a test restore/)
  isUnconfirmed = false
  await edge.untilEngineIsOpened()
})

test('no application starts while the orders to stop services are damaged', async t => {
  const file = 'statements/orders.json'
  const edge = await start(t, host => host.damage.mark(file, 'it is empty'))
  assert.match(await edge.refusal(), /stopped services is damaged/)
  edge.host.damage.resolve(file)
  await edge.untilEngineIsOpened()
})
