import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { test } from 'node:test'
import { createSession } from './acme-session.ts'

test('a refused account is told apart from a refused order, and is tried again only after a while', async () => {
  const [newAccount, newOrder] = ['https://ca.example/account', 'https://ca.example/order']
  const errors = new Map([[newAccount, 'externalAccountRequired']])
  let [now, registrations] = [0, 0]
  const session = createSession({
    directoryUrl: 'https://ca.example/',
    accountKey: generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey,
    contact: [],
    now: () => now,
    async send({ url }) {
      if (url === newAccount) registrations++
      const headers = { 'replay-nonce': 'nonce', location: `${newAccount}/1` }
      const directory = { newAccount, newOrder, meta: { externalAccountRequired: true } }
      const problem = errors.has(url) && { type: `urn:ietf:params:acme:error:${errors.get(url)}` }
      return { status: problem ? 403 : 200, headers, body: JSON.stringify(problem || directory) }
    },
  })
  assert.equal(await session.requiresExternalAccount(), true)
  await assert.rejects(session.register(), /externalAccountRequired/)
  errors.clear()
  await assert.rejects(session.post(newOrder, {}), /externalAccountRequired/)
  assert.match(session.accountRefusal()!, /externalAccountRequired/)
  assert.equal(registrations, 1)

  now += 3_600_000
  errors.set(newOrder, 'rejectedIdentifier')
  await assert.rejects(session.post(newOrder, {}), /rejectedIdentifier/)
  errors.set(newOrder, 'unauthorized')
  await assert.rejects(session.post(newOrder, {}), /unauthorized/)
  assert.equal(
    session.accountRefusal(),
    undefined,
    'one refused host must not stop the orders for the others',
  )
  errors.set(`${newAccount}/1`, 'unauthorized')
  await assert.rejects(session.post(newOrder, {}))
  assert.match(session.accountRefusal()!, /unauthorized/)
})
