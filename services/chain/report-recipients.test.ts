import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ReportRecipients } from './report-recipients.ts'

const edges = (...peers: string[]) => peers.map(peer => ({ peer }))

test('reports go to eight edges on each side of a ring', () => {
  const all = edges(...Array.from({ length: 30 }, (_, i) => `${i}`))
  const recipients = new ReportRecipients('1').next(all, all).map(Number)
  assert.deepEqual(recipients, [0, 2, 3, 4, 5, 6, 7, 8, 9, 23, 24, 25, 26, 27, 28, 29])
  assert.deepEqual(new ReportRecipients('stranger').next(all, all), [])
})

test('an edge that has left the registry gets one more report, and a dead one none', () => {
  const recipients = new ReportRecipients('self')
  const all = edges('self', 'leaving', 'dying', 'staying')
  assert.deepEqual(recipients.next(all, all), ['leaving', 'dying', 'staying'])
  const next = () => recipients.next(edges('self', 'staying'), edges('self', 'dying', 'staying'))
  assert.deepEqual(next(), ['staying', 'leaving'])
  assert.deepEqual(next(), ['staying'])
})

test('an edge that reads of its own departure first tells its former neighbours once', () => {
  const recipients = new ReportRecipients('self')
  const [all, rest] = [edges('self', 'a', 'b'), edges('a', 'b')]
  recipients.next(all, all)
  assert.deepEqual(recipients.next(rest, rest), ['a', 'b'])
  assert.deepEqual(recipients.next(rest, rest), [])
})
