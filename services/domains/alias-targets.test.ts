import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import type { BaseHost } from '../host.ts'
import { TestClock } from '../testing-clock.ts'
import { AliasTargets } from './alias-targets.ts'

const host = 'lb.example.'

/** `pass` runs one round each second, as an edge does. */
async function followTarget(ttlS: number) {
  const clock = new TestClock()
  const target = { addresses: ['192.0.2.1'], isDown: false, lookUps: 0, changes: 0 }
  const aliases = await AliasTargets.open(
    {
      clock,
      log: silentLog,
      openStateFile: async () => ({ restored: [], write() {} }),
    } as unknown as BaseHost,
    {
      async addresses() {
        target.lookUps++
        return target.isDown ? undefined : { addresses: target.addresses, ttlS }
      },
    },
    () => target.changes++,
  )
  const pass = async (seconds: number): Promise<void> => {
    for (let i = 0; i < seconds; i++) {
      aliases.round(new Set([host]))
      await clock.pass(1000, 500)
    }
  }
  aliases.get(host)
  await pass(1)
  return { aliases, target, pass }
}

for (const ttlS of [6, 21, 300]) {
  test(`no answer lets an old address outlive the target's TTL of ${ttlS} s, with one look-up`, async () => {
    const { aliases, target, pass } = await followTarget(ttlS)
    target.addresses = ['192.0.2.2']
    const servedS = aliases.get(host).ttlS!
    assert.equal(servedS, Math.floor(ttlS / 2))
    // The zone gets the address in the round after that.
    await pass(ttlS - servedS - 1)
    assert.deepEqual(aliases.get(host).addresses, ['192.0.2.2'])
    assert.equal(target.lookUps, 2)
    assert.ok(aliases.hasHad(host, '192.0.2.1'))
  })
}

test('a TTL of 0 costs at most one look-up a second, and the same answer rebuilds no zone', async () => {
  const { target, pass } = await followTarget(0)
  await pass(10)
  assert.ok(target.lookUps >= 5 && target.lookUps <= 11, `${target.lookUps} look-ups`)
  assert.equal(target.changes, 1)
})

test('the last addresses stay while the servers of the target fail', async () => {
  const { aliases, target, pass } = await followTarget(5)
  target.isDown = true
  await pass(30)
  assert.deepEqual(aliases.get(host).addresses, ['192.0.2.1'])
  Object.assign(target, { isDown: false, addresses: ['192.0.2.2'] })
  await pass(11)
  assert.deepEqual(aliases.get(host).addresses, ['192.0.2.2'])
})
