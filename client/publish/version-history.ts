// The versions that a name has pointed to, from the events on chain.

import { Fault } from '../../base/fault.ts'
import { contentHistory } from '../../registry-contract/io/name-history.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import { changeBlocksOf } from '../registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { cidOf } from './point-name.ts'

export interface SiteVersion {
  /** It is null if the name had no content from then on, or content that edges do not serve. */
  readonly cid: string | null
  /** The time of the block is in ms since the epoch. */
  readonly at: number
  readonly block: number
  /** This account published the version. */
  readonly by: string
}

/** Returns the versions since the last registration of the name, with the live one first. Faults: chain/*. */
export async function siteHistory(
  { rpc, addresses, edges }: Pick<OpenChain, 'rpc' | 'addresses' | 'edges'>,
  label: string,
  countMax: number,
): Promise<SiteVersion[]> {
  const node = childNode(addresses.suffixNode, label)
  const blocksOf = (why: Fault) => changeBlocksOf({ edges }, label, why)
  const changes = await contentHistory(rpc, addresses, node, countMax, blocksOf)
  return changes.map(({ contenthash, blockAt, blockNumber, sender }) => {
    return { cid: cidOf(contenthash) ?? null, at: blockAt, block: blockNumber, by: sender }
  })
}

/** The version so many steps before the live one. Fault input/invalid. */
export function earlierVersion(versions: readonly SiteVersion[], steps: number): string {
  const cid = versions[steps]?.cid
  if (steps > 0 && cid) return cid
  const why =
    versions[steps] !== undefined
      ? 'there was no site then'
      : versions.length < 2
        ? 'there is no earlier version'
        : `there are ${versions.length - 1} earlier versions`
  throw new Fault('input/invalid', `version ${steps} cannot be restored: ${why}`, {
    hint: 'See all versions with `inxt history NAME`.',
  })
}
