import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { checkDataFor } from './going-back.ts'

test('going back stops at what release 0.6.0 does not support, unless the loss is accepted', async () => {
  assert.equal(await checkDataFor('0.6.0', async () => [], false), undefined)
  const findSecrets = async () => [{ effect: 'It hides these secrets', names: ['A of shop', 'B of shop'] }]
  const failToRead = () => Promise.reject(new Fault('state/broken', 'a file is damaged'))
  for (const [find, message] of [
    [findSecrets, /uses:\n- It hides these secrets: A of shop, B of shop\.$/],
    [failToRead, /unknown.*a file is damaged/],
  ] as const) {
    await assert.rejects(checkDataFor('0.6.0', find, false), {
      code: 'edge/not-upgraded',
      message,
      hint: /--accept-loss/,
    })
    assert.match(`${await checkDataFor('0.6.0', find, true)}`, message)
  }
})
