// Damage to the files of the built-in chain. With other edges, a start sets a damaged copy aside and fetches the chain
// again. Otherwise the edge serves from its database, and rebuilds the file from it. Until that succeeds, an only edge
// takes no changes.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { readState, watchState } from '../../../base/io/state-file.ts'
import { countBlocks } from '../../../registry-contract/built-in/io/block-file.ts'
import type { ChainCopy } from '../../../registry-contract/built-in/io/chain-copy.ts'
import { readRole } from '../../../registry-contract/built-in/io/role-file.ts'
import type { StorageContext } from '../../edge-context.ts'
import { restoreMarkIn } from '../restore-mark.ts'

type Context = Pick<StorageContext, 'folder' | 'damage' | 'stack'>

export const chainFile = 'chain/blocks'
/** Part in the mark of a chain that only a backup can bring back. */
export const lostBlocks = 'lost'
const roleFile = 'chain/role.json'

/** Call it before the ledger opens. Faults: state/broken without a role or the only chain, and those of `readState`. */
export async function checkChainFiles({ folder, damage }: Context, self: string) {
  const { peers, lastBlock } = await readRole(join(folder, roleFile))
  // This replaces a damaged copy of the role by the other one.
  await readState(join(folder, roleFile), json => json, damage)
  const hasPeers = peers.some(({ peerKey }) => peerKey !== self)
  const found = await countBlocks(join(folder, chainFile))
  if (hasPeers && isFault(found)) await damage.setAside(chainFile, found.message)
  const isOnlyEdge = peers.length > 0 && !hasPeers
  if (isOnlyEdge && found === 0 && !existsSync(join(folder, 'chain/state.sqlite')))
    refuseOlderChain({ damage }, new Fault('state/broken', `${join(folder, chainFile)} is empty or deleted`))
  const mayBeShorter = hasPeers || existsSync(restoreMarkIn(folder))
  return {
    intactBlocks: isFault(found) ? 0 : found,
    guards: { guardsOnlyCopy: !hasPeers, lastBlock: mayBeShorter ? undefined : lastBlock },
  }
}

/** Throws the Fault of an only edge whose ledger does not open. */
export function refuseOlderChain({ damage }: Pick<Context, 'damage'>, error: unknown): never {
  if (!isFault(error, 'state/broken')) throw error
  damage.mark(chainFile, 'there is no other copy of its blocks', lostBlocks)
  throw new Fault('state/broken', error.message, {
    meaning:
      'The edge does not start, because an earlier state could lack a password or accept a revoked key.',
    hint: 'Run `sudo inxt edge repair --from BACKUP`. It takes the chain from the backup, and keeps intact databases.',
  })
}

/** Call it when the copy has its blocks. */
export async function watchChainFiles(
  { folder, damage, stack }: Context,
  copy: ChainCopy,
  intactBlocks: number,
): Promise<void> {
  const verify = async (): Promise<void> => {
    const before = copy.tip.number
    const found = await countBlocks(join(folder, chainFile))
    // A failover may have shortened the chain meanwhile.
    if (!isFault(found) && found > Math.min(before, copy.tip.number)) return damage.resolve(chainFile)
    try {
      await copy.rebuildFile()
      damage.resolve(chainFile)
      damage.noteRepaired(chainFile)
    } catch (error) {
      if (!isFault(error)) throw error
      const what = `${isFault(found) ? found.message : 'it is truncated'}, and ${error.message}`
      if (error.code === 'state/broken' && copy.tip.edges.length === 1)
        damage.mark(chainFile, what, lostBlocks)
      else damage.mark(chainFile, `${what}; a restart of the edge repairs it`)
    }
  }
  if (intactBlocks <= copy.tip.number || damage.has(chainFile)) await verify()
  // Without a role, the edge has started as one that was restored, and has taken its peers from the chain.
  if (damage.has(roleFile)) await copy.rewriteRole().then(() => damage.resolve(roleFile), withoutFault)
  stack.defer(damage.watch(chainFile, verify))
  stack.defer(watchState(join(folder, roleFile), damage, () => copy.rewriteRole()))
}
