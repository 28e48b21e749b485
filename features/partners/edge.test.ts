import assert from 'node:assert/strict'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Partnerships } from '../../services/partners/partnerships.ts'
import type { StandbyParts } from '../../services/partners/standby.ts'
import { TestNetwork } from '../../services/testing-host.ts'
import { temporaryFolder } from '../../test/harness/place.ts'
import { openStandby } from './edge.ts'

async function edgeWithoutPartners(t: TestContext) {
  const stack = new AsyncDisposableStack()
  t.after(() => stack.disposeAsync())
  const folder = await temporaryFolder('partners', stack)
  const network = new TestNetwork()
  network.trustsEdges = true
  const host = network.start(1, { folder })
  stack.use(host.stack)
  Object.assign(host.sites, { rootOf() {} })
  const partnerships = await Partnerships.open(host)
  const parts = {
    partnerships,
    network: { addReferences() {} },
    content: { setMirroredSites() {} },
    domainZones: { listPartners() {} },
    backUp: {},
  } as unknown as StandbyParts
  return {
    host,
    partnerships,
    errors: network.errors,
    open: () => openStandby(host, parts),
    makeUnreadable: (name: string) => mkdir(join(folder, name)),
  }
}

test('an unreadable list of copies does not end the start of an edge', async t => {
  const edge = await edgeWithoutPartners(t)
  await edge.makeUnreadable('partner-sites.json')
  assert.equal((await edge.open()).owning.hasPartners, false)
})

test('the first partnership opens the feature, even if a file cannot be read at that moment', async t => {
  const edge = await edgeWithoutPartners(t)
  const standby = await edge.open()
  await edge.makeUnreadable('epoch.json')
  edge.partnerships.startTimers()
  assert.deepEqual(await standby.challengesFor('shop.example'), [])
  assert.deepEqual(edge.errors, [])
})

test('the feature opens without an error while the edge stops', async t => {
  const edge = await edgeWithoutPartners(t)
  await edge.open()
  edge.partnerships.startTimers()
  await edge.host.stack.disposeAsync()
  assert.deepEqual(edge.errors, [])
})
