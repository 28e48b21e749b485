import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { IngressRequest } from '../../../edge/semantics/message.ts'
import { createFaucet } from './faucet.ts'

const account = `0x${'ab'.repeat(20)}`

test('a faucet sends three times a day to each client, and to addresses only', async () => {
  const sent: string[] = []
  const faucet = createFaucet({ inxt: 10n ** 18n, eth: 10n ** 16n }, async recipient => {
    sent.push(recipient)
    return ['0x01']
  })
  const ask = async (
    text: string,
    client = '192.0.2.1',
    receivedAt = 0,
    method = 'POST',
  ): Promise<number> => {
    async function* body() {
      yield Buffer.from(text)
    }
    const response = await faucet({ method, body: body(), client, receivedAt } as unknown as IngressRequest)
    return response.status
  }
  assert.equal(await ask('', '192.0.2.1', 0, 'GET'), 200)
  for (const text of ['', '{', '{"address":"0x12"}', 'address=0x12']) assert.equal(await ask(text), 400, text)
  assert.equal(await ask(JSON.stringify({ address: account })), 200)
  for (let i = 0; i < 2; i++) assert.equal(await ask(`address=${account}`), 200)
  assert.equal(await ask(`address=${account}`), 429)
  assert.equal(await ask(`address=${account}`, '192.0.2.2'), 200)
  assert.equal(await ask(`address=${account}`, '192.0.2.1', 86_400_001), 200)
  assert.deepEqual(new Set(sent), new Set([account]))
  assert.equal(sent.length, 5)
})
