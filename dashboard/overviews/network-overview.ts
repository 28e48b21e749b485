// What the dashboard shows of a network: the reports of its edges in short, and the versions of a site.

import type { EdgeStatus } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { type EdgeReport, edgeReports } from '../../client/edges/status.ts'
import type { Network } from '../../client/network/network-profile.ts'
import type { FileChange } from '../../client/publish/compare-versions.ts'
import type { PublicationPlan } from '../../client/publish/dry-run.ts'
import type { DescribedVersion, SitePreview } from '../../client/publish/version-history.ts'
import type { Sites, TeamRole } from '../../registry-contract/names/team-change.ts'
import { monitoringApi } from '../../services/monitoring/api.ts'
import { type NetworkOverview, summarizeEdges } from './edge-summaries.ts'
import type { AccountSite } from './site-pages.ts'

export interface ListedSite extends AccountSite {
  /** URL that works in a browser on this machine. */
  readonly url: string | null
}

/** The size is null if no edge has the version. */
type Sized<Version> = Version & { readonly bytes: number | null }

export interface SiteOverview {
  readonly name: string
  /** Newest first. */
  readonly versions: readonly Sized<DescribedVersion>[]
  /** Versions that were never live, newest first. */
  readonly previews: readonly Sized<SitePreview & { readonly publishedAt: number }>[]
  /** Addresses of the edges that store the complete live version. */
  readonly holders: readonly string[]
}

export interface DomainOverview {
  readonly domain: string
  /** Whether the domain is delegated to the requesting account's name servers. */
  readonly isServed: boolean
  /** Whether a team has added the domain, so that the edges answer for it without a confirmation. */
  readonly isAdded: boolean
  /** Addresses in the records of a delegated domain that belong to no edge. */
  readonly otherServers: readonly string[]
  /** Continues the sentence that begins with the domain. */
  readonly state: string
  /** Name servers to enter at the registrar. */
  readonly nameServers: readonly { readonly host: string; readonly addresses: readonly string[] }[]
  /** Alternative records that let the domain stay at its DNS provider. */
  readonly records: readonly { readonly name: string; readonly type: string; readonly data: string }[]
  /** Whether the edges answer for the domain because TXT records confirm the claim. */
  readonly isConfirmedByText: boolean
  /** DNSSEC problem, phrased to continue the same sentence. */
  readonly securityProblem: string | null
}

/** The wallet file of the machine that serves the dashboard. */
export interface LocalWallet {
  /** In lower case. */
  readonly address: string
  /** False for devnets and private networks. */
  readonly isEncrypted: boolean
}

/** What a member of a private network's team may do. */
export interface TeamRights {
  readonly role: TeamRole
  readonly sites: Sites
  /** Domains in addition to those of the sites. */
  readonly domains?: readonly string[]
  /** Accounts of the keys that the member can revoke regardless of role. */
  readonly keys: readonly string[]
}

/** The account that has signed in to the dashboard. */
export interface VisitorOverview {
  /** In lower case. */
  readonly address: string
  /** For a device, the account of its member. Otherwise the same as `address`. */
  readonly member: string
  readonly ethWei: string
  readonly inxtWei: string
  /** Addresses of the edges that the account owns or runs. */
  readonly edges: readonly string[]
  /** Addresses of the edges on the dashboard's machine that the visitor may check and change. */
  readonly servers: readonly string[]
  /** Whether the visitor signed in with that machine's wallet file. */
  readonly isLocal: boolean
  /** Member names of a private network, by account. */
  readonly members: Readonly<Record<string, string>>
  /** Like `members`, plus former members, devices and keys. */
  readonly names: Readonly<Record<string, string>>
  /** Null unless the account is a member of a private network that is a team. */
  readonly rights: TeamRights | null
}

/** The changes and the cost of a publication, before anything is spent. */
export interface PlanOverview
  extends Pick<
    PublicationPlan,
    'files' | 'bytes' | 'ownership' | 'refusal' | 'foldersWithoutIndex' | 'ruleNotes'
  > {
  readonly name: string
  readonly gasWei: string
  readonly rentWei: string
  /** Content hash of the version that was live, or null for a free name. Any other one stops the publication. */
  readonly comparedWith: string | null
  readonly changes: readonly FileChange[]
  /** Paths of files that are not published. */
  readonly skipped: readonly string[]
}

export async function networkOverview(
  network: Network,
  shown = (status: EdgeStatus) => status,
): Promise<NetworkOverview> {
  const found = (await edgeReports(network)).map(one => ({ ...one, status: one.status && shown(one.status) }))
  const reports = await Promise.all(found.map(withDeniedLabels))
  return summarizeEdges(network.suffix, reports, network.addresses?.builtIn !== undefined)
}

const timeoutMs = 3000

/** The status only counts the sites that the operator refuses. */
async function withDeniedLabels(report: EdgeReport) {
  if (!report.status?.content.deniedSites) return report
  const condition = await callEdge(report.edge, monitoringApi.condition, { timeoutMs }).catch(withoutFault)
  return { ...report, deniedLabels: condition?.withdrawal.deniedSites }
}
