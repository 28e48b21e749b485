import assert from 'node:assert/strict'
import { test } from 'node:test'
import { publisherApi } from '../../base/api/publisher.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { createUsageRoute } from './usage-route.ts'

test('the statistics leave out the rows for smoke tests', async () => {
  const reader = (units: string[]) => ({
    days: () => ['2026-01-01'],
    readVisitors: () => undefined,
    read: () => units.map(unit => ({ service: 'traffic', site: 'shop', unit, amount: 2 })),
  })
  const trafficDetails = reader(['path /a', 'worked shop.inxt/a', 'shared shop.inxt/a'])
  const granted = { caller: 'publisher', check: () => ({ grant: { name: 'shop' }, isValid: () => true }) }
  const routes = createUsageRoute({ usage: reader(['requests']), trafficDetails } as never, granted as never)
  const call = { params: { name: 'shop' }, query: 'days=1&details=yes' }
  const { usage } = (await callRoute(routes, publisherApi.usage, call)) as { usage: { unit: string }[] }
  assert.deepEqual(
    usage.map(({ unit }) => unit),
    ['requests', 'path /a'],
  )
})
