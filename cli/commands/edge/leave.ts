// `inxt edge leave`: removes an edge from the registry, and later returns its stake.
//
// After the first transaction DNS does not name the edge any more, but its process continues for resolvers with older
// answers. The stake can be slashed during the unbonding term; afterwards the same command returns it. Until then
// `--undo` restores the entry. The command reads the settings of the running edge, so it uses the same chain,
// contracts and wallet.

import { rm } from 'node:fs/promises'
import { resolve } from 'node:path'
import { toHex } from '../../../base/bytes.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { keepAddressHint } from '../../../base/name-server-pair.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { isDelegable, isLastNameServer, readParent } from '../../../client/checks/delegation.ts'
import { delegationOf } from '../../../client/delegation/plan-delegation.ts'
import { answersFor } from '../../../client/delegation/probe-name-servers.ts'
import { countedEdges, provenEdges } from '../../../client/edges/registry-from-edges.ts'
import { featureStep } from '../../../client/feature-steps.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { type EdgeOptions, edgeAccount, edgeSettings } from '../../../client/server/edge-settings.ts'
import { withUsualPaths } from '../../../client/server/usual-paths.ts'
import { requireOtherCopies } from '../../../client/team/only-copies.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { featureSetting } from '../../../config/all-settings.ts'
import { ownEndpoint } from '../../../config/listen-addresses.ts'
import { confirmContracts } from '../../../registry-contract/io/deployment/confirm-contracts.ts'
import { edgesOn } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import {
  createEdgeTransactions,
  type EdgeState,
  type EdgeTransactions,
} from '../../../registry-contract/io/wallet/edge-transactions.ts'
import { nextStep } from '../../../registry-contract/io/wallet/unbond-edge.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { isWithdrawn, returnHint, withdrawalMarkIn } from '../../../services/chain/io/withdrawal-mark.ts'
import { readOriginal } from '../../../services/chain/restore-mark.ts'
import { sendConfirmed } from '../../cost-confirmation.ts'
import { openChainFor } from '../../open-chain.ts'
import type { PrintOptions } from '../../print-transactions.ts'
import { chainRequestFor, printerFor } from '../../request-for.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { requireNoCopy, requireOriginalGone } from '../backups/find-original.ts'

interface LeaveOptions extends EdgeOptions, PrintOptions {
  json: boolean
  discardCopies?: boolean
  discardEarnings?: boolean
  undo: boolean
  yes: boolean
}

const titles = {
  unbond: 'leave the edge registry',
  rebond: 'return to the edge registry',
  withdraw: 'withdraw the stake',
} as const

export async function edgeLeave(options: LeaveOptions): Promise<void> {
  const { data, settings } = await edgeSettings(withUsualPaths(options))
  const peerKey = `0x${toHex((await identityIn(data)).publicKey)}`
  await using chain = await openChainFor({
    ...edgeAccount(data, settings),
    print: options.print,
    account: options.account,
  })
  const { addresses } = chain
  await confirmContracts(chain.rpc, addresses, ['EdgeRegistry'])
  const wallet = await chain.openWallet()
  if (addresses.builtIn !== undefined) {
    if (options.undo)
      throw new Fault('input/invalid', 'An edge returns to a private network with a new invitation.')
    const entry = (await edgesOn(chain.rpc, addresses)).find(edge => edge.peerKey === peerKey)
    await requireNoCopy(data, settings['edge.address'], entry?.addresses[0])
    await requireNotSequencer(chain, wallet)
    if (!options.discardCopies)
      await requireOtherCopies(chain, { peerKey, own: ownEndpoint(settings) }, printerFor(options))
    const { leaveNetwork } = await import('../network/remove.ts')
    await leaveNetwork({ settings, chain, wallet }, options)
    // Containers would outlive the edge.
    const { eachPart } = await import('./server-parts.ts')
    return void (await eachPart(part => part.remove?.(resolve(data))))
  }
  // A restored backup may withdraw the stake of a lost server, but not that of a running one.
  const original = await readOriginal(data)
  if (original !== undefined) await requireOriginalGone(data, original)
  const operator = createEdgeTransactions({ wallet, addresses })
  const before = await ownState(chain, operator, peerKey, data)
  const step = options.undo ? undoStep(before) : nextStep(before, await newestTime(wallet))
  if (step === 'unbond' && !options.discardCopies)
    await requireOtherCopies(chain, { peerKey }, printerFor(options))
  if (step === 'unbond') await warnOfLastNameServer(chain, peerKey, settings['domains.roots'].split(','))
  let collected = 0n
  const collectLastEarnings = featureStep('collectLastEarnings')
  if (step === 'withdraw' && !options.discardEarnings && collectLastEarnings) {
    const request = await chainRequestFor({ ...options, ...edgeAccount(data, settings) })
    const hasPrices = Boolean(featureSetting(settings, 'payments.prices'))
    collected = await collectLastEarnings(
      { ...request, data, owner: before.owner, openWallet: async () => wallet },
      hasPrices,
    )
  }
  // The mark comes first, because with --print or after a timeout the transaction outlives this command.
  if (step === 'withdraw') await markWithdrawal(data)
  if (step === 'rebond') await rm(withdrawalMarkIn(data), { force: true })
  let transaction: string | undefined
  if (step === 'unbond' || step === 'withdraw' || step === 'rebond') {
    const call = operator.calls[step](peerKey)
    transaction = (await sendConfirmed(wallet, titles[step], call, options)).transaction
  }
  const after = await operator.edgeState(peerKey)
  if (options.json) {
    const { stake, withdrawableAt } = after
    const left = { peerKey, stakeWei: `${stake}`, withdrawableAt, transaction: transaction ?? null }
    return void printJson({ ...left, collectedWei: `${collected}` })
  }
  print(before, after, wallet.address, data, transaction)
}

/** Only warns on failure, so that a full or read-only disk does not prevent the withdrawal. */
async function markWithdrawal(data: string): Promise<void> {
  await writeWhole(withdrawalMarkIn(data), '', { forOtherUser: true }).catch(error =>
    printWarning(`${error.message}. Keep the service disabled, or its next start stakes the funds again.`),
  )
}

export async function requireNotSequencer({ rpc }: OpenChain, wallet: Wallet): Promise<void> {
  if ((await rpc.call('eth_coinbase', [])) !== wallet.address.toLowerCase()) return
  throw new Fault('input/invalid', 'this edge is the sequencer, which cannot leave', {
    meaning: 'Nothing was changed.',
    hint: 'Run `sudo inxt network take-over` on another edge, and then this command again.',
  })
}

/** Only a warning: the owner of the parent zone must not be able to keep an operator from leaving. */
async function warnOfLastNameServer(chain: OpenChain, peerKey: string, roots: string[]): Promise<void> {
  const { suffix } = chain.addresses
  const edges = (await countedEdges(chain).catch(withoutFault)) ?? []
  if (!isDelegable(suffix, edges)) return
  const parent = await readParent(suffix, roots)
  const answers = (address: string) => answersFor(delegationOf(suffix, parent), address)
  if (await isLastNameServer(suffix, edges, peerKey, parent, answers))
    printWarning(
      `The parent zone lists no other name server that works, so all names under ${suffix} fail without this one. ` +
        'Keep it running until that zone has the records from `inxt network delegation`.',
    )
}

/** A development chain makes blocks only on demand, so the time of its newest block may be old. */
async function newestTime(wallet: Wallet): Promise<number> {
  return Math.max((await wallet.now()) * 1000, realClock.now())
}

function undoStep({ withdrawableAt }: EdgeState): 'rebond' {
  if (withdrawableAt !== 0) return 'rebond'
  throw new Fault('input/invalid', 'This edge has not left, so there is nothing to undo.')
}

function print(before: EdgeState, after: EdgeState, owner: string, data: string, transaction?: string): void {
  const { line } = createTerminal()
  const isOut = after.owner === undefined
  const inxt = `${amountText(isOut ? before.stake : after.stake, 'down')} INXT`
  if (isOut) {
    line(`\n  ${inxt} are back at ${owner}.`)
    line(`  ${returnHint(data)}`)
  } else if (after.withdrawableAt === 0) line(`\n  The edge is registered again, with its stake of ${inxt}.`)
  else {
    line('\n  This edge was removed from DNS.')
    const due = new Date(after.withdrawableAt).toISOString().slice(0, 19).replace('T', ' ')
    line(
      `  The same command returns its stake of ${inxt} after ${due} UTC. --undo puts the edge back before that.`,
    )
    line(
      '  Stop its process when the TTL of its addresses has expired, and the parent zone lists another working edge.',
    )
    line(`  ${keepAddressHint}`)
    line('  Keep its data folder: that command needs it to collect the last earnings.')
  }
  if (transaction !== undefined) line(`  transaction ${transaction}`)
  line()
}

/** The contract would reject the call, too, but its reason is less clear. */
async function ownState(
  chain: OpenChain,
  operator: EdgeTransactions,
  peerKey: string,
  data: string,
): Promise<EdgeState> {
  const state = await operator.edgeState(peerKey)
  if (state.owner === operator.address) return state
  const owner = state.owner ?? (await provenEdges(chain)).find(edge => edge.peerKey === peerKey)?.owner
  if (owner === undefined) {
    throw new Fault('input/invalid', `This edge is not registered: ${peerKey}.`, {
      hint: isWithdrawn(data)
        ? `Its stake is already withdrawn. ${returnHint(data)}`
        : 'There is nothing to leave, and no stake. An edge registers itself when it starts with a wallet.',
    })
  }
  throw new Fault('input/invalid', `The edge belongs to ${owner}, and the wallet is ${operator.address}.`, {
    hint: "Specify the owner's wallet with --set chain.wallet=FILE, or its address with --account.",
  })
}
