import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findMissingIgnored } from './missing-ignored.ts'

/** A path that begins with + is added, and one with - removed. */
async function check(paths: string, isOwn = false): Promise<string[]> {
  const changes = paths.split(' ').map(path => {
    const change = path.startsWith('+') ? ('added' as const) : ('removed' as const)
    return { path: path.slice(1), change, bytes: 1, bytesBefore: 1 }
  })
  const patterns = ['/video/', '/assets/', '*.pdf', '!terms.pdf']
  const found = await findMissingIgnored(changes, patterns, async () => isOwn)
  return found.map(({ isQuestion, paths }) => `${isQuestion ? 'ask' : 'stop'} ${paths}`)
}

test('another clone is stopped only for missing files that the exceptions name', async () => {
  assert.deepEqual(await check('-video/a -old.html -docs/a.pdf +new.html'), ['stop video/a,docs/a.pdf'])
  assert.deepEqual(await check('-old.html -blog/video/a -terms.pdf +video/b'), [])
})

test('new names under one pattern stop no script, and excuse no loss under another', async () => {
  assert.deepEqual(await check('-assets/1.js +assets/2.js'), ['ask assets/1.js'])
  assert.deepEqual(await check('-assets/1.js +assets/2.js -video/a'), ['stop video/a', 'ask assets/1.js'])
})

test('the clone that published the files is never stopped', async () => {
  assert.deepEqual(await check('-assets/1.js +assets/2.js', true), [])
  assert.deepEqual(await check('-video/a', true), ['ask video/a'])
})
