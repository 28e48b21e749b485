import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compareBuilds } from './other-environment.ts'

type Environment = string | undefined

const passes = (next: Environment, live: Environment, name = 'shop', stated?: string): boolean =>
  compareBuilds(name, { environment: next }, { environment: live }, stated).length === 0

test('a site that records no environment accepts production, and the one that its name or project states', () => {
  for (const next of [undefined, 'top-level', 'production', 'prod']) assert.ok(passes(next, undefined), next)
  assert.ok(passes('staging', undefined, 'shop-staging'))
  assert.ok(passes('live', undefined, 'shop', 'live'))
  assert.ok(!passes('staging', undefined))
})

test('a site that records an environment accepts only that one', () => {
  assert.ok(passes('production', 'production'))
  assert.ok(passes(undefined, 'top-level'), 'the project has dropped its environments')
  assert.ok(!passes('top-level', 'production'))
  assert.ok(!passes('production', 'top-level'))
  assert.ok(!passes(undefined, 'staging', 'shop-staging'))
  assert.ok(!passes('staging', 'production', 'shop', 'staging'))
})

test('a new site accepts any environment, but no build for previews', () => {
  assert.deepEqual(compareBuilds('shop', { environment: 'staging', isRestricted: true }, undefined), [])
  assert.equal(compareBuilds('shop', { environment: 'previews' }, undefined).length, 1)
})

test('a public Worker is not closed unasked', () => {
  const restricted = { isRestricted: true }
  assert.equal(compareBuilds('shop', restricted, {})[0]!.check, 'no-start-page')
  assert.deepEqual(compareBuilds('shop', restricted, restricted), [])
})
