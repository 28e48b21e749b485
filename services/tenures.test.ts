import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Team } from '../registry-contract/names/team.ts'
import { Tenures } from './tenures.ts'

const [ada, ben, carol] = ['0xada', '0xben', '0xcarol']

/** Ada owns the name at first. */
function start() {
  const team = new Team()
  let block = 0
  const move = (kind: 'acquired' | 'inherited', account: string): void =>
    team.apply({ block: ++block, kind, site: 'shop', account })
  const tenures = new Tenures({
    lastOwnerOf: label => team.successionOf(label)?.owners.at(-1),
    successionOf: label => team.successionOf(label),
    date: () => 1,
    restored: [],
    async save() {},
  })
  move('acquired', ada)
  const offer = (from: string, to: string) => tenures.offer('shop', { from, to, at: 0 })
  return { tenures, move, offer, key: () => tenures.keyOf('shop'), first: tenures.keyOf('shop') }
}

test('heirs keep the data, and a buyer gets none, even if it is the first owner', () => {
  const { tenures, move, key, first } = start()
  move('inherited', ben)
  move('inherited', carol)
  assert.deepEqual([key(), tenures.mayUseDataOf('shop', ben)], [first, true])
  move('acquired', ada)
  assert.notEqual(key(), first)
  assert.equal(tenures.mayUseDataOf('shop', ben), false)
})

test('an offer to the heir changes nothing, and the heir can hand the data over', async () => {
  const { move, offer, key, first } = start()
  await offer(ada, ben)
  move('inherited', ben)
  assert.equal(key(), first)
  await offer(ben, ada)
  assert.equal(key(), first)
  move('acquired', ada)
  assert.equal(key(), first)
  move('acquired', ben)
  assert.notEqual(key(), first)
})

test('an edge that missed a hand-over gives the data to the heir of the buyer', async () => {
  const { move, offer, key, first } = start()
  await offer(ada, ben)
  move('acquired', ben)
  move('inherited', carol)
  assert.equal(key(), first)
})
