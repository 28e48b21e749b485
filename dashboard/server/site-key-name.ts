// Chooses the stored key of an encrypted site. One dashboard may serve several owners of a name in turn, and none of
// them may get the key of another.

import type { Fault } from '../../base/fault.ts'
import { listsFromEdges } from '../../client/edges/ask-edges.ts'
import { historyHelp } from '../../client/edges/registry-from-edges.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { type NameChange, nameHistory } from '../../registry-contract/io/name-history.ts'
import { readName, readTenure } from '../../registry-contract/io/read-name.ts'

/** Returns the name under which the key is stored. Faults: chain/*. */
export async function siteKeyName(chain: OpenChain, label: string, visitor: string): Promise<string> {
  const { reader, rpc, addresses } = chain
  const { node, owner, expiresAt } = await readName(reader, addresses, label)
  // The publication registers a free name for the visitor.
  const isFree = (await reader.now()) * 1000 >= expiresAt
  const [host, holder] = [`${label}.${addresses.suffix}`, isFree ? visitor : owner]
  if (holder === owner && listsFromEdges(chain) && (await readTenure(reader, addresses, node)) === 1)
    return host
  // A missing change could hide an earlier owner.
  const onMissing = (fault: Fault): never => {
    throw fault
  }
  const changes =
    expiresAt === 0
      ? []
      : await nameHistory(rpc, addresses, node, 0, { ...historyHelp(chain, label), onMissing })
  return keyNameOf(host, holder, changes)
}

/** The first owner has the key that commands use. Accounts are in lower case. */
export function keyNameOf(host: string, owner: string, changes: readonly NameChange[]): string {
  const owners = changes.flatMap(change => {
    if (change.event === 'NameTransferred') return [change.from, change.to]
    return 'owner' in change ? [change.owner] : []
  })
  return owners.every(one => one.toLowerCase() === owner) ? host : `${host}@${owner}`
}
