// Lets a reinstalled server replace the stale registration of its old identity.
//
// The old identity may be the sequencer or the only witness, so the new server could not even join. Its join therefore
// names the stale registration, and the edge that gets the join removes it. An invitation for an edge gives that right
// anyway. The join comes first, because a removal ends the invitations that the old identity made or used.

import { Transaction } from 'ethers/transaction'
import { Fault } from '../../../base/fault.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import type { RpcAnswer } from '../../io/rpc-endpoint.ts'
import type { Wallet } from '../../io/wallet/wallet.ts'
import { isJoinOfEdge, staleKeyIn } from '../team-calls.ts'
import type { ChainCopy } from './chain-copy.ts'
import type { DryRun } from './ledger.ts'
import { Members } from './members.ts'
import type { Replica } from './replica.ts'

interface Parts {
  readonly copy: ChainCopy
  readonly replica: Replica
  readonly addresses: Addresses
  /** Returns the wallet of this edge. */
  readonly openWallet: () => Promise<Wallet>
}

/** Returns undefined if the transaction is to be sent like any other. Throws Faults. */
export async function replaceStaleRegistration(
  parts: Parts,
  transaction: string,
  dryRun: DryRun,
): Promise<RpcAnswer | undefined> {
  const { copy, replica, addresses } = parts
  // Anybody can send a confirmed transaction again.
  if ('refusal' in dryRun || ('block' in dryRun && dryRun.block <= copy.confirmed.number)) return undefined
  const { to, data } = Transaction.from(transaction)
  const stale = copy.confirmed.edges.find(({ peerKey }) => peerKey === staleKeyIn(data))
  if (stale === undefined || to?.toLowerCase() !== addresses.builtIn!.members || !isJoinOfEdge(data))
    return undefined
  if (!copy.isSequencer && stale.peerKey !== copy.term.sequencer) return undefined
  if (await replica.isRunning(stale))
    throw new Fault('access/denied', `the edge that is registered at ${stale.address} still runs`, {
      meaning: 'Nothing was changed.',
      hint: 'Check the address of this server. If that edge has moved, wait until it has registered its new one.',
    })
  const wallet = await parts.openWallet()
  if (!copy.isSequencer || replica.obstacle() !== undefined) await replica.takeOver([stale.address])
  const hasWitness = copy.witnesses().some(({ peerKey }) => peerKey !== stale.peerKey)
  const answer = await (hasWitness
    ? replica.send(transaction, dryRun, false)
    : replica.add(transaction, dryRun))
  if ('result' in answer) await new Members(wallet, addresses).remove(wallet, stale.account)
  return answer
}
