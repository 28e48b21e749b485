// `inxt edge authorize` and `inxt edge register`: an edge whose stake belongs to another wallet than the one on its
// server.
//
// On the server, `authorize` prints what the owner needs: the edge's keys and endpoint, and the edge's signature of the
// owner. With the owner's wallet, on any machine, `register` enters the edge and pays the stake. The key on the server
// can then update the endpoint (`chain.owner` names the owner there), and nothing else. For an edge that is registered,
// `register` replaces the key on the server, for example after a theft. It also accepts an edge that its owner offers
// with `inxt edge transfer`.

import * as v from 'valibot'
import { toHex } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { readJson } from '../../../base/io/file.ts'
import { hex, type Infer, parse, wholeNumber } from '../../../base/schema.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { provenEdges } from '../../../client/edges/registry-from-edges.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { type EdgeOptions, edgeAccount, edgeSettings } from '../../../client/server/edge-settings.ts'
import { withUsualPaths } from '../../../client/server/usual-paths.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { Expense } from '../../../client/wallet/gas-cost.ts'
import { requireAddress } from '../../../client/wallet/parse-address.ts'
import { requireCurrentFormat } from '../../../registry-contract/deployment/contract-addresses.ts'
import { confirmContracts } from '../../../registry-contract/io/deployment/confirm-contracts.ts'
import {
  createEdgeTransactions,
  type EdgeTransactionsOptions,
  operatorKeyCall,
  signOwner,
} from '../../../registry-contract/io/wallet/edge-transactions.ts'
import { acceptCall } from '../../../registry-contract/io/wallet/edge-transfer.ts'
import { estimateCommit, guessGas } from '../../../registry-contract/io/wallet/fees.ts'
import type { Receipt } from '../../../registry-contract/io/wallet/wallet.ts'
import { edgeAddressOf } from '../../../services/chain/edge-endpoint.ts'
import { confirmExpenses, type SpendingOptions } from '../../cost-confirmation.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { printJson, resultTerminal } from '../../terminal.ts'

const accountAddress = v.pipe(v.string(), v.toLowerCase(), hex(20))
const port = v.pipe(wholeNumber, v.maxValue(65_535))

/** Printed by `authorize` and read by `register`. */
const authorizationFile = v.object({
  owner: accountAddress,
  /** Account used by the edge's server. */
  operatorKey: accountAddress,
  place: v.object({
    peerKey: hex(32),
    address: v.string(),
    ipv6: v.exactOptional(v.string()),
    dnsPort: port,
    httpPort: port,
    httpsPort: v.exactOptional(port),
    overlayPort: port,
  }),
  proof: v.object({ signedAt: wholeNumber, signature: hex(64) }),
})

type Authorization = Infer<typeof authorizationFile>

export async function edgeAuthorize(typed: string, options: EdgeOptions): Promise<void> {
  const owner = requireAddress(typed, 'an address')
  const { data, settings } = await edgeSettings(withUsualPaths(options))
  const { publicKey, sign } = await identityIn(data)
  await using chain = await openChainFor(edgeAccount(data, settings))
  requireCurrentFormat(chain.addresses, 'new edges')
  const signedAt = Math.max(await chain.reader.now(), Math.floor(Date.now() / 1000))
  const authorization: Authorization = {
    owner,
    operatorKey: (await chain.openWallet()).address,
    place: edgeAddressOf(settings, `0x${toHex(publicKey)}`),
    proof: await signOwner(chain.addresses, owner, signedAt, sign),
  }
  printJson(authorization)
}

interface RegisterOptions extends AccountOptions, SpendingOptions {
  stake?: number
}

/** Typical gas for a registration, which cannot be estimated before its permit is signed. */
export const registerGas = 260_000

export async function edgeRegister(file: string, options: RegisterOptions): Promise<void> {
  const authorization = await readAuthorization(file)
  const { owner, place } = authorization
  await using chain = await openChainFor(options)
  requireCurrentFormat(chain.addresses, 'new edges')
  await confirmContracts(chain.rpc, chain.addresses, ['EdgeRegistry'])
  const wallet = await chain.openWallet()
  if (wallet.address !== owner) {
    throw new Fault('input/invalid', `The edge authorized ${owner}, and the wallet is ${wallet.address}.`, {
      hint: `Run \`inxt edge authorize ${wallet.address}\` on the server, or use another --wallet.`,
    })
  }
  const account = { wallet, addresses: chain.addresses }
  const offered = await acceptStep(chain, account, authorization)
  const step = offered ?? (await nextStep(account, authorization, options.stake ?? 0))
  const { inxt } = await chain.balancesOf(owner)
  await confirmExpenses(wallet, [step.expense], options, inxt)
  const terminal = resultTerminal(options)
  const { transaction } = await terminal.step(step.done, step.send)
  if (options.json) printJson({ ...place, owner, transaction })
  else terminal.line(`\n  Set chain.owner to ${owner} on the server. transaction ${transaction}\n`)
}

interface Step {
  readonly expense: Expense
  /** Title once the step has finished. */
  readonly done: string
  send(): Promise<Receipt>
}

/** Returns undefined if nobody offers the edge to the wallet. */
async function acceptStep(
  chain: OpenChain,
  options: EdgeTransactionsOptions,
  { place: { peerKey }, proof }: Authorization,
): Promise<Step | undefined> {
  const { wallet } = options
  const owner = (await provenEdges(chain)).find(edge => edge.peerKey === peerKey)?.owner
  if (owner === undefined || owner === wallet.address) return undefined
  const call = await acceptCall(options, peerKey, owner, proof)
  if (call === undefined) return undefined
  const what = `accept the edge and its stake from ${owner}`
  const expense = { what, gas: await wallet.estimate(call), inxt: 0n }
  return { expense, done: `the edge belongs to ${wallet.address}`, send: () => wallet.send(call) }
}

/** Registers the edge; if the wallet has registered it before, replaces the key on its server. */
async function nextStep(
  options: EdgeTransactionsOptions,
  { place, operatorKey, proof }: Authorization,
  stakeInxt: number,
): Promise<Step> {
  const { wallet } = options
  const operator = createEdgeTransactions(options)
  const { owner } = await operator.edgeState(place.peerKey)
  if (owner !== undefined) {
    const call = await operatorKeyCall(options, place.peerKey, operatorKey)
    if (call === undefined)
      throw new Fault('input/invalid', 'This edge is registered already, with this key on its server.')
    const what = `replace the key on the server by ${operatorKey}`
    const expense = { what, gas: await wallet.estimate(call), inxt: 0n }
    return { expense, done: `the key on the server is ${operatorKey}`, send: () => wallet.send(call) }
  }
  const least = await operator.stakeMin()
  const given = BigInt(stakeInxt) * 10n ** 18n
  const stake = given > least ? given : least
  const gas = guessGas(registerGas, await estimateCommit(wallet.estimate, options.addresses))
  return {
    expense: { what: 'register the edge, with its stake', gas, isGuess: true, inxt: stake },
    done: `the edge is registered with ${amountText(stake)} INXT`,
    send: () => operator.registerFor(place, operatorKey, proof, stake),
  }
}

export async function readAuthorization(file: string): Promise<Authorization> {
  const subject = `${file} is not the output of \`inxt edge authorize\`: its content`
  return parse(authorizationFile, await readJson(file), 'input/invalid', subject)
}
