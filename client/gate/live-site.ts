// What the gate may ask about the live version of a site. Nothing is read unless a check needs it.

import { withoutFault } from '../../base/fault.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import type { VersionNote } from '../../registry-contract/signed/noted-versions.ts'
import type { SiteRights } from '../access/rights.ts'
import type { Session } from '../publish/publication-session.ts'
import { lastPublication } from '../team/live-publisher.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { LiveHistory } from './older-commit.ts'

export interface LiveSite {
  readonly name: string
  readonly chain: OpenChain
  readonly edges: Session['edges']
  readonly rights: SiteRights
  readonly get: GetBlock
  readonly notes: () => Promise<readonly VersionNote[]>
  /** Address of the account that publishes, if it is known. */
  readonly account: string | undefined
}

export function liveSiteOf(session: Session, name: string): LiveSite {
  const { account, edges, rights, blocks } = session
  const notes = () => session.notes(name)
  return {
    name,
    chain: account.chain,
    edges,
    rights,
    get: blocks.get,
    notes,
    account: account.wallet.address,
  }
}

export function liveHistoryOf({ name, chain, rights, notes, account }: LiveSite): LiveHistory {
  const publisher = async () => {
    const by = (await lastPublication(chain, name).catch(withoutFault))?.by
    if (by === undefined) return undefined
    const isKey = rights.roster?.key(by) !== undefined || rights.record.delegate.toLowerCase() === by
    return { name: rights.nameOf(by), isKey, isOwn: by === account?.toLowerCase() }
  }
  return { name, contenthash: liveContenthash(rights), notes, publisher }
}

export function liveContenthash({ isFree, record }: SiteRights): string {
  return isFree ? '0x' : record.contenthash
}
