// What all parts of a site's page get, and the state of a site in one word.

import { healthOfSite } from '../../../client/health/site-state.ts'
import { periodText } from '../../../client/operations/duration-text.ts'
import { renewalMs } from '../../../registry-contract/names/name-expiry.ts'
import type { ListedSite, SiteOverview } from '../../overviews/network-overview.ts'
import { Badge, type Tone } from '../controls/states.tsx'
import { useNetwork } from '../network/network-state.tsx'
import { useAnswer } from '../use-polling.tsx'
import { type Serving, servingOf } from './serving-state.ts'
import { useHealth } from './site-health.tsx'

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

/** Returns undefined for a site that is not published and has no problem. */
export function useServing(site: ListedSite): Serving | undefined {
  const { edges } = useNetwork()
  const { result } = useHealth()
  const health = result && healthOfSite(result.sites, site.name)
  return isPublished(site) || health?.reason ? servingOf(site.name, edges, health) : undefined
}

const problemTones: Readonly<Record<string, Tone>> = {
  Refused: 'bad',
  Failing: 'bad',
  'Stale copies': 'bad',
  Degraded: 'warning',
  'Not checked': 'warning',
  'Partly refused': 'warning',
}

export function SiteState({ site }: Pick<SiteProps, 'site'>) {
  const state = useServing(site)?.state ?? 'Not published'
  const leftMs = site.expiresAt - Date.now()
  if (leftMs < 0) return <Badge tone="bad">Expired</Badge>
  const tone = problemTones[state]
  if (tone !== undefined) return <Badge tone={tone}>{state}</Badge>
  if (leftMs < renewalMs) return <Badge tone="warning">Expires in {periodText(leftMs, 1)}</Badge>
  return <Badge tone={state === 'Live' ? 'good' : 'plain'}>{state}</Badge>
}

export function useVersions({ site, round }: SiteProps) {
  return useAnswer<SiteOverview>('/do/site', `name=${site.name}`, round, 30_000)
}
