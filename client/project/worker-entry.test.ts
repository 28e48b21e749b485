import assert from 'node:assert/strict'
import { test } from 'node:test'
import { entryOf } from './worker-entry.ts'
import { functionOptionsOf, type Wrangler } from './wrangler-config.ts'

const urlOf = (code: string): string => `data:text/javascript,${encodeURIComponent(code)}`
const worker = urlOf("export default { fetch: () => 'worker', scheduled: ({ cron }) => cron }")
const load = async (config: object) => (await import(urlOf(entryOf(worker, config as Wrangler).main))).default

test('the date and the flags decide whether a navigation reaches the Worker', async () => {
  const request = new Request('http://site/auth', { headers: { 'sec-fetch-mode': 'navigate' } })
  const rows = [
    ['2025-04-01', [], 'assets'],
    ['2025-03-31', [], 'worker'],
    ['2025-04-01', ['assets_navigation_has_no_effect'], 'worker'],
    ['2025-03-31', ['assets_navigation_prefers_asset_serving'], 'assets'],
  ] as const
  for (const handling of ['single-page-application', '404-page', 'none'])
    for (const [date, flags, expected] of rows) {
      const entry = await load({
        assets: { not_found_handling: handling },
        compatibility_date: date,
        compatibility_flags: flags,
      })
      const answer = await entry.fetch(request, { ASSETS: { fetch: () => 'assets' } })
      assert.equal(answer, handling === 'none' ? 'worker' : expected)
    }
})

test('a schedule has the text of the configuration', async () => {
  const config = { triggers: { crons: ['0 0 * * 2-6', '0 0 * * 1-5', '0 * * * *'] } } as unknown as Wrangler
  const entry = await load(config)
  assert.deepEqual(
    functionOptionsOf(config).crons!.map(cron => entry.scheduled({ cron })),
    config.triggers!.crons,
  )
})
