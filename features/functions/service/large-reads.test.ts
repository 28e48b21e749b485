import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { smallValueBytesMax } from '../../stores/service/large-values.ts'
import { createSiteKeys } from '../../stores/service/site-keys.ts'
import { watchLargeReads } from './large-reads.ts'

test('a process is retired only if memory is short after it has read a large value', async () => {
  const keysOf = createSiteKeys(async (_space, request) => {
    const key = request.kind === 'get' ? request.key : ''
    if (key === 'refused') throw new Fault('function/limited', 'the memory is in use')
    if (key === 'lost') throw new Fault('net/unreachable', 'the store does not answer')
    const value = new Uint8Array(key === 'large' ? smallValueBytesMax + 1 : 1)
    return { found: { value, metadata: undefined } }
  }, Date.now)
  let retirements = 0
  const watched = watchLargeReads(() => retirements++)
  const [first, second] = [watched(keysOf('first')), watched(keysOf('second'))]
  await first.get('small')
  await assert.rejects(first.get('refused'))
  await first.get('large')
  await assert.rejects(first.get('lost'))
  assert.equal(retirements, 0)
  await assert.rejects(second.get('refused'), { code: 'function/limited' })
  assert.equal(retirements, 1)
})
