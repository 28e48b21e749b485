// `inxt edge transfer`: offers an edge, with its stake, to another owner, who accepts it with `inxt edge register`.

import { Fault } from '../../../base/fault.ts'
import { requireCurrentFormat } from '../../../registry-contract/deployment/contract-addresses.ts'
import { confirmContracts } from '../../../registry-contract/io/deployment/confirm-contracts.ts'
import { createEdgeTransactions } from '../../../registry-contract/io/wallet/edge-transactions.ts'
import { offerCall } from '../../../registry-contract/io/wallet/edge-transfer.ts'
import { type SpendingOptions, sendConfirmed } from '../../cost-confirmation.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { readAuthorization } from './register.ts'

export async function edgeTransfer(file: string, options: AccountOptions & SpendingOptions): Promise<void> {
  const { owner: to, place } = await readAuthorization(file)
  await using chain = await openChainFor(options)
  const { addresses, rpc } = chain
  requireCurrentFormat(addresses, 'transfers of edges')
  await confirmContracts(rpc, addresses, ['EdgeRegistry'])
  const wallet = await chain.openWallet()
  const { owner } = await createEdgeTransactions({ wallet, addresses }).edgeState(place.peerKey)
  if (owner === undefined) {
    throw new Fault('input/invalid', `${wallet.address} does not own this edge.`, {
      hint: "Specify its owner's wallet with --wallet.",
    })
  }
  const call = offerCall(addresses, place.peerKey, to)
  const what = `offer the edge and its stake to ${to}`
  const { transaction } = await sendConfirmed(wallet, what, call, options)
  if (options.json) printJson({ peerKey: place.peerKey, owner, to, transaction })
  else createTerminal().line('\n  The new owner accepts it with `inxt edge register` and the same file.\n')
}
