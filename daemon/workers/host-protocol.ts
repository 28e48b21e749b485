// What the main thread (share-hosts.ts) tells workers (host-table.ts) about hosts and sites.

import type { Epoch } from '../../base/io/threads/leased-answers.ts'
import { topic } from '../../base/io/threads/link.ts'
import type { Sites } from '../../edge/dependencies.ts'
import type { DomainSites } from '../../services/domains/domain-sites.ts'

export interface SiteRecord {
  readonly found: ReturnType<Sites['find']>
  readonly unpaidCause?: string | undefined
  /** Whether requests wait for the next record, because a new version is being fetched. */
  readonly isPending: boolean
  readonly earlierCode?: ReturnType<Required<Sites>['earlierCode']>
  readonly earlierRoots: readonly string[]
  readonly rules?: ReturnType<Required<Sites>['rulesOf']>
  /** Key of the data of the present owner. */
  readonly tenure: string
  /** End of the term, by the system clock. */
  readonly expiresAt: number
}

export interface NetworkFacts {
  readonly isTeam: boolean
  readonly isStale: boolean
  readonly tunnelHosts: readonly string[]
}

/** An entry without a value is deleted. */
export interface HostChanges {
  readonly sites?: readonly (readonly [label: string, record: SiteRecord | undefined])[]
  readonly domains?: readonly (readonly [domain: string, sites: DomainSites | undefined])[]
  readonly facts?: NetworkFacts
  readonly edgeAddresses?: readonly string[]
}

export const sharedHostMemory = topic<undefined, { epoch: Epoch; names: SharedArrayBuffer }>('hosts.memory')
export const hostsChanged = topic<HostChanges & { readonly epoch: number }>('hosts.changed')
/** The record comes with `hostsChanged`, so that it cannot overtake a later one. */
export const wantSite = topic<string>('hosts.want')
