import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { checkDataFor, isUpTo050, release050, requireResolverOf050 } from './going-back.ts'

test('later commits with the number 0.5.0 are not that release', () => {
  const releases = ['0.4.0 (commit 12232fd)', release050, '0.5.0 (commit 5326431)', '0.6.0']
  assert.deepEqual(releases.map(isUpTo050), [true, true, false, false])
})

test('going back names the settings that would stop the resolver', () => {
  const client = { name: 'tablet', addresses: ['192.168.1.9'] }
  for (const settings of [null, { allow: ['192.168.1.0/24'], clients: [client], queryLog: 'off' }])
    requireResolverOf050(settings, 'file')
  assert.throws(() => requireResolverOf050({ allow: 'local' }, 'file'), /file: allow: local$/)
  const newer = { allow: ['local'], leases: [], clients: [{ ...client, safeSearch: true }] }
  assert.throws(() => requireResolverOf050(newer, 'file'), /leases, safeSearch of a client, allow: local$/)
})

test('going back stops at what release 0.5.0 does not support, unless the loss is accepted', async () => {
  assert.equal(await checkDataFor('0.5.0', async () => [], false), undefined)
  const findSecrets = async () => [{ effect: 'It hides these secrets', names: ['A of shop', 'B of shop'] }]
  const failToRead = () => Promise.reject(new Fault('state/broken', 'a file is damaged'))
  for (const [find, message] of [
    [findSecrets, /uses:\n- It hides these secrets: A of shop, B of shop\.$/],
    [failToRead, /unknown.*a file is damaged/],
  ] as const) {
    await assert.rejects(checkDataFor('0.5.0', find, false), {
      code: 'edge/not-upgraded',
      message,
      hint: /--accept-loss/,
    })
    assert.match(`${await checkDataFor('0.5.0', find, true)}`, message)
  }
})
