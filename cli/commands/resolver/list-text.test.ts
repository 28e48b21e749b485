import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listText, listTextWithoutKey, listWarnings } from './list-text.ts'

test('the resolver prints a list without the key in its URL', () => {
  const file = 'https://me:word@lists.example/ads.txt?key=abc'
  const problem = `${file}: the server answers 403`
  assert.equal(
    listTextWithoutKey({ file, kind: 'block', names: 2, ignored: 0, problem }),
    'block list https://…@lists.example/ads.txt?…: not updated: the server answers 403; ' +
      'the version stays in force, with 2 names',
  )
})

test('a list that has failed does not seem updated', () => {
  const times = { updatedAt: Date.now(), checkedAt: Date.now() }
  const list = { file: 'a.txt', title: 'Ads', kind: 'unblock', names: 1, ignored: 0, ...times }
  assert.equal(listText(list), 'allow list a.txt (Ads): 1 name, updated just now, checked just now')
  assert.equal(
    listText({ ...list, problem: 'it is gone' }),
    'allow list a.txt (Ads): not updated: it is gone; the version from just now stays in force, with 1 name',
  )
  assert.match(
    listText({ ...list, names: 0, problem: 'it is too large' }),
    /: not in force: it is too large$/,
  )
})

test('the installation warns of a list that is not in force, also before its download has failed', () => {
  const loaded = { file: 'a.txt', kind: 'block', names: 1, ignored: 0 }
  const pending = { ...loaded, file: 'https://lists.example/ads.txt', names: 0, isPending: true }
  assert.deepEqual(listWarnings([loaded]), [])
  assert.match(
    listWarnings([pending]).join('\n'),
    /ads\.txt: not in force yet.*\nNo list blocks anything yet/,
  )
  assert.match(listWarnings([loaded, pending]).join('\n'), /not in force yet.*\nThe resolver keeps trying/)
})
