import assert from 'node:assert/strict'
import { test } from 'node:test'
import { copiesHint } from './copies-hint.ts'

test('fewer copies are offered only if the name could change then', () => {
  const offered = (addresses: string[], chain: object, stored: number) => {
    const reports = addresses.map(address => ({ address, chain }))
    return /--copies (\d)/.exec(copiesHint(reports, stored).terminalHint ?? '')?.[1]
  }
  const chain = { sequencer: 'a' }
  assert.equal(offered(['a'], {}, 1), '1', 'an open network')
  assert.equal(offered(['a'], {}, 0), undefined, 'no copy')
  assert.equal(offered(['a', 'b'], chain, 2), '2')
  assert.equal(offered(['a'], chain, 1), undefined, 'no second edge')
  assert.equal(offered(['b', 'c'], chain, 2), undefined, 'no sequencer')
  assert.equal(offered(['a', 'b'], { ...chain, obstacle: { what: 'disk full', hint: '' } }, 1), undefined)
})
