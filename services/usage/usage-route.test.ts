import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import type { Place } from '../../base/geography/globe.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { publisherApi, type UsageResponse } from '../publish/api/publisher.ts'
import { lastDays } from './api/usage.ts'
import { createUsageRoute } from './usage-route.ts'

const now = () => Date.UTC(2026, 0, 31)

test('the statistics have paths only for those who may read the logs, and no rows for smoke tests', async () => {
  const reader = (units: string[]) => ({
    days: () => ['2026-01-01'],
    readVisitors: () => undefined,
    read: () => units.map(unit => ({ service: 'traffic', site: 'shop', unit, amount: 2 })),
  })
  const ofSmokeTests = ['worked', 'shared', 'public', 'seen'].map(kind => `${kind} shop.inxt/s/a`)
  const ranked = ['sent', 'slow', 'failed'].map(kind => `${kind} /s/c`)
  const trafficDetails = reader(['status 200', 'path /s/a', 'missing /s/b', ...ranked, ...ofSmokeTests])
  const granted = { caller: 'publisher', check: () => ({ grant: { name: 'shop' }, isValid: () => true }) }
  const unitsFor = async (right: string) => {
    const require = async (_: string, action: string) =>
      action === right ? () => true : Promise.reject(new Fault('access/denied', 'the key lacks the scope'))
    const options = { access: { require }, usage: reader(['requests']), trafficDetails, now }
    const routes = createUsageRoute(options as never, granted as never)
    const call = { params: { name: 'shop' }, query: 'days=1&details=yes' }
    const { usage, hidesPaths } = (await callRoute(routes, publisherApi.usage, call)) as UsageResponse
    return [usage.map(({ unit }) => unit), hidesPaths]
  }
  assert.deepEqual(await unitsFor('logs'), [
    ['requests', 'status 200', 'path /s/a', 'missing /s/b', ...ranked],
    undefined,
  ])
  assert.deepEqual(await unitsFor('statistics'), [['requests', 'status 200'], true])
})

test('the response times of a country are summed over the period, and earlier days stay out of that sum', async () => {
  const reader = (unit: string) => ({
    days: () => lastDays(31, now()).filter(day => day !== '2026-01-20'),
    readVisitors: () => undefined,
    read: () => [{ service: 'traffic', site: 'shop', unit, amount: 1 }],
  })
  const access = { require: async () => () => true }
  const options = { access, usage: reader('requests'), trafficDetails: reader('wait BR all'), now }
  const granted = { caller: 'publisher', check: () => ({ grant: { name: 'shop' }, isValid: () => true }) }
  const routes = createUsageRoute(options as never, granted as never)
  const call = { params: { name: 'shop' }, query: 'days=30&details=yes' }
  const { usage } = (await callRoute(routes, publisherApi.usage, call)) as UsageResponse
  assert.deepEqual(
    usage.filter(({ unit }) => unit === 'wait BR all').map(({ day, amount }) => `${day} ${amount}`),
    ['2026-01-01 1', '2026-01-02 1', '2026-01-03 27', '2026-01-31 1'],
  )
})

test('an edge reports its place, and round trips only to the countries of the site', async () => {
  const units = ['requests', 'requests-DE', 'requests-JP']
  const usage = {
    days: () => ['2026-01-01', '2026-01-02'],
    readVisitors: () => undefined,
    read: () => units.map(unit => ({ service: 'traffic', site: 'shop', unit, amount: 5 })),
  }
  const measured = new Map(Object.entries({ DE: 12, BR: 190 }))
  const ask = async (place: Place | undefined) => {
    const geography = { place: () => place, roundTripTo: (country: string) => measured.get(country) }
    const options = { usage, trafficDetails: { *readInSteps() {} }, geography, now }
    const granted = { caller: 'publisher', check: () => ({ isValid: () => true }) }
    const routes = createUsageRoute(options as never, granted as never)
    const call = { params: { name: 'shop' }, query: 'days=2' }
    const response = (await callRoute(routes, publisherApi.usage, call)) as UsageResponse
    return [response.roundTripsMs, response.place]
  }
  const place = { latitude: 50, longitude: 9 }
  assert.deepEqual(await ask({ ...place, radiusKm: 100 }), [{ DE: 12 }, place])
  assert.deepEqual(await ask(undefined), [{ DE: 12 }, undefined])
})
