// Asks edges which of an owner's sites they refuse as unpaid. The chain does not know an edge's credit.

import { edgeApi } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { edgesInRegistry } from '../registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { AccountState } from './account-overview.ts'

const askedMax = 100
const timeoutMs = 1500

/** Returns a warning for each edge that refuses a site. The edges that may bill the account are asked first. */
export async function refusalWarnings(
  chain: OpenChain,
  { names = [], edges }: AccountState,
): Promise<string[]> {
  if (names.length === 0) return []
  const allowed = new Set(edges.map(({ address }) => address))
  const all = (await edgesInRegistry(chain).catch(withoutFault)) ?? []
  all.sort((a, b) => Number(allowed.has(b.address)) - Number(allowed.has(a.address)))
  const warnings = all.slice(0, askedMax).map(async edge => {
    const answer = await callEdge(edge, edgeApi.condition, { timeoutMs }).catch(withoutFault)
    const unpaid = new Set(answer?.withdrawal.unpaidSites)
    const sites = names.flatMap(({ name }) => (unpaid.has(name) ? name : []))
    if (sites.length === 0) return []
    const remedy = allowed.has(edge.address)
      ? 'Compare its use with its cap and the balance: `inxt account review`.'
      : `To pay it, use \`inxt account allow ${edge.address}\`.`
    return `Edge ${edge.address} refuses ${sites.join(', ')} as unpaid. ${remedy}`
  })
  return (await Promise.all(warnings)).flat()
}
