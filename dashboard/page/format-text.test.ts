import assert from 'node:assert/strict'
import { test } from 'node:test'
import { countText, dayText, timeText } from './format-text.ts'

test('days and times look the same in every language', () => {
  const at = new Date(2027, 0, 2, 3, 4).getTime()
  assert.deepEqual([dayText(at), timeText(at)], ['2027-01-02', '2027-01-02 03:04'])
  assert.equal(countText(12_345, 'file'), '12,345 files')
})
