import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RpcAnswer } from '../io/rpc-endpoint.ts'
import { sendForReceipt } from './send-transaction.ts'

const refusal = (code: number): RpcAnswer => ({ refusal: { code, message: 'refused', data: '0x' } })

/** Sends a transaction to an endpoint that gives these answers in turn. */
async function sendWith(...answers: RpcAnswer[]) {
  const sent: unknown[] = []
  const request = async (method: string, params: readonly unknown[]): Promise<RpcAnswer> => {
    assert.equal(method, 'eth_sendRawTransaction')
    sent.push(params)
    return answers.shift()!
  }
  return { answer: await sendForReceipt({ request }, '0x02'), sent }
}

test('a receipt, a hash and a refused transaction each take one request', async () => {
  for (const answer of [{ result: { status: '0x1' } }, { result: '0xab' }, refusal(3), refusal(-32000)])
    assert.deepEqual(await sendWith(answer), { answer, sent: [['0x02', 'receipt']] })
})

test('an edge that refuses the second parameter gets the transaction once more without it', async () => {
  const sent = [['0x02', 'receipt'], ['0x02']]
  for (const answer of [{ result: '0xab' }, refusal(-32602)])
    assert.deepEqual(await sendWith(refusal(-32602), answer), { answer, sent })
})
