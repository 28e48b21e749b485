import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LoadResponse, WhyResponse } from '../../base/api/edge.ts'
import { isFault } from '../../base/fault.ts'
import { createSelectionRoutes } from './selection-routes.ts'

const load: LoadResponse = { load: 0.5, traffic: 3, trafficMax: null, priceMs: 0, penaltyMs: 0 }
const reported: string[] = []
const explained: string[][] = []
const routes = createSelectionRoutes({
  load(query) {
    reported.push(`${query}`)
    return load
  },
  why(name, client) {
    explained.push([name, client])
    return { name } as WhyResponse
  },
  now: () => 0,
})
const get = (route: string, query: string) =>
  routes[`GET ${route}`]!.answer({
    path: route,
    params: {},
    query: new URLSearchParams(query),
    fields: [],
    client: '192.0.2.1',
    body: (async function* () {})(),
    signal: new AbortController().signal,
  })

test('an edge reports its traffic and learns the load', async () => {
  assert.deepEqual(await get('/inxt/load', 'traffic=1.5&penalty=2'), { status: 200, json: load })
  assert.deepEqual(reported, ['traffic=1.5&penalty=2'])
})

test('explanations are for the client itself if none is named, and their number is limited', async () => {
  await get('/inxt/why', 'name=site&client=198.51.100.7')
  await get('/inxt/why', 'name=site')
  assert.deepEqual(explained, [
    ['site', '198.51.100.7'],
    ['site', '192.0.2.1'],
  ])
  await assert.rejects(get('/inxt/why', 'name='), error => isFault(error, 'input/invalid'))
  const many = Array.from({ length: 60 }, () => get('/inxt/why', 'name=site'))
  const results = await Promise.allSettled(many)
  const refused = results.filter(
    result => result.status === 'rejected' && isFault(result.reason, 'net/limited'),
  )
  assert.equal(refused.length, 13)
})
