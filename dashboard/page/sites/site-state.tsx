// What all parts of a site's page get, and the state of a site in one word.

import { renewalMs } from '../../../base/text/name-expiry.ts'
import type { ListedSite, SiteOverview } from '../../overviews/network-overview.ts'
import { Badge } from '../controls/states.tsx'
import { durationText } from '../format-text.ts'
import { useNetwork } from '../network/network-state.tsx'
import { useAnswer } from '../use-polling.tsx'
import { type Serving, servingOf } from './serving-state.ts'

export interface SiteProps {
  readonly site: ListedSite
  /** Route segments after the name of the part. */
  readonly below: readonly string[]
  /** Counter incremented by each change. */
  readonly round: number
}

/** A site that follows a source, such as an IPNS name, has no CID on the chain. */
export interface Content {
  readonly cid: string | null
  readonly follows?: string | undefined
}

export const isPublished = ({ cid, follows }: Content): boolean => cid !== null || follows !== undefined

/** Returns undefined for a site that is not published. */
export function useServing(site: ListedSite): Serving | undefined {
  const { edges } = useNetwork()
  return isPublished(site) ? servingOf(site.name, edges) : undefined
}

export function SiteState({ site }: Pick<SiteProps, 'site'>) {
  const state = useServing(site)?.state ?? 'Not published'
  const leftMs = site.expiresAt - Date.now()
  if (leftMs < 0) return <Badge tone="bad">Expired</Badge>
  if (state === 'Refused' || state === 'Broken') return <Badge tone="bad">{state}</Badge>
  if (state === 'Partly refused') return <Badge tone="warning">{state}</Badge>
  if (leftMs < renewalMs) return <Badge tone="warning">Expires in {durationText(leftMs)}</Badge>
  return <Badge tone={state === 'Live' ? 'good' : 'plain'}>{state}</Badge>
}

export function useVersions({ site, round }: SiteProps) {
  return useAnswer<SiteOverview>('/do/site', `name=${site.name}`, round, 30_000)
}
