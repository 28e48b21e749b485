import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Team } from '../../registry-contract/names/team.ts'
import { TestNetwork } from '../testing-host.ts'
import { Activity } from './activity.ts'

const accountOf = (number: number): string => `0x${`${number}`.padStart(40, '0')}`

test('entries reach an edge that joins later, are bounded, and outlast a flood of other kinds', async () => {
  const network = Object.assign(new TestNetwork(), { trustsEdges: true })
  let now = 0
  const start = (number: number) =>
    Activity.open({
      statements: network.start(number).statements,
      network: { may: (reader, _, label) => reader === `viewer of ${label}`, team: () => new Team() },
      access: { network: 'test', async caughtUp() {} },
      log: { warn: () => assert.fail('an entry was not stored') },
      now: () => ++now,
    })
  const [first, by] = [await start(1), accountOf(1)]
  for (let i = 0; i < 3; i++) await first.record('shop', { by, kind: 'command', what: 'opened a shell' })
  for (let i = 0; i < 100; i++) await first.record('shop', { by, kind: 'read', what: `queried ${i}` })
  const entries = first.list('viewer of shop')
  assert.deepEqual(
    [entries.length, entries[0]!.what, entries[30]!.what],
    [31, 'queried 99', 'opened a shell'],
  )
  assert.deepEqual([first.list('viewer of blog'), first.list('viewer of shop', 'blog')], [[], []])
  const second = await start(2)
  await network.pass(20_000)
  assert.deepEqual(second.list('viewer of shop', 'shop'), entries)
  for (let i = 0; i < 310; i++)
    await first.record('blog', { by: accountOf(i), kind: 'read', what: 'queried' })
  assert.equal(first.list('viewer of blog').length, 300)
})
