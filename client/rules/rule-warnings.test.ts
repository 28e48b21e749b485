import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ruleWarnings } from './rule-warnings.ts'

test('a blocked path that looks like a folder gets a hint', () => {
  const site = { host: 'shop.inxt', isTeam: true, others: [] }
  assert.deepEqual(
    [...ruleWarnings({ action: 'block', when: { paths: ['/admin/', '/a/*', '/b.php'] } }, site)],
    ['The path /admin/ is one page. /admin/* also covers the pages below it.'],
  )
})
