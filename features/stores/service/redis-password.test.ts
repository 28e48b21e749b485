import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers'
import {
  decodePassword,
  encodePassword,
  type PasswordBinding,
  passwordText,
} from '../../../registry-contract/signed/redis-password.ts'
import { authenticate } from './io/open-redis-server.ts'

const wallet = new Wallet(`0x${'11'.repeat(32)}`)
const signer = wallet.address.toLowerCase()
const untilAt = Date.UTC(2027, 2, 1)
const here = { network: '1:0xaa', edge: 'near' }

function passwordOf(binding?: PasswordBinding): string {
  const terms = { name: 'mysite', untilAt, binding }
  return encodePassword(terms, wallet.signMessageSync(passwordText(terms)))
}

test('a password is valid for one site, network, edge and generation', () => {
  const password = passwordOf({ ...here, generation: 3 })
  assert.deepEqual(decodePassword('mysite', password, here), { signer, untilAt, generation: 3 })
  const rows: [what: string, name: string, password: string, at: typeof here][] = [
    ['another site', 'other', password, here],
    ['another network', 'mysite', password, { ...here, network: '5:0xaa' }],
    ['another edge', 'mysite', password, { ...here, edge: 'far' }],
    ['changed to all edges', 'mysite', password.replace('.e.', '.a.'), here],
    ['a later generation', 'mysite', password.replace('.3.', '.4.'), here],
    ['without its binding', 'mysite', password.replace('.3.e.', '.'), here],
    ['a later end', 'mysite', password.replace(/^[^.]+/, 'zzzzzz'), here],
  ]
  for (const [what, ...words] of rows) assert.notEqual(decodePassword(...words)?.signer, signer, what)
  const forAll = passwordOf({ ...here, edge: undefined, generation: 0 })
  assert.equal(decodePassword('mysite', forAll, { ...here, edge: 'far' })?.signer, signer)
  for (const wrong of ['', 'x', `zzzzzzzz.${'A'.repeat(87)}`, `${password}A`])
    assert.equal(decodePassword('mysite', wrong, here), undefined)
  assert.equal(decodePassword('my\nsite', password, here), undefined)
})

test('a password of the earlier release is of generation 0', () => {
  const signature = wallet.signMessageSync('INXT values\nname: mysite\nuntil: 2027-03-01T00:00:00.000Z')
  const password = `${(untilAt / 1000).toString(36)}.${Buffer.from(signature.slice(2), 'hex').toString('base64url')}`
  assert.equal(passwordOf(), password)
  assert.deepEqual(decodePassword('mysite', password, here), { signer, untilAt, generation: 0 })
})

test('a connection ends with the date, the scope of the signer, or a revocation', async () => {
  const valid = { now: untilAt - 1, hasScope: true, generation: 3 }
  let state = valid
  const host = {
    date: () => state.now,
    peers: { self: here.edge },
    networkId: here.network,
    access: {
      accountOfToken: () => undefined,
      noteExpiry: (shown: { untilAt: number }) => assert.deepEqual([shown.untilAt, state], [untilAt, valid]),
      require: async (account: string | undefined) => () => account === signer && state.hasScope,
      watchGeneration: async (_: string, generation: number) => () => generation >= state.generation,
    },
  }
  const password = passwordOf({ ...here, generation: 3 })
  for (const change of [{ now: untilAt }, { hasScope: false }, { generation: 4 }]) {
    state = valid
    const isValid = (await authenticate(host, 'mysite', password))!
    assert.equal(isValid(), true)
    state = { ...valid, ...change }
    assert.deepEqual([isValid(), await authenticate(host, 'mysite', password)], [false, undefined])
  }
})
