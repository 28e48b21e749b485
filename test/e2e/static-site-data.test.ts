// A static site of an open network has no stored data, so reading needs no trusted edges.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { writeWhole } from '../../base/io/file.ts'
import { outputOf } from '../harness/processes.ts'
import { startCommandProcess } from './command-process.ts'
import { shareDevnet } from './suite-devnet.ts'

describe('the data of a static site', () => {
  const shared = shareDevnet('static-data')
  const { run, stop } = startCommandProcess()
  after(stop)
  const inxt = (...words: string[]) => run([...words, '--data', shared.data])
  const json = async (line: string) => JSON.parse(outputOf(await inxt(...line.split(' '), '--json')))

  test('reads find nothing, and choose no edges', async () => {
    await writeWhole(join(shared.folder, 'site', 'index.html'), 'static')
    outputOf(await inxt('publish', join(shared.folder, 'site'), 'brochure', '--yes'))
    const before = await json('trust brochure')
    assert.deepEqual((await json('kv list brochure')).keys, [])
    assert.deepEqual((await json('db list brochure')).databases, [])
    for (const line of ['kv get key brochure', 'kv home brochure'])
      assert.match((await inxt(...line.split(' '))).stderr, /has no stored data/)
    assert.match((await inxt('kv', 'list', 'mistyped-brochure')).stderr, /is not registered/)
    assert.deepEqual(await json('trust brochure'), before)
  })
})
