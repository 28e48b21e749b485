// What the wallet of an edge in an open network has, and what it lacks for the registration.

import { amountText } from '../../../base/text/token-amount.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { createReader } from '../../../registry-contract/io/wallet/contract-reader.ts'
import {
  createEdgeTransactions,
  type EdgeState,
} from '../../../registry-contract/io/wallet/edge-transactions.ts'
import {
  estimateCommit,
  estimateGas,
  guessGas,
  readLayer1Fee,
} from '../../../registry-contract/io/wallet/fees.ts'
import { renewalGas } from '../../../registry-contract/names/lapse.ts'
import { registerGas } from './register.ts'

/** All amounts are in wei. */
export interface EdgeFunds {
  readonly eth: bigint
  readonly inxt: bigint
  /** Undefined until the edge is registered. */
  readonly entry: EdgeState | undefined
  /** INXT that the registration takes from this wallet; 0 if another wallet owns the edge. */
  readonly stake: bigint
  /** ETH that the registration may cost. */
  readonly fee: bigint
  /** Returns the present cost of one transaction. */
  feeFor(gas: number): bigint
}

/** `operator` is the address of the wallet. Faults: chain/*. */
export async function readEdgeFunds(
  chain: OpenChain,
  settings: Settings,
  operator: string,
  peerKey: string | undefined,
): Promise<EdgeFunds> {
  const { addresses, rpc } = chain
  const reader = createReader({ rpc, chainId: addresses.chainId, address: operator })
  const owner = settings['chain.owner'].toLowerCase() || operator
  // Only view functions are called, so no wallet is needed.
  const registry = createEdgeTransactions({ wallet: reader as never, addresses, owner })
  const [balances, price, layer1Fee, commitGas, stakeMin, state] = await Promise.all([
    chain.balancesOf(operator),
    rpc.call('eth_gasPrice', []),
    readLayer1Fee(rpc, addresses.chainId),
    estimateCommit(call => estimateGas(rpc, chain.reader.address, call), addresses),
    registry.stakeMin(),
    peerKey === undefined ? undefined : registry.edgeState(peerKey),
  ])
  const feeFor = (gas: number): bigint => BigInt(String(price)) * BigInt(guessGas(gas, commitGas)) + layer1Fee
  const wanted = BigInt(settings['chain.stakeInxt']) * 10n ** 18n
  const stake = wanted > stakeMin ? wanted : stakeMin
  return {
    ...balances,
    entry: state?.owner === undefined ? undefined : state,
    stake: owner === operator ? stake : 0n,
    // Endpoints require a balance for the highest fee, which is twice the present one.
    fee: 2n * feeFor(1.2 * registerGas),
    feeFor,
  }
}

/** Returns the ETH that an operator should send: for the registration, a year of renewals, and leaving. */
export function advisedEth({ fee, feeFor }: EdgeFunds): bigint {
  return fee + 52n * feeFor(renewalGas)
}

/** Returns '' if the wallet can pay for the registration. */
export function missingText(funds: EdgeFunds): string {
  const { eth, inxt, stake, fee } = funds
  return [
    ...(inxt < stake ? [`${amountText(stake - inxt)} INXT for the stake`] : []),
    ...(eth < fee ? [`${amountText(advisedEth(funds) - eth)} ETH for fees`] : []),
  ].join(' and ')
}

export function balanceText({ eth, inxt }: EdgeFunds): string {
  return `${amountText(inxt, 'down')} INXT, ${amountText(eth, 'down')} ETH`
}
