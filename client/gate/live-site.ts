// What the gate may ask about the live version of a site. Nothing is read unless a check needs it.

import type { GetBlock } from '../../content/dag/resolve-path.ts'
import type { VersionNote } from '../../services/publish/api/publisher.ts'
import type { SiteRights } from '../access/rights.ts'
import type { Session } from '../publish/publication-session.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export interface LiveSite {
  readonly name: string
  readonly chain: OpenChain
  readonly edges: Session['edges']
  readonly rights: SiteRights
  readonly get: GetBlock
  readonly notes: () => Promise<readonly VersionNote[]>
}

export function liveSiteOf(session: Session, name: string): LiveSite {
  const { account, edges, rights, blocks } = session
  return { name, chain: account.chain, edges, rights, get: blocks.get, notes: () => session.notes(name) }
}

export function liveContenthash({ isFree, record }: SiteRights): string {
  return isFree ? '0x' : record.contenthash
}
