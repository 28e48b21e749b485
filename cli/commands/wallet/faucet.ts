// `inxt faucet`: sends INXT and ETH of a test network from a wallet to everybody who requests them.
//
//   GET /      a form
//   POST /     {"address": "0x…"}, as JSON or from the form
//
// An account gets something only while it has less than half of what is given, and a client three times a day, so a
// faucet needs no list of accounts. `inxt wallet fund` is the client.

import { Interface } from 'ethers/abi'
import { boundedCache } from '../../../base/cache-bound.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { openLog } from '../../../base/io/log.ts'
import { shutdownSignal } from '../../../base/io/shutdown-signal.ts'
import { createMeter } from '../../../base/meter.ts'
import { amountText, parseAmount } from '../../../base/text/token-amount.ts'
import { dayMs } from '../../../base/time-units.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { requireAddress } from '../../../client/wallet/parse-address.ts'
import { serveHttp } from '../../../edge/io/server.ts'
import { faultJson, json } from '../../../edge/json-response.ts'
import { collect } from '../../../edge/semantics/body.ts'
import { bytesResponse, type Handler, withLength } from '../../../edge/semantics/message.ts'
import { tokenCalls } from '../../../registry-contract/deployment/contract-functions.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { createTerminal } from '../../terminal.ts'

const calls = new Interface(tokenCalls)
const requestsPerDay = 3
const clientsMax = 100_000

interface FaucetOptions extends AccountOptions {
  listen: string
  inxt: string
  eth: string
}

interface Gift {
  readonly inxt: bigint
  readonly eth: bigint
}

export async function faucet(options: FaucetOptions): Promise<void> {
  const [, address, port] = /^(.+):(\d{1,5})$/.exec(options.listen) ?? []
  if (address === undefined)
    throw new Fault('input/invalid', `--listen ${options.listen}: must be an address and a port`)
  const gift = { inxt: requireAmount(options.inxt, '--inxt'), eth: requireAmount(options.eth, '--eth') }
  await using chain = await openChainFor(options)
  if (chain.addresses.chainId === 1)
    throw new Fault(
      'input/invalid',
      'This is Ethereum mainnet: its coins have real value, so there is no faucet.',
    )
  const wallet = await chain.openWallet()
  const log = openLog({ name: 'faucet', level: 'warn' }).log
  const ingress = createFaucet(gift, recipient => give(chain, wallet, recipient, gift))
  const server = await serveHttp({ address, port: Number(port), ingress, log, meter: createMeter() })
  const terminal = createTerminal()
  terminal.line(`\n  ${wallet.address} gives ${giftText(gift)} at http://${address}:${server.port}/\n`)
  await shutdownSignal()
  await server.close(0)
}

function requireAmount(text: string, option: string): bigint {
  const wei = text === '0' ? 0n : parseAmount(text)
  if (wei !== undefined) return wei
  throw new Fault('input/invalid', `${option} ${text}: must be a number such as 0.5`)
}

function giftText({ inxt, eth }: Gift): string {
  return `${amountText(inxt)} INXT and ${amountText(eth)} ETH`
}

/** Sends what the account lacks; returns the hashes of the transactions. */
async function give(chain: OpenChain, wallet: Wallet, to: string, gift: Gift): Promise<string[]> {
  const has = await chain.balancesOf(to)
  const token = chain.addresses.contracts.InxtToken.address
  const sent: Promise<{ transaction: string }>[] = []
  // What an earlier run gave is in the balance already.
  const attempt = { isPayment: false }
  if (has.eth < gift.eth / 2n)
    sent.push(wallet.send({ to, data: '0x', value: `0x${gift.eth.toString(16)}` }, attempt))
  if (has.inxt < gift.inxt / 2n)
    sent.push(wallet.send({ to: token, data: calls.encodeFunctionData('transfer', [to, gift.inxt]) }))
  if (sent.length === 0) throw new Fault('net/limited', `${to} has enough already`)
  return (await Promise.all(sent)).map(({ transaction }) => transaction)
}

export function createFaucet(gift: Gift, send: (recipient: string) => Promise<string[]>): Handler {
  const requests = boundedCache<string, number[]>(clientsMax)
  const requireFew = (client: string, now: number): void => {
    const recent = (requests.get(client) ?? []).filter(at => now - at < dayMs)
    if (recent.length >= requestsPerDay)
      throw new Fault('net/limited', `${client} has asked ${requestsPerDay} times today`)
    requests.set(client, [...recent, now])
  }
  const page = Buffer.from(
    '<!doctype html><meta charset="utf-8"><title>INXT faucet</title>' +
      `<h1>INXT faucet</h1><p>Gives ${giftText(gift)} of this test network.</p>` +
      '<form method="post"><input name="address" size="44" placeholder="0x…" required> <button>Send</button></form>',
  )
  return async ({ method, body, client, receivedAt }) => {
    if (method !== 'POST')
      return withLength(bytesResponse(200, [['Content-Type', 'text/html; charset=utf-8']], page))
    try {
      const recipient = requireAddress(
        recipientIn(Buffer.from(await collect(body, 1000)).toString()),
        'an address',
      )
      requireFew(client, receivedAt)
      return withLength(json(200, { address: recipient, transactions: await send(recipient) }))
    } catch (error) {
      if (!isFault(error)) throw error
      return withLength(faultJson(error))
    }
  }
}

function recipientIn(text: string): string {
  if (!text.startsWith('{')) return new URLSearchParams(text).get('address') ?? ''
  try {
    return String((JSON.parse(text) as { address?: unknown }).address)
  } catch {
    return ''
  }
}
