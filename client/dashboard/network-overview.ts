// What the dashboard shows of a network: the reports of its edges in short, and the versions of a site.

import type { Network } from '../network-profile.ts'
import type { FileChange } from '../publish/compare-versions.ts'
import type { PublicationPlan } from '../publish/dry-run.ts'
import type { SiteVersion } from '../publish/version-history.ts'
import { edgeReports } from '../status.ts'
import { type NetworkOverview, summarizeEdges } from './edge-summaries.ts'

export interface SiteOverview {
  readonly name: string
  /** The newest version is first. */
  readonly versions: readonly SiteVersion[]
  /** These were published from this machine and were never live. The newest is first. */
  readonly previews: readonly { readonly cid: string; readonly publishedAt: number }[]
  /** The edges at these addresses store all of the live version. */
  readonly holders: readonly string[]
}

export interface DomainOverview {
  readonly domain: string
  /** The domain is delegated to the name servers of the account that asks. */
  readonly isServed: boolean
  /** Continues the sentence that begins with the domain. */
  readonly state: string
  /** The owner enters these at the registrar of the domain. */
  readonly nameServers: readonly { readonly host: string; readonly addresses: readonly string[] }[]
}

/** The wallet file of the machine that serves the dashboard. */
export interface LocalWallet {
  /** The address is in lower case. */
  readonly address: string
  /** The keys of devnets and private networks are not encrypted. */
  readonly isEncrypted: boolean
}

/** The account that has signed in to the dashboard. */
export interface VisitorOverview {
  /** The address is in lower case. */
  readonly address: string
  readonly ethWei: string
  readonly inxtWei: string
  /** The account owns or runs the edges at these addresses. */
  readonly edges: readonly string[]
}

/** The changes and the cost of a publication, before anything is spent. */
export interface PlanOverview {
  readonly name: string
  readonly files: number
  readonly bytes: number
  readonly ownership: PublicationPlan['ownership']
  readonly gasWei: string
  readonly rentWei: string
  /** Only the first changes are listed. `changed` counts all of them. */
  readonly changes: readonly FileChange[]
  readonly changed: number
  /** Paths of files that are not published. */
  readonly skipped: readonly string[]
  readonly foldersWithoutIndex: readonly string[]
  readonly ruleNotes: readonly string[]
}

export async function networkOverview(network: Network): Promise<NetworkOverview> {
  const overview = summarizeEdges(network.suffix, await edgeReports(network))
  return network.addresses?.builtIn ? { ...overview, isPrivate: true } : overview
}
