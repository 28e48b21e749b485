import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Roster, type RosterEvent } from '../../registry-contract/names/roster.ts'
import { advance, firstKey, rollTo, timingOfUnknownZone as timing } from '../../resolver/dnssec/rollover.ts'
import { admittedBy } from './exposure.ts'
import { findRemovedServer } from './replace-keys.ts'
import { isExposed, nextStepAtS } from './replace-zone-key.ts'

const joins = (account: string, by: string, isEdge = false, key = `for ${account}`): RosterEvent[] => [
  { kind: 'opened', block: 1, key, by },
  { kind: 'joined', block: 1, account, name: account, isEdge, invitation: key },
]
const roster = new Roster([
  ...joins('stolen', 'first', true),
  ...joins('twin', 'first', true, 'for stolen'),
  ...joins('unrelated', 'first'),
  ...joins('promoted', 'first'),
  ...joins('guest', 'stolen'),
  ...joins('second-guest', 'guest'),
  {
    kind: 'changed',
    block: 2,
    by: 'stolen',
    change: { kind: 'role', account: 'promoted', role: 'administrator', sites: 'all' },
  },
  { kind: 'removed', block: 3, account: 'stolen' },
  { kind: 'removed', block: 4, account: 'guest' },
])

test('members who got their rights through a server are listed, also by way of one who has left', () => {
  assert.deepEqual(admittedBy(roster, 'stolen'), [
    'twin (edge)',
    'promoted (administrator)',
    'second-guest (publisher)',
  ])
})

test('keys are replaced only for a server that was removed', () => {
  assert.equal(findRemovedServer(roster, undefined).block, 3)
  for (const name of ['twin', 'guest'])
    assert.throws(() => findRemovedServer(roster, name), { code: 'input/invalid' })
})

test('a rollover has a next step until the exposed key has left the zone', () => {
  let keys = rollTo(
    [firstKey(1, 'ksk', 0), firstKey(2, 'zsk', 0)],
    { tag: 3, role: 'zsk', method: 'pre-publish' },
    3600,
  )
  const steps: [hour: number, isExposed: boolean][] = []
  while (keys[1]!.state !== 'removed') {
    const atS = nextStepAtS({ keys, timing })
    keys = advance(keys, timing, atS)
    steps.push([atS / 3600, isExposed({ keys }, 1000)])
  }
  assert.deepEqual(steps, [
    [1, true],
    [3, false],
    [28, false],
  ])
  assert.equal(nextStepAtS({ keys, timing }), Number.POSITIVE_INFINITY)
})
