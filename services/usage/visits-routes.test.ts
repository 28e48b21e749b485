import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { packRules, packSiteRule } from '../../edge/rules/packed-rules.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import {
  encodeGrant,
  smokeTestRoot,
  statisticsRoot,
  valuesRoot,
} from '../../registry-contract/signed/upload-grant.ts'
import { type SiteVisits, smokeTestApi } from '../publish/api/smoke-test.ts'
import { createVisitsRoutes } from './visits-routes.ts'

const now = Date.UTC(2026, 0, 1)
const rules = packRules([
  packSiteRule('a', { action: 'password', secret: 'USERS', when: { paths: ['/staff/*'] } }),
])
const units = [
  ...['public shop.inxt/news', 'public shop.inxt/staff/off', 'seen shop.inxt/a.pdf'],
  // Rows of release 0.6.0.
  ...['worked shop.inxt/heating/off', 'shared shop.inxt/heating/off'],
]

async function pathsFor(root: string, mayReadLogs: boolean): Promise<string[][]> {
  const grant = {
    name: 'shop',
    root,
    untilAt: now + 60_000,
    holder: { network: 'test', key: 'key' },
    signature: `0x${'1'.repeat(130)}`,
  }
  const options = {
    now: () => now,
    suffix: 'inxt',
    access: {
      require: async () =>
        mayReadLogs ? () => true : Promise.reject(new Fault('access/denied', 'no scope')),
    },
    sites: { find: () => ({ root: 'root' }), rulesOf: () => rules },
    isStored: () => false,
    trafficDetails: { read: () => units.map(unit => ({ service: 'traffic', unit, amount: 3 })) },
  }
  const granted = { caller: 'publisher', check: () => ({ grant, isValid: () => true }) }
  const routes = createVisitsRoutes(options as never, granted as never)
  const call = { params: { name: 'shop' }, authorization: encodeGrant(grant as never) }
  const { visited, seen = [] } = (await callRoute(routes, smokeTestApi.visitsOfSite, call)) as SiteVisits
  return [visited, seen].map(pages => pages.map(({ path }) => path))
}

test('only public pages that no present rule covers are offered to a smoke test', async () => {
  assert.deepEqual(await pathsFor(statisticsRoot, true), [['/news'], ['/staff/off', '/a.pdf']])
})

test('without the right to logs, only a publisher sees visited pages', async () => {
  for (const root of [statisticsRoot, valuesRoot]) assert.deepEqual(await pathsFor(root, false), [[], []])
  assert.deepEqual((await pathsFor(`${smokeTestRoot}bafkqaaa`, false))[0], ['/news'])
})
