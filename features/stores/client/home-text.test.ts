import assert from 'node:assert/strict'
import { test } from 'node:test'
import { homeText } from './home-text.ts'

test('a home edge that does not answer is not said to take over', () => {
  const found = { home: '192.0.2.1', leaders: ['192.0.2.2'] }
  assert.equal(
    homeText('shop', { ...found, isSilent: true }),
    "The home edge of shop is 192.0.2.1. It does not answer, so 192.0.2.2 leads the site's stores until it is back.",
  )
  assert.match(homeText('shop', found), /For now, 192\.0\.2\.2 leads .* takes over once/)
  assert.equal(homeText('shop', { ...found, leaders: [found.home] }), 'The home edge of shop is 192.0.2.1.')
})
