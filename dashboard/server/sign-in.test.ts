import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import type { Membership } from './membership.ts'
import { SignIn } from './sign-in.ts'

const host = '127.0.0.1:5390'
const now = Date.UTC(2026, 0, 1)
const wallet = new Wallet(`0x${'17'.repeat(32)}`)
const request = { address: wallet.address, host, chainId: 31_337, suffix: 'inxt', now }
const withoutCode = async (): Promise<string> => '0x'
const openNetwork = async (): Promise<undefined> => undefined

test('a signed text gives a token that names its account until it expires', async () => {
  const signIn = new SignIn(openNetwork)
  const { nonce, text } = signIn.prompt(request)
  const [first, address] = text.split('\n')
  assert.deepEqual(
    [first, address],
    [`${host} wants you to sign in with your Ethereum account:`, wallet.address],
  )
  for (const line of ['Chain ID: 31337', `Nonce: ${nonce}`, 'Expiration Time: 2026-01-01T00:10:00.000Z'])
    assert.ok(text.includes(`\n${line}`), line)
  const answer = { nonce, signature: await wallet.signMessage(text), host, now }
  const { token, expiresAt } = await signIn.confirm(answer, withoutCode)
  assert.equal(signIn.visitorOf(`Bearer ${token}`, now).address, wallet.address.toLowerCase())
  assert.throws(() => signIn.visitorOf(`Bearer ${token}`, expiresAt + 1), { code: 'wallet/refused' })
  await assert.rejects(
    signIn.confirm(answer, withoutCode),
    { code: 'wallet/refused' },
    'an answer counts once',
  )
  signIn.signOut(`Bearer ${token}`)
  assert.throws(() => signIn.visitorOf(`Bearer ${token}`, now), { code: 'wallet/refused' })
})

test('answers for another page, too late, of another account or without a signature are refused', async () => {
  const signIn = new SignIn(openNetwork)
  const stranger = new Wallet(`0x${'18'.repeat(32)}`)
  const answers = [
    [{ host: '127.0.0.1:8080' }, wallet],
    [{ now: now + 11 * 60_000 }, wallet],
    [{}, stranger],
    [{ signature: '0x12' }, wallet],
  ] as const
  for (const [change, signer] of answers) {
    const { nonce, text } = signIn.prompt(request)
    const signature = await signer.signMessage(text)
    await assert.rejects(signIn.confirm({ nonce, signature, host, now, ...change }, withoutCode), {
      code: 'wallet/refused',
    })
  }
  assert.throws(() => signIn.prompt({ ...request, address: 'me' }), { code: 'input/invalid' })
  assert.throws(() => signIn.visitorOf(undefined, now), { code: 'wallet/refused' })
})

test('an evicted session aborts its actions, and an active one stays', () => {
  const signIn = new SignIn(openNetwork)
  const admit = (): string => `Bearer ${signIn.admit({ address: wallet.address }, now).token}`
  const [active, idle] = [admit(), admit()]
  const { signedOut } = signIn.visitorOf(idle, now)
  for (let i = 0; i < 100; i++) {
    signIn.visitorOf(active, now)
    admit()
  }
  assert.ok(signedOut.signal.aborted)
  assert.throws(() => signIn.visitorOf(idle, now), { code: 'wallet/refused' })
})

async function tokenOf(signIn: SignIn): Promise<string> {
  const { nonce, text } = signIn.prompt(request)
  const signature = await wallet.signMessage(text)
  return `Bearer ${(await signIn.confirm({ nonce, signature, host, now }, withoutCode)).token}`
}

test('a private network admits only members, and a removal ends the sign-in and its actions', async () => {
  const address = wallet.address.toLowerCase()
  let members: string[] = []
  const signIn = new SignIn(async () => ({ members }))
  await assert.rejects(tokenOf(signIn), { code: 'access/denied' })
  members = [address]
  const token = await tokenOf(signIn)
  const { signedOut } = await signIn.memberOf(token, now)
  members = []
  await assert.rejects(signIn.memberOf(token, now), { code: 'wallet/refused', message: /no longer a member/ })
  assert.ok(signedOut.signal.aborted)
  members = [address]
  await assert.rejects(signIn.memberOf(token, now), { message: /not signed in/ })
})

test('the requests of an upload share a recent list, and nobody passes without one', async () => {
  let reads = 0
  const signIn = new SignIn(async () => {
    if (++reads > 1) throw new Error('the chain does not answer')
    return { members: [wallet.address.toLowerCase()] }
  })
  const token = await tokenOf(signIn)
  await signIn.memberOf(token, now + 999, 1000)
  await assert.rejects(signIn.memberOf(token, now + 1000, 1000), /does not answer/)
  const local = signIn.admit({ address: wallet.address, isLocal: true }, now)
  assert.ok((await signIn.memberOf(`Bearer ${local.token}`, now)).isLocal)
})

test('a removal ends a running request within 5 s, also for the key of this machine', async t => {
  t.mock.timers.enable({ apis: ['setInterval', 'Date'], now })
  const address = wallet.address.toLowerCase()
  for (const isLocal of [false, true]) {
    let membership: Membership = { members: [address] }
    const signIn = new SignIn(async () => membership)
    const token = `Bearer ${signIn.admit({ address, isLocal }, Date.now()).token}`
    using watch = signIn.watch(token)
    await signIn.rightsOf(token, Date.now())
    membership = { members: [], removed: [address] }
    const ended = once(watch.signal, 'abort')
    t.mock.timers.tick(2000)
    await ended
    assert.equal(watch.signal.reason.code, 'wallet/refused')
    assert.throws(() => signIn.visitorOf(token, Date.now()), { code: 'wallet/refused' })
    await assert.rejects(signIn.requireNotRemoved(address, Date.now()), { code: 'access/denied' })
  }
})

test('the prompts and sign-ins of another account displace nobody', async () => {
  const signIn = new SignIn(openNetwork)
  const token = await tokenOf(signIn)
  const { nonce, text } = signIn.prompt(request)
  const address = `0x${'19'.repeat(20)}`
  for (let i = 0; i < 200; i++) signIn.prompt({ ...request, address })
  for (let i = 0; i < 1001; i++) signIn.admit({ address }, now)
  assert.equal(signIn.visitorOf(token, now).signedOut.signal.aborted, false)
  await signIn.confirm({ nonce, signature: await wallet.signMessage(text), host, now }, withoutCode)
})
