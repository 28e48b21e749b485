// Asks edges which sites they refuse as unpaid. The chain does not know an edge's credit.

import { withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { unpaidText } from '../../base/text/unpaid-text.ts'
import { monitoringApi } from '../../services/monitoring/api.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { edgesInRegistry } from './registry-from-edges.ts'

export interface Refusal {
  readonly site: string
  readonly cause: string | undefined
  readonly edges: readonly string[]
  /** Whether no edge that has answered serves the site. */
  readonly isTotal: boolean
  readonly what: string
  readonly hint: string
}

const askedMax = 100
const timeoutMs = 1500

/** Returns one refusal for each site and cause. The edges that are `allowed` to bill are asked first. */
export async function findRefusals(
  chain: OpenChain,
  sites: readonly string[],
  allowed: readonly { readonly address: string | null }[] = [],
): Promise<Refusal[]> {
  if (sites.length === 0) return []
  const first = new Set(allowed.map(({ address }) => address))
  const all = (await edgesInRegistry(chain).catch(withoutFault)) ?? []
  all.sort((a, b) => Number(first.has(b.address)) - Number(first.has(a.address)))
  return askForRefusals(all, sites)
}

/** Only the edges that have just confirmed the version are asked, so that a dead one delays no publication. */
export async function unpaidWarnings(
  all: readonly EdgeEndpoint[],
  { name, edges }: { readonly name: string; readonly edges: readonly { readonly address: string }[] },
): Promise<string[]> {
  const asked = all.filter(edge => edges.some(({ address }) => address === edge.address))
  const refusals = await askForRefusals(asked, [name])
  return refusals.filter(needsAttention).map(({ what, hint }) => `Edge ${what}. ${hint}`)
}

async function askForRefusals(all: readonly EdgeEndpoint[], sites: readonly string[]): Promise<Refusal[]> {
  const asking = all.slice(0, askedMax).map(async edge => {
    const answer = await callEdge(edge, monitoringApi.condition, { timeoutMs }).catch(withoutFault)
    const causes = new Map(answer?.withdrawal.unpaidSites?.map((site, i) => [site, answer.unpaidCauses?.[i]]))
    return answer === undefined ? [] : { address: edge.address, causes }
  })
  const answers = (await Promise.all(asking)).flat()
  return sites.flatMap(site => {
    const refusing = answers.filter(({ causes }) => causes.has(site))
    const isTotal = refusing.length === answers.length
    return [...Map.groupBy(refusing, ({ causes }) => causes.get(site))].map(([cause, some]) => {
      const edges = some.map(({ address }) => address)
      const { reason, command } = unpaidText(cause, site, edges[0])
      const who = edges.length === 1 ? 'refuses' : `and ${edges.length - 1} more refuse`
      const what = `${edges[0]} ${who} ${site} as unpaid, because ${reason}`
      return { site, cause, edges, isTotal, what, hint: `Run \`${command}\`.` }
    })
  })
}

/** An owner pays only some edges of a large network, so it is normal that the others refuse. */
export function needsAttention({ cause = 'edge', isTotal }: Pick<Refusal, 'cause' | 'isTotal'>): boolean {
  return isTotal || cause !== 'edge'
}
