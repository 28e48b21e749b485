// What all parts of a site's page get, and the state of a site in one word.

import { renewalMs } from '../../base/text/name-expiry.ts'
import type { ListedSite, SiteOverview } from '../../client/dashboard/network-overview.ts'
import { Badge } from '../controls/states.tsx'
import { durationText } from '../format-text.ts'
import { useNetwork } from '../network/network-state.tsx'
import { useAnswer } from '../use-polling.tsx'

export interface SiteProps {
  readonly site: ListedSite
  /** These are the parts of the route after the name of the part. */
  readonly below: readonly string[]
  /** It grows with each change. */
  readonly round: number
}

/** A site that follows a source, such as an IPNS name, has no CID on the chain. */
export interface Content {
  readonly cid: string | null
  readonly follows?: string | undefined
}

export const isPublished = ({ cid, follows }: Content): boolean => cid !== null || follows !== undefined

/** Returns the addresses of the edges at which the site keeps answering with server errors. */
export function useBrokenAt(site: ListedSite): string[] {
  const { edges } = useNetwork()
  if (!isPublished(site)) return []
  return edges.flatMap(({ address, report }) => (report?.brokenSites.includes(site.name) ? address : []))
}

export function SiteState({ site }: Pick<SiteProps, 'site'>) {
  const isBroken = useBrokenAt(site).length > 0
  const leftMs = site.expiresAt - Date.now()
  if (leftMs < 0) return <Badge tone="bad">Expired</Badge>
  if (isBroken) return <Badge tone="bad">Broken</Badge>
  if (leftMs < renewalMs) return <Badge tone="warning">Expires in {durationText(leftMs)}</Badge>
  return isPublished(site) ? <Badge tone="good">Live</Badge> : <Badge>Not published</Badge>
}

export function useVersions({ site, round }: SiteProps) {
  return useAnswer<SiteOverview>('/site', `name=${site.name}`, round, 30_000)
}
