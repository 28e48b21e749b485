// Asks the faucet of a test network for INXT and ETH.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { createSteps } from '../operations/progress.ts'
import { type AddressRequest, addressOf } from './read-balance.ts'

/** The faucet answers when its transactions are in a block. */
const timeoutMs = 300_000

/** Gets INXT and ETH from the faucet of a test network. Faults: input/invalid, net/*. */
export async function fundWallet(
  request: AddressRequest,
): Promise<{ address: string; transactions: string[] }> {
  const { network } = request
  const { faucet } = network
  if (faucet === undefined) {
    throw new Fault('input/invalid', `the network ${network.suffix} has no faucet`, {
      meaning: 'Only test networks give away funds.',
      hint: network.addresses?.builtIn
        ? 'Nothing to do: a private network costs nothing.'
        : 'Send ETH to your wallet. If `inxt shop` shows a shop, buy INXT there. Otherwise, ask the operator for INXT.',
    })
  }
  const address = await addressOf(request)
  const transactions = await createSteps(request.onProgress).step(`${address} gets INXT and ETH`, () =>
    askFaucet(faucet, address),
  )
  return { address, transactions }
}

const faucetAnswer = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ transactions: v.optional(v.array(v.string())), what: v.optional(v.string()) }),
)

async function askFaucet(url: string, address: string): Promise<string[]> {
  const client = createHttpClient({ connectionsMax: 1 })
  try {
    const headers = { 'content-type': 'application/json' }
    const body = JSON.stringify({ address })
    const question = { method: 'POST', headers, body, bytesMax: 10_000, totalMs: timeoutMs } as const
    const response = await client.request(url, question).catch(cause => {
      throw new Fault('net/unreachable', `the faucet ${url}: ${(cause as Error).message}`, { cause })
    })
    const answer = v.safeParse(faucetAnswer, `${response.body}`)
    if (!answer.success)
      throw new Fault('net/unreachable', `${url} did not answer as a faucet (status ${response.status})`)
    const { transactions, what = `status ${response.status}` } = answer.output
    if (response.status === 200 && transactions !== undefined) return transactions
    throw new Fault('net/limited', `the faucet answers: ${printableText(what)}`)
  } finally {
    client.close()
  }
}
