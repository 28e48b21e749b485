import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { HistoryEntry } from '../../../client/team/timeline.ts'
import { printHistory } from './history.ts'

const changes: HistoryEntry[] = [
  { at: 2, account: '0x02', by: 'eve', what: 'joined', invitation: '21c8e39a' },
  { at: 1, account: '0x01', by: 'ada', what: 'published shop', device: { id: '46947de4', name: 'phone' } },
]

function printed(limit: number): string {
  const lines: string[] = []
  const line = (text = '') => void lines.push(text)
  printHistory({ line, table: (_, rows) => line(rows.join('\n')) }, changes, limit)
  return lines.join('\n')
}

test('the history names devices and invitations', () => {
  assert.match(printed(30), /eve,joined with the invitation 21c8e39a/)
  assert.match(printed(30), /ada on phone \(device 46947de4\),published shop/)
})

test('the history says when it stops at the limit', () => {
  assert.match(printed(2), /stops at --limit 2/)
  assert.doesNotMatch(printed(3), /--limit/)
})
