// Says what the wallet of a new edge needs for its registration, and waits until it has that. If the network has a
// shop, ETH is enough.

import { Fault, isFault } from '../../../base/fault.ts'
import { poll } from '../../../base/io/poll.ts'
import { amountText, parseAmount } from '../../../base/text/token-amount.ts'
import { buyInxt } from '../../../client/wallet/buy-inxt.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { costAt, readShop, type Shop } from '../../../registry-contract/io/wallet/token-shop.ts'
import { readWalletAddress } from '../../../registry-contract/io/wallet/wallet-file.ts'
import { requireNotWithdrawn } from '../../../services/chain/io/withdrawal-mark.ts'
import { payerOf } from '../../cost-confirmation.ts'
import { canAsk } from '../../standard-streams.ts'
import { noticeTerminal, printWarning } from '../../terminal.ts'
import { checkStake } from './check-machine.ts'
import { advisedEth, balanceText, type EdgeFunds, missingText, readEdgeFunds } from './edge-funds.ts'
import { registerGas } from './register.ts'

export interface FundsOptions {
  readonly yes?: boolean
  /** In ETH. */
  readonly buyLimit: string
  readonly start: boolean
  readonly json: boolean
}

interface NewEdge {
  readonly data: string
  readonly settings: Settings
  /** Address of the wallet. */
  readonly wallet: string
  readonly peerKey: string
  readonly faucet: string | undefined
  openChain(): Promise<OpenChain>
}

/** Funds may take days to arrive, and the endpoint may be a free one. */
const patience = { withinMs: Number.POSITIVE_INFINITY, pauseMs: 2000, pauseMsMax: 10_000 }

/** Fault config/invalid. */
export async function walletAddressOf(settings: Settings): Promise<string> {
  const address = await readWalletAddress(settings['chain.wallet'])
  if (address !== undefined) return address
  throw new Fault('config/invalid', `${settings['chain.wallet']} is not an encrypted wallet`, {
    hint: 'Convert it with `inxt wallet import`, or remove chain.wallet from the settings to get a new one.',
  })
}

/** Returns whether the edge has yet to register. With --no-start, it does not wait. Faults: chain/*, wallet/*. */
export async function awaitFunds(edge: NewEdge, options: FundsOptions): Promise<boolean> {
  const { settings, wallet, peerKey } = edge
  await using chain = await edge.openChain()
  const read = () => readEdgeFunds(chain, settings, wallet, peerKey)
  const first = await read()
  if (first.entry !== undefined) {
    const { state, what, hint } = checkStake(first.entry)
    if (state === 'ok') return false
    throw new Fault('chain/edge-left', what, { hint })
  }
  requireNotWithdrawn(edge.data)
  const { line, paint } = noticeTerminal(options)
  line(`\n  A new edge earns nothing until owners of sites allow it to bill their accounts.`)
  line(`\n  The wallet of this edge is ${paint('cyan', wallet)}.`)
  const mayBuy = options.start && (options.yes === true || canAsk())
  let hasOrdered = false
  let shown = ''
  let shownCost: bigint | undefined
  const isReady = async (funds: EdgeFunds): Promise<boolean> => {
    const needs = needsOf(edge, chain, funds)
    if (needs.length === 0) return true
    const amount = funds.stake - funds.inxt
    const found = amount > 0n && !hasOrdered ? await readShop(chain.reader, chain.addresses) : undefined
    const shop = found && found.stock >= amount ? found : undefined
    const state = `${balanceText(funds)} ${shop?.price}`
    if (state === shown) return false
    shown = state
    if (shop !== undefined) {
      const cost = costAt(shop.price, amount)
      shownCost ??= cost
      // An endpoint that lags or fails must not cause a second purchase.
      hasOrdered = mayBuy && funds.eth >= cost + funds.fee
      hasOrdered &&= await buyStake(chain, funds, { shop, shownCost }, options)
      if (hasOrdered) return isReady(await read())
      const wanted = cost + advisedEth(funds) - funds.eth
      const terms = `The shop sells the stake for ${amountText(cost)} ETH`
      needs.push(
        wanted > 0n ? `${terms}, so ${amountText(wanted)} ETH alone is enough.` : `${terms}.`,
        ...obstacleTo(cost, options),
      )
    }
    for (const text of [`It has ${balanceText(funds)}.`, ...needs]) line(`  ${text}`)
    if (options.start) line('\n  Waiting. You can interrupt this command, and run it again later.\n')
    return false
  }
  if ((await isReady(first)) || !options.start) return true
  let hasWarned = false
  await poll(patience, async () => {
    try {
      return await isReady(await read())
    } catch (error) {
      if (!isFault(error, 'chain/unreachable')) throw error
      if (!hasWarned) printWarning(`reading the balance failed, and is tried again: ${error.message}`)
      hasWarned = true
      shown = ''
      return false
    }
  })
  return true
}

/** Says why this run will not buy the stake, before the operator has sent funds for it. */
function obstacleTo(cost: bigint, { start, yes, buyLimit }: FundsOptions): string[] {
  if (!start) return ['To buy it, run this command without --no-start.']
  if (!yes) return canAsk() ? [] : ['To buy it, run this command at a terminal, or with --yes.']
  if (cost <= (parseAmount(buyLimit) ?? 0n)) return []
  return [`To buy it, run this command with --buy-limit ${amountText(cost).replaceAll(',', '')}.`]
}

/** Returns the lines that say what is missing. */
function needsOf({ data, settings, wallet, faucet }: NewEdge, { addresses }: OpenChain, funds: EdgeFunds) {
  if (funds.entry !== undefined) return []
  const owner = settings['chain.owner'].toLowerCase()
  if (owner !== '' && owner !== wallet)
    return [`Run \`inxt edge authorize ${owner}\` here, and \`inxt edge register\` with that wallet.`]
  const missing = missingText(funds)
  if (missing === '') return []
  return [
    `Send it ${missing}, on chain ${addresses.chainId}.`,
    ...(funds.inxt < funds.stake ? [`INXT is the token ${addresses.contracts.InxtToken.address}.`] : []),
    ...(faucet ? [`This test network has a faucet: sudo inxt wallet fund ${wallet} --data ${data}`] : []),
  ]
}

/** Returns false if the balance, the stock or --buy-limit is too low. Fault wallet/refused without consent. */
async function buyStake(
  chain: OpenChain,
  { stake, inxt }: EdgeFunds,
  { shop, shownCost }: { readonly shop: Shop; readonly shownCost: bigint },
  { yes = false, ...options }: FundsOptions,
): Promise<boolean> {
  if (yes && costAt(shop.price, stake - inxt) > shownCost)
    throw new Fault('wallet/refused', 'The cost of the stake has risen, so nothing was bought.', {
      hint: 'Run the same command again to see the current cost.',
    })
  const expenses = [{ what: 'register this edge', gas: registerGas, isGuess: true, inxt: stake }]
  const order = { shop, amount: stake - inxt, expenses }
  try {
    await buyInxt(payerOf({ ...options, yes }), await chain.usedWallet(), chain.addresses, order)
    return true
  } catch (error) {
    if (!isFault(error, 'wallet/empty')) throw error
    printWarning(error.message)
    return false
  }
}
