// What the dashboard shows of a network: the reports of its edges in short, and the versions of a site.

import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { Network } from '../../client/network-profile.ts'
import type { FileChange } from '../../client/publish/compare-versions.ts'
import type { PublicationPlan } from '../../client/publish/dry-run.ts'
import type { DescribedVersion, SitePreview } from '../../client/publish/version-history.ts'
import { type EdgeReport, edgeReports } from '../../client/status.ts'
import type { Sites, TeamRole } from '../../registry-contract/names/team-change.ts'
import { type NetworkOverview, summarizeEdges } from './edge-summaries.ts'
import type { AccountSite } from './site-pages.ts'

export interface ListedSite extends AccountSite {
  /** A browser of this machine can open it. */
  readonly url: string | null
}

/** The size is null if no edge has the version. */
type Sized<Version> = Version & { readonly bytes: number | null }

export interface SiteOverview {
  readonly name: string
  /** The newest version is first. */
  readonly versions: readonly Sized<DescribedVersion>[]
  /** These were never live. The newest is first. */
  readonly previews: readonly Sized<SitePreview & { readonly publishedAt: number }>[]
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
  /** With these records instead, the domain stays at its DNS provider. */
  readonly records: readonly { readonly name: string; readonly type: string; readonly data: string }[]
  /** The edges answer for the domain, because such records confirm the claim. */
  readonly isConfirmedByText: boolean
  /** It says what is wrong with DNSSEC, and continues the same sentence. */
  readonly securityProblem: string | null
}

/** The wallet file of the machine that serves the dashboard. */
export interface LocalWallet {
  /** The address is in lower case. */
  readonly address: string
  /** The keys of devnets and private networks are not encrypted. */
  readonly isEncrypted: boolean
}

/** What a member of a private network's team may do. */
export interface TeamRights {
  readonly role: TeamRole
  readonly sites: Sites
  /** The member can revoke the keys with these accounts, whatever its role. */
  readonly keys: readonly string[]
}

/** The account that has signed in to the dashboard. */
export interface VisitorOverview {
  /** The address is in lower case. */
  readonly address: string
  readonly ethWei: string
  readonly inxtWei: string
  /** The account owns or runs the edges at these addresses. */
  readonly edges: readonly string[]
  /** The visitor may check and change the edges at these addresses, which run on the machine of the dashboard. */
  readonly servers: readonly string[]
  /** The visitor has signed in with the wallet file of that machine. */
  readonly isLocal: boolean
  /** A private network has names for the accounts of its members. */
  readonly members: Readonly<Record<string, string>>
  /** It also has the names of former members and of keys. */
  readonly names: Readonly<Record<string, string>>
  /** It is null unless the account is a member of a private network that is a team. */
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
  /** Only the first changes are listed. `changed` counts all of them. */
  readonly changes: readonly FileChange[]
  readonly changed: number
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
  const condition = await callEdge(report.edge, edgeApi.condition, { timeoutMs }).catch(withoutFault)
  return { ...report, deniedLabels: condition?.withdrawal.deniedSites }
}
