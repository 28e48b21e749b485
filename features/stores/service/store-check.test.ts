import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { DamageFault } from '../../../base/io/damaged-files.ts'
import { callRoute } from '../../../edge/testing-routes.ts'
import type { Host } from '../../../services/host.ts'
import { storeCheckApi } from '../../../services/key-value/api/store-check.ts'
import { describeSpace } from '../../../services/key-value/value-spaces.ts'
import type { InternalKeys } from './internal-stores.ts'
import type { StoreContext } from './leader/store-context.ts'
import { Survey } from './leader/survey.ts'
import { type CheckedStores, storeCheckRoute } from './store-check.ts'

function open(
  existing: Readonly<Record<string, boolean | undefined>>,
  own: Partial<CheckedStores> = {},
  lacksSecret = async () => false,
) {
  const sought: string[] = []
  const read: string[] = []
  const tenures = {
    ownerOf: (label: string) => (label === 'shop' ? '0xada' : undefined),
    keyOf: (label: string) => `${label}_ada`,
  }
  const routes = storeCheckRoute(
    { tenures } as unknown as Host,
    {
      isAdmitted: () => true,
      async exists(space) {
        sought.push(space)
        return existing[space]
      },
      keysOf(space) {
        read.push(space)
        const get = () => Promise.reject(new Fault('net/unreachable', '/var/lib/inxt/redis does not start'))
        return { get } as unknown as InternalKeys
      },
      blockingDisks: async () => undefined,
      ...own,
    },
    lacksSecret,
  )
  const check = async (name: string) =>
    v.parse(storeCheckApi.check.response, await callRoute(routes, storeCheckApi.check, { params: { name } }))
  return { check, sought, read }
}

test('only a store that exists is read, and its failure names no path', async () => {
  const { check, read } = open({ shop_ada: true, 'shop_ada databases': false })
  assert.partialDeepStrictEqual(await check('shop'), {
    failures: [{ what: 'the key-value store of shop cannot be used: [path] does not start' }],
    isComplete: false,
  })
  assert.deepEqual(read, ['shop_ada'])
})

test('no store is looked for under a name that is not registered', async () => {
  const { check, sought } = open({})
  for (const name of ['nobody', 'shop_ada invented'])
    await assert.rejects(check(name), { code: 'net/unreachable' })
  assert.deepEqual(sought, [])
})

test('a store that can be read fails if disks refuse its writes', async () => {
  const keysOf = () => ({ get: async () => undefined }) as unknown as InternalKeys
  const failuresWith = async (edges?: string) =>
    (await open({ shop_ada: true }, { keysOf, blockingDisks: async () => edges }).check('shop')).failures
  assert.deepEqual(await failuresWith(), [])
  assert.match((await failuresWith('192.0.2.1'))[0]!.what, /of shop cannot be changed: .* at 192\.0\.2\.1$/)
})

test('disks block a store only if its other members are no majority', async () => {
  const blocking = async (replies: Record<string, object | undefined>, hasFullDisk = true) => {
    const context = {
      clock: { after: () => () => {} },
      logs: { of: () => ({ pointer: { index: 1, members: Object.keys(replies) } }) },
      ask: async (peer: string) => replies[peer],
      nameOf: (peer: string) => peer,
      hasFullDisk: () => hasFullDisk,
    }
    return (await Survey.take(context as unknown as StoreContext, 'shop_ada', [], () => false)).blockingDisks
  }
  const broken = { diskError: 'ENOSPC' }
  assert.equal(await blocking({ a: broken, b: {}, c: {} }), undefined)
  assert.equal(await blocking({ a: broken, b: { isFull: true }, c: {} }), 'a and b')
  assert.equal(await blocking({ a: broken, b: undefined, c: {} }), 'a')
  assert.equal(await blocking({ a: {} }), undefined, 'only the reserve is used')
  assert.equal(await blocking({ a: { isFull: true } }, false), undefined, 'the disk was freed')
})

test('a damaged file gives all stores the same text', async () => {
  const keysOf = (space: string) => {
    const what = `${describeSpace(space)} cannot be used: a file on 192.0.2.1 is damaged`
    const fail = () => Promise.reject(new DamageFault(what))
    return { get: fail, entries: fail } as unknown as InternalKeys
  }
  const { failures } = await open({}, { exists: async () => true, keysOf }).check('shop')
  assert.deepEqual(
    [...new Set(failures.map(({ what }) => what))],
    ['stored data cannot be used: a file on 192.0.2.1 is damaged'],
  )
})

test('a missing secret is reported, and an edge that cannot tell leaves the check to another', async () => {
  const check = (lacksSecret: () => Promise<boolean>) =>
    open({}, { exists: async () => false }, lacksSecret).check('shop')
  assert.deepEqual(await check(async () => true), { failures: [], isComplete: true, lacksSecret: true })
  await assert.rejects(
    check(() => Promise.reject(new Fault('secret/refused', 'not admitted'))),
    { code: 'net/unreachable' },
  )
})
