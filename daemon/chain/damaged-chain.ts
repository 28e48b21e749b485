// Damage to the files of the built-in chain. With other edges, a start sets a damaged copy aside and fetches the chain
// again. An only edge keeps its file in place, serves from its database while it can, and takes no changes.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { readState, watchState } from '../../base/io/state-file.ts'
import { countBlocks } from '../../registry-contract/built-in/io/block-file.ts'
import type { ChainCopy } from '../../registry-contract/built-in/io/chain-copy.ts'
import { readRole } from '../../registry-contract/built-in/io/role-file.ts'
import type { StorageContext } from '../edge-context.ts'

type Context = Pick<StorageContext, 'folder' | 'damage' | 'stack'>

export const chainFile = 'chain/blocks'
const roleFile = 'chain/role.json'

/** Call it before the ledger opens. Faults: state/broken without a role or the only chain, and those of `readState`. */
export async function checkChainFiles({ folder, damage }: Context, self: string): Promise<void> {
  const { peers } = await readRole(join(folder, roleFile))
  // This replaces a damaged copy of the role by the other one.
  await readState(join(folder, roleFile), json => json, damage)
  const hasPeers = peers.some(({ peerKey }) => peerKey !== self)
  if (peers.length > 0 && !hasPeers && damage.has(chainFile) && !existsSync(join(folder, chainFile)))
    throw new Fault(
      'state/broken',
      `${join(folder, chainFile)} was deleted, and no other edge has the chain`,
      {
        hint: 'Put the file back. Otherwise move the data folder away, and run `inxt edge restore`.',
      },
    )
  const found = await countBlocks(join(folder, chainFile))
  if (!isFault(found)) return
  if (hasPeers) await damage.setAside(chainFile, found.message)
  else damage.mark(chainFile, found.message)
}

/** Call it when the copy has its blocks. */
export async function watchChainFiles({ folder, damage, stack }: Context, copy: ChainCopy): Promise<void> {
  const verify = async (): Promise<void> => {
    const before = copy.tip.number
    const found = await countBlocks(join(folder, chainFile))
    // A failover may have shortened the chain meanwhile.
    if (!isFault(found) && found > Math.min(before, copy.tip.number)) return damage.resolve(chainFile)
    const remedy = copy.tip.edges.length > 1 ? '; a restart of the edge fetches it again' : ''
    damage.mark(chainFile, `${isFault(found) ? found.message : 'it is truncated'}${remedy}`)
  }
  if (damage.has(chainFile)) await verify()
  // Without a role, the edge has started as one that was restored, and has taken its peers from the chain.
  if (damage.has(roleFile)) await copy.rewriteRole().then(() => damage.resolve(roleFile), withoutFault)
  stack.defer(damage.watch(chainFile, verify))
  stack.defer(watchState(join(folder, roleFile), damage, () => copy.rewriteRole()))
}
