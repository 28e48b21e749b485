import assert from 'node:assert/strict'
import { test } from 'node:test'
import { digestOf, requireShown } from './shown-plan.ts'

test('a plan counts as shown in any order, but not with another item', () => {
  const [ci, bot] = [{ name: 'ci' }, { name: 'bot' }]
  const shown = digestOf({ keys: [ci, bot], sites: [] })
  requireShown(shown, { keys: [bot, ci], sites: [] }, 'changed')
  for (const plan of [
    { keys: [ci, bot, { name: 'new' }], sites: [] },
    { keys: [ci], sites: [bot] },
  ])
    assert.throws(() => requireShown(shown, plan, 'changed'), { code: 'input/declined' })
  assert.throws(() => requireShown(undefined, [], 'changed'), { code: 'input/declined' })
})
