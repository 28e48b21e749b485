import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { formatContentPath } from '../../content/ipfs/content-path.ts'
import { GatewayNames } from './gateway-names.ts'

const hashOf = (byte: string): Uint8Array => Buffer.from(`e30101701220${byte.repeat(32)}`, 'hex')
const rootOf = (byte: string): string => CID.decode(hashOf(byte).subarray(2)).toString()

function setUp() {
  const state = {
    now: 0,
    lookUps: 0,
    timers: [] as (() => void)[],
    contenthash: async (): Promise<Uint8Array | undefined> => hashOf('a1'),
  }
  const names = new GatewayNames({
    async lookUpEns(name) {
      state.lookUps++
      return { name, contenthash: await state.contenthash(), block: 1, isProved: true, source: '' }
    },
    ipfs: {
      resolve: async start => ({
        cid: (start as { cid: CID }).cid,
        ttlMs: 1e9,
        steps: [formatContentPath(start)],
      }),
    },
    ttlMs: 30_000,
    clock: {
      now: () => state.now,
      after(_, action) {
        state.timers.push(action)
        return () => {}
      },
    },
    onFault() {},
  })
  return { state, names, root: async () => (await names.find('a.eth')).site?.root }
}

const unreachable = (): Promise<never> =>
  Promise.reject(new Fault('chain/unreachable', 'no endpoint answers'))

test('a name is looked up once for its TTL, and its last root outlives a failure by a day', async () => {
  const { state, root } = setUp()
  assert.deepEqual(await Promise.all([root(), root()]), [rootOf('a1'), rootOf('a1')])
  state.now = 29_000
  await root()
  assert.equal(state.lookUps, 1)
  state.contenthash = unreachable
  state.now = 23 * 3_600_000
  assert.equal(await root(), rootOf('a1'))
  state.now = 25 * 3_600_000
  assert.equal(await root(), undefined)
})

test('a root that its owner has removed or replaced is not served again', async () => {
  for (const next of [undefined, Buffer.from('e40101', 'hex')]) {
    const { state, root } = setUp()
    await root()
    for (const contenthash of [async () => next, unreachable]) {
      state.contenthash = contenthash
      state.now += 30_000
      assert.equal(await root(), undefined)
    }
  }
})

test('a slow look-up delays a known site only briefly, and look-ups are limited', async () => {
  const { state, names, root } = setUp()
  await root()
  const slow = Promise.withResolvers<Uint8Array>()
  state.contenthash = () => slow.promise
  state.now = 30_000
  const waiting = root()
  state.timers.pop()!()
  assert.equal(await waiting, rootOf('a1'))
  const others = Array.from({ length: 256 }, (_, i) => names.find(`n${i}.eth`))
  assert.equal((await others.pop()!).fault?.code, 'net/limited')
  slow.resolve(hashOf('b2'))
  await Promise.all(others)
  assert.equal(await root(), rootOf('b2'))
})
