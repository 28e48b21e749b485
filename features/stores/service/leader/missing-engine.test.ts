import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { realClock } from '../../../../base/io/clock.ts'
import { missingEngine } from '../../../../services/key-value/missing-engine.ts'
import { embeddedFormat } from '../../../../services/key-value/store-log.ts'
import type { StoreContext } from './store-context.ts'
import { Survey } from './survey.ts'

const redis7 = 10

test('the advice names a package that can load the snapshot', () => {
  const text = (format: number, own: number) =>
    Object.values(missingEngine(format, own, 'a') ?? {}).join('. ')
  assert.match(
    text(redis7, embeddedFormat),
    /a has no working engine.* package redis-tools or valkey-tools\./,
  )
  assert.match(text(11, redis7), /Redis 7\.2, and the engine of a cannot load it.*newer version.*restart/)
  assert.match(text(12, 80), /needs Redis with RDB version 12.* package redis-tools,/)
  assert.match(text(80, 12), /needs Valkey with RDB version 80.* package valkey-tools,/)
  assert.deepEqual([text(embeddedFormat, embeddedFormat), text(redis7, 12), text(11, 80)], ['', '', ''])
})

interface Member {
  /** Undefined while its self-test runs. */
  readonly engine: number | undefined
  readonly index?: number
  readonly isRelease060?: boolean
}

/** Returns the cause that a survey of a store of Redis 7 finds. Members that are not given are down. */
async function causeWith(members: Partial<Record<'a' | 'b' | 'c', Member>>): Promise<string | undefined> {
  const pointer = { id: { generation: 1, foundedAt: 0, nonce: 0 }, index: 1, members: ['a', 'b', 'c'] }
  const ask = async (peer: keyof typeof members) => {
    if (members[peer] === undefined) return undefined
    const { engine, index = 5, isRelease060 } = members[peer]
    const copy = { pointer, position: { epoch: 1, index }, isComplete: true, isVoter: true }
    return { engine, copy: isRelease060 ? copy : { ...copy, format: redis7 } }
  }
  const context = { clock: realClock, ask, logs: { of: () => ({ pointer }) }, nameOf: String }
  return (await Survey.take(context as unknown as StoreContext, 'shop', [])).missingEngine?.cause
}

describe('a store of three edges without a leader', () => {
  const lacking = { engine: embeddedFormat }
  const able = { engine: redis7 }

  test('lacks its engine if no member that answers has one', async () => {
    assert.match((await causeWith({ a: lacking, b: lacking, c: lacking }))!, /a has no working engine/)
    assert.match((await causeWith({ b: lacking, c: lacking }))!, /b has no working engine/)
    const old = { ...lacking, isRelease060: true }
    assert.match((await causeWith({ a: old, b: old, c: lacking }))!, /a has no working engine/)
  })

  test('lacks it if the only member with an engine is too far behind to be elected', async () => {
    assert.match((await causeWith({ a: { ...able, index: 4 }, b: lacking }))!, /b has no working engine/)
  })

  test('does not lack it while a member that may have one can be elected', async () => {
    assert.equal(await causeWith({ a: lacking, b: lacking, c: able }), undefined)
    assert.equal(await causeWith({ a: { ...lacking, index: 6 }, b: lacking, c: able }), undefined)
    assert.equal(await causeWith({ a: lacking, b: { engine: undefined } }), undefined)
  })

  test('lacks its majority first', async () => {
    assert.equal(await causeWith({ a: lacking }), undefined)
  })
})
