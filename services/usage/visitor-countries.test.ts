import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import type { Usage } from './api/usage.ts'
import { countCountries } from './visitor-countries.ts'

const countries: Record<string, string> = { 192: 'DE', 198: 'LI', 203: 'AT' }

test('names a country when five visitors came from it on one day', () => {
  let now = Date.UTC(2026, 0, 1)
  let collect = (): void => {}
  const reports: Usage[] = []
  const waits: string[] = []
  const usage = {
    add: (report: Usage) => void reports.push(report),
    onCollect: (report: () => void) => void (collect = report),
  }
  const collected = (): string[] => {
    collect()
    return reports.splice(0).map(({ service, site, unit, amount }) => `${service} ${site} ${unit} ${amount}`)
  }
  const count = countCountries(
    usage,
    { add: ({ unit, amount }) => void waits.push(`${unit} ${amount}`) },
    client => countries[client.split('.')[0]!],
    () => now,
    seededRandom(1),
  )
  const visit = (site: string, network: string, visitors: number, requests: number): void => {
    for (let i = 0; i < visitors; i++)
      for (let j = 0; j < requests; j++) count.add(site, `${network}.0.2.${i}`, 1, new Map([[20, 1]]))
  }
  visit('mysite', '192', 5, 2)
  visit('mysite', '198', 1, 100)
  visit('mysite', '203', 4, 1)
  visit('other', '203', 1, 1)
  visit('mysite', '10', 20, 1)
  assert.deepEqual(
    collected(),
    ['traffic mysite requests-DE 10'],
    'also the requests before the fifth visitor',
  )
  assert.deepEqual(waits, ['wait DE 20 10', 'wait DE all 10'])
  visit('mysite', '203', 5, 1)
  visit('mysite', '192', 1, 1)
  assert.deepEqual(collected(), ['traffic mysite requests-DE 1', 'traffic mysite requests-AT 9'])
  now += 86_400_000
  assert.deepEqual(collected(), [])
  visit('mysite', '192', 4, 1)
  assert.deepEqual(collected(), [], 'each day begins anew')
})
