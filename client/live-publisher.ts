// Finds the live version that an account left behind. That version goes on running with the secrets of its site.

import { contentHistory } from '../registry-contract/io/name-history.ts'
import { childNode } from '../registry-contract/names/label.ts'
import { cidOf } from './publish/point-name.ts'
import { changeBlocksOf } from './registry-from-edges.ts'
import type { OpenChain } from './wallet/chain-access.ts'

/** Returns the last change of the content of a name, with its account and its CID. Faults of the chain. */
export async function lastPublication(
  { rpc, addresses, edges }: OpenChain,
  name: string,
): Promise<{ readonly by: string; readonly at: number; readonly root: string | undefined } | undefined> {
  const node = childNode(addresses.suffixNode, name)
  const [last] = await contentHistory(rpc, addresses, node, 1, why => changeBlocksOf({ edges }, name, why))
  return last && { by: last.sender.toLowerCase(), at: last.blockAt, root: cidOf(last.contenthash) }
}
