import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseName } from '../../resolver/wire/name.ts'
import { LookUpShares } from './lookup-shares.ts'

/** Begins as many look-ups as the client may, and returns the functions that end them. */
function flood(shares: LookUpShares, client: string, domains = 20) {
  const names = Array.from({ length: 1100 }, (_, i) =>
    parseName(`x${i}.domain${i % domains}.example${i % domains}`),
  )
  return names.flatMap(name => (shares.isUsedUp(client, name) ? [] : shares.begin(client, name)))
}

test('each flooding client leaves room for the next, also in the same domain', () => {
  const shares = new LookUpShares(() => 0)
  assert.deepEqual(
    ['a', 'b', 'c'].map(client => flood(shares, client).length),
    [1000, 500, 250],
  )
  assert.equal(flood(shares, 'd', 1).length, 125)
})

test('a share shrinks only while look-ups fail', () => {
  let now = 0
  const shares = new LookUpShares(() => now)
  const round = (hasFailed: boolean): number => {
    const open = flood(shares, 'gadget')
    now += 5000
    for (const end of open) end(hasFailed)
    return open.length
  }
  assert.deepEqual([false, true, true, false, false, false].map(round), [1000, 1000, 60, 60, 60, 1000])
})

test('a dead domain leaves a router room for its other devices', () => {
  const shares = new LookUpShares(() => 0)
  for (let round = 0; round < 70; round++) for (const end of flood(shares, 'router', 1)) end(true)
  assert.deepEqual([flood(shares, 'router', 1).length, flood(shares, 'router').length], [10, 50])
})
