import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ServedVersion } from '../../content/replication/served-versions.ts'
import { createSiteTable } from './served-sites.ts'

function createSetup(site: ServedVersion = { root: 'one', sequence: 1 }) {
  const state = { site, now: 0, lookUps: 0, isDenied: false, isUnpaid: false, changed() {} }
  const find = createSiteTable({
    name(label) {
      state.lookUps++
      return state.now < 30_000 ? { label, owner: 'owner', expiresAt: 30_000 } : undefined
    },
    versions: { find: () => state.site },
    isDenied: () => state.isDenied,
    isUnpaid: () => state.isUnpaid,
    onChange(action) {
      state.changed = action
    },
    now: () => state.now,
  })
  return { state, find: () => find('shop') }
}

test('a name is looked up once, and ends with its term', () => {
  const { state, find } = createSetup()
  for (state.now = 0; state.now < 30_000; state.now += 999) assert.equal(find(), state.site)
  assert.equal(state.lookUps, 1)
  state.now = 30_000
  assert.equal(find(), 'unknown')
})

test('a new version, a debt and the deny list apply at once', () => {
  const { state, find } = createSetup()
  find()
  state.site = { root: 'two', sequence: 2 }
  state.changed()
  assert.equal(find(), state.site)
  state.isDenied = true
  assert.equal(find(), 'denied')
  Object.assign(state, { isDenied: false, isUnpaid: true }).changed()
  assert.equal(find(), 'unpaid')
})

test('an earlier version stands in for a second at most, also if the clock is set back', () => {
  for (const now of [1000, -5000]) {
    const { state, find } = createSetup({ root: 'one', sequence: 1, unreachable: 'two' })
    find()
    Object.assign(state, { now, site: { root: 'two', sequence: 2 } })
    assert.equal(find(), state.site)
  }
})
