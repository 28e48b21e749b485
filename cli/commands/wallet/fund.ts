// `inxt wallet fund`: asks the faucet of a test network for INXT and ETH.

import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { createHttpClient } from '../../../base/io/http-client.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { requireAddress } from '../../../client/wallet/parse-address.ts'
import { readWalletAddress } from '../../../registry-contract/io/wallet/wallet-file.ts'
import { type AccountOptions, findNetwork, openChainFor, walletFileOf } from '../../open-chain.ts'
import { createTerminal, printJson, quiet } from '../../terminal.ts'

/** The faucet answers when its transactions are in a block. */
const timeoutMs = 300_000

export async function walletFund(
  account: string | undefined,
  options: AccountOptions & { json: boolean },
): Promise<void> {
  const network = await findNetwork(options)
  const { faucet } = network
  if (faucet === undefined) {
    throw new Fault('input/invalid', `the network ${network.suffix} has no faucet`, {
      hint: network.addresses?.builtIn
        ? 'Nothing to do: a private network costs nothing.'
        : 'Ask its operator how to obtain INXT. ETH for the fees comes from the chain.',
    })
  }
  const file = walletFileOf(options, network)
  const address = account ? requireAddress(account, 'an address') : await addressOf(file, options)
  const terminal = options.json ? quiet : createTerminal()
  const transactions = await terminal.step(`${address} gets INXT and ETH`, () => request(faucet, address))
  if (options.json) printJson({ address, transactions })
}

async function addressOf(file: string, options: AccountOptions): Promise<string> {
  const known = await readWalletAddress(file)
  if (known !== undefined) return known
  await using chain = await openChainFor(options)
  return (await chain.openWallet()).address
}

const faucetAnswer = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ transactions: v.optional(v.array(v.string())), what: v.optional(v.string()) }),
)

async function request(url: string, address: string): Promise<string[]> {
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
