import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkCountryDatabase, checkCountryDatabases } from './country-database.ts'

const old = { name: 'DB-IP', builtAt: Date.UTC(2020, 1, 3), isOld: true, isUsedByRules: false }

test('an old database is a warning where rules use it, and a failed update always', () => {
  assert.equal(checkCountryDatabase(old).state, 'ok')
  assert.deepEqual(checkCountryDatabases([{ countries: old }, {}, undefined]), [])
  const fresh = { ...old, builtAt: Date.UTC(2026, 11, 1), isOld: false, isUsedByRules: true }
  const [used] = checkCountryDatabases([{ countries: fresh }, { countries: { ...old, isUsedByRules: true } }])
  assert.equal(used!.state, 'warning')
  assert.match(used!.what, /old database of 2020-02-03 .*db-ip\.com/)
  const [failing] = checkCountryDatabases([{ countries: { ...fresh, error: 'it is\x1b cut' } }])
  assert.equal(failing!.state, 'warning')
  assert.ok(!failing!.what.includes('\x1b'))
})

test('steering counts as a use of the database', () => {
  const location = { isStated: false, isContradicted: false, lacksIpv6: false }
  const [steering] = checkCountryDatabases([{ countries: old }, { countries: old, location }])
  assert.equal(steering!.state, 'warning')
  assert.match(steering!.what, /^DNS answers use an old database of 2020-02-03/)
  assert.equal(checkCountryDatabases([{ countries: { ...old, isOld: false }, location }])[0]!.state, 'ok')
})
