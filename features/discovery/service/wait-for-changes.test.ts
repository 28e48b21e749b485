import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Changes } from './wait-for-changes.ts'

test('waiting ends with the next change of the site, or of everything', () => {
  const changes = new Changes(100)
  const called: string[] = []
  const wait = (name: string, site: string) => changes.next(site, () => called.push(name))
  wait('a', 'one')
  wait('b', 'two')
  const cancel = wait('c', 'one')
  cancel()
  assert.equal(changes.waiting, 2)
  changes.siteChanged('one')
  assert.deepEqual([called, changes.index('one'), changes.index('two')], [['a'], 101, 100])
  changes.siteChanged('one')
  changes.allChanged()
  assert.deepEqual([called, changes.index('one'), changes.index('two')], [['a', 'b'], 103, 101])
  assert.equal(changes.waiting, 0)
})
