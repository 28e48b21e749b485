// What the dashboard shows of edges, from their reports. Its server and its page both use it.

import type { EdgeStatus } from '../../base/api/edge.ts'
import type { CheckResult } from '../../client/checks/check-result.ts'
import { checkRunning } from '../../client/checks/check-running-edge.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'

export interface EdgeOverview {
  readonly number: number
  readonly address: string
  readonly httpPort: number
  readonly httpsPort: number
  /** Undefined if the edge does not answer. */
  readonly report: EdgeFigures | undefined
  /** True if a page hosted as a site cannot query this edge, so only `seen` is known. */
  readonly isUnread?: boolean
  /** Number of other edges that think that this one is alive, and of those that answer. */
  readonly seen: { readonly alive: number; readonly by: number }
}

export interface EdgeFigures {
  readonly version: string
  readonly startedAt: number
  readonly memoryBytes: number
  readonly content: Pick<EdgeStatus['content'], 'blocks' | 'bytes' | 'bytesMax'>
  readonly chain: Pick<EdgeStatus['chain'], 'height' | 'healthy' | 'behindMs'>
  readonly checks: readonly CheckResult[]
  readonly countries?: EdgeStatus['countries']
  /** Number of stored versions. */
  readonly sites: number
  readonly certificates: number
  readonly deniedSites: number
  /** The names of the refused sites. There are fewer than `deniedSites` if the edge did not list them all. */
  readonly deniedLabels: readonly string[]
  readonly closedPorts: readonly string[]
  /** Whether the edge is excluded from DNS because it sent other edges wrong data. */
  readonly isExcluded: boolean
  /** Total since the edge started. */
  readonly requests: number
  readonly queries: number
  /** Round-trip times to other edges, by address. */
  readonly rttMs: Readonly<Record<string, number>>
}

export interface NetworkOverview {
  readonly suffix: string
  readonly edges: readonly EdgeOverview[]
  /** A private network has no payments. */
  readonly isPrivate?: boolean
  /** Set if the server of the page is `inxt devnet`, which can kill and start the edges. */
  readonly isDevnet?: boolean
}

/** Whether the edge answers, or is alive for others if it cannot be queried. */
export function isUp({ report, isUnread = false, seen }: EdgeOverview): boolean {
  return report !== undefined || (isUnread && seen.alive > 0)
}

interface EdgeReport {
  readonly edge: Pick<NetworkEdge, 'number' | 'address' | 'httpPort' | 'httpsPort'>
  /** Undefined if the edge did not answer. */
  readonly status: EdgeStatus | undefined
  readonly deniedLabels?: readonly string[] | undefined
}

export function summarizeEdges(
  suffix: string,
  reports: readonly EdgeReport[],
  isPrivate: boolean,
): NetworkOverview {
  const edges = reports.map(report => overviewOf(report, reports, isPrivate))
  return { suffix, edges, ...(isPrivate && { isPrivate }) }
}

function overviewOf(
  { edge, status, deniedLabels = [] }: EdgeReport,
  reports: readonly EdgeReport[],
  isPrivate: boolean,
): EdgeOverview {
  const { number, address, httpPort, httpsPort } = edge
  const others = reports.flatMap(other => (other.edge === edge ? [] : (other.status?.members ?? [])))
  const views = others.filter(({ host }) => host === address)
  const by = reports.filter(other => other.edge !== edge && other.status !== undefined).length
  const alive = views.filter(({ standing }) => standing === 'alive').length
  return {
    number,
    address,
    httpPort,
    httpsPort,
    report: status && { ...figuresOf(status, isPrivate), deniedLabels },
    seen: { alive, by },
  }
}

function figuresOf(status: EdgeStatus, isPrivate: boolean): Omit<EdgeFigures, 'deniedLabels'> {
  const {
    version,
    startedAt,
    memoryBytes,
    content,
    chain,
    closedPorts = [],
    isExcluded = false,
    counts,
    members,
  } = status
  const sumOf = (pattern: RegExp): number =>
    Object.entries(counts).reduce((sum, [name, count]) => (pattern.test(name) ? sum + count : sum), 0)
  const rtts = members.flatMap(({ host, rttMs: { predicted, measured } }) => {
    const ms = predicted ?? measured
    return ms === null || host === status.address ? [] : [[host, ms] as const]
  })
  return {
    version,
    startedAt,
    memoryBytes,
    checks: checkRunning(status, isPrivate),
    countries: status.countries,
    sites: content.holds.length,
    certificates: status.certificates.held,
    deniedSites: content.deniedSites ?? 0,
    closedPorts,
    isExcluded,
    content: { blocks: content.blocks, bytes: content.bytes, bytesMax: content.bytesMax },
    chain: { height: chain.height, healthy: chain.healthy, behindMs: chain.behindMs },
    requests: counts['http.requests'] ?? 0,
    queries: sumOf(/^dns\.query\./),
    rttMs: Object.fromEntries(rtts),
  }
}
