// Finds the stale registrations of a private network: edges at whose address a server with another key answers.

import { withoutFault } from '../../base/fault.ts'
import { askEdge } from '../../registry-contract/built-in/io/edge-rpc.ts'
import { edgesOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { findMember, type ListedMember, type TeamChain } from './members.ts'

const answerMs = 3000

/** Returns the peer keys of the edges that answer this machine. Faults of the chain. */
export async function answeringEdges({ rpc, addresses }: TeamChain): Promise<Set<string | undefined>> {
  const limits = { timeoutMs: answerMs, signal: new AbortController().signal }
  // An edge answers this method even while it lacks blocks.
  const asked = (await edgesOn(rpc, addresses)).map(({ peerKey, addresses: [address = ''], httpPort }) =>
    askEdge({ peerKey, address, httpPort }, 'inxt_addresses', [], limits).then(() => peerKey, withoutFault),
  )
  return new Set((await Promise.all(asked)).filter(key => key !== undefined))
}

/** As `findMember`, but the address or name of a reinstalled server means its stale registration. */
export async function findLeaver(
  chain: TeamChain,
  members: readonly ListedMember[],
  typed: string,
): Promise<ListedMember> {
  const named = members.filter(({ name, address }) => [name, address].includes(typed))
  if (named.length !== 2 || named[0]!.address === undefined || named[0]!.address !== named[1]!.address)
    return findMember(members, typed)
  const answering = await answeringEdges(chain)
  const running = named.filter(({ peerKey }) => answering.has(peerKey))
  return findMember(running.length === 1 ? members.filter(one => one !== running[0]) : members, typed)
}
