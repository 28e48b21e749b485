// `inxt doctor NAME`: checks a name and its site as readers meet them: on chain, in the DNS of each edge, and by HTTP.

import { edgeApi } from '../../base/api/edge.ts'
import { type Fault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { neverExpires, renewalMs } from '../../base/text/name-expiry.ts'
import type { CheckResult } from '../../client/check-result.ts'
import { failed, ok, warning } from '../../client/check-result.ts'
import type { Network, NetworkEdge } from '../../client/network-profile.ts'
import { liveVersion } from '../../client/publish/follow-source.ts'
import { followsText } from '../../client/publish/point-name.ts'
import { collectReceipts } from '../../client/publish/receipts.ts'
import { requestStartPage } from '../../client/publish/start-page.ts'
import { copiesNeeded } from '../../client/publish/store-copies.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { listed } from './publication-options.ts'

const dayMs = 86_400_000
const refusalHint = "The site is on the operator's deny list there. Only the operator can change that."

export async function checkSite(chain: OpenChain, network: Network, name: string): Promise<CheckResult[]> {
  const { expiresAt, contenthash } = await readName(chain.reader, chain.addresses, name)
  const days = Math.floor((expiresAt - (await chain.reader.now()) * 1000) / dayMs)
  const publish = `inxt publish FOLDER ${name}`
  const renew = `inxt name renew ${name}`
  if (expiresAt === 0) return [failed('name', `${name} is not registered`, publish)]
  if (days < 0) return [failed('name', `the registration of ${name} has ended`, renew)]
  const term = `${name} is registered${neverExpires(expiresAt) ? '' : ` for ${days} more days`}`
  const results = [days * dayMs < renewalMs ? warning('name', term, renew) : ok('name', term)]
  const root = await liveVersion(network.edges, name, contenthash)
  if (root === undefined) {
    const what =
      contenthash === '0x' || followsText(contenthash)
        ? `${name} has no site`
        : `${name} points to content that edges do not serve`
    return [...results, failed('version', what, publish)]
  }
  const { edges } = network
  const { withoutReceipt, refusedBy } = await collectReceipts(edges, name, root)
  const live = edges.filter(({ address }) => !withoutReceipt.includes(address))
  const willing = edges.filter(({ address }) => !refusedBy.includes(address))
  const late = withoutReceipt.filter(address => !refusedBy.includes(address))
  if (refusedBy.length > 0)
    results.push(edgesResult('operators', edges, refusedBy, 'accept the site', refusalHint))
  if (willing.length > 0)
    results.push(edgesResult('version', willing, late, 'serve the version on chain', 'inxt status'))
  if (live.length === 0) return results
  results.push(await storageResult(live, root, name, copiesNeeded(edges.length)))
  return [...results, await pageResult(live, `${name}.${network.suffix}`)]
}

/** The name and its version cannot be compared with the chain then, but the edges may still serve it. */
export async function checkSiteWithoutChain(
  { message }: Fault,
  { edges, suffix }: Network,
  name: string,
): Promise<CheckResult[]> {
  const hint = 'Edges serve the names that they know. Changes wait until the chain answers.'
  return [failed('chain', message, hint), await pageResult(edges, `${name}.${suffix}`)]
}

async function pageResult(edges: readonly NetworkEdge[], host: string): Promise<CheckResult> {
  const pages = await Promise.all(
    edges.map(async edge => ({ ...edge, ...(await requestStartPage(edge, host)) })),
  )
  const failing = pages.filter(({ status }) => status === null || status >= 400)
  const hint = [...new Set(failing.map(({ status }) => pageHint(status)))].join(' ')
  const addresses = failing.map(({ address }) => address)
  return edgesResult('page', edges, addresses, 'send the start page', hint)
}

function pageHint(status: number | null): string {
  if (status === null) return 'An edge did not answer: inxt status'
  if (status === 404) return 'Does the site have an index.html?'
  if (status === 451)
    return "Status 451: the page is on the operator's deny list, unless a rule of the site sends this status."
  return `The start page has status ${status}. Open it to read the reason.`
}

/** Some edges may fail: readers are sent to the others. */
function edgesResult(
  name: string,
  edges: readonly NetworkEdge[],
  failing: readonly string[],
  does: string,
  hint: string,
): CheckResult {
  const what = `${edges.length - failing.length} of ${edges.length} edges ${does}`
  if (failing.length === 0) return ok(name, what)
  return (failing.length === edges.length ? failed : warning)(name, `${what}; not ${listed(failing)}`, hint)
}

async function storageResult(
  [edge]: readonly NetworkEdge[],
  root: string,
  site: string,
  needed: number,
): Promise<CheckResult> {
  const { holders = [] } =
    (await callEdge(edge!, edgeApi.holders, { params: { cid: root } }).catch(withoutFault)) ?? {}
  const what = holders.length === 1 ? '1 edge stores all files' : `${holders.length} edges store all files`
  if (holders.length >= needed) return ok('storage', what)
  const hint = `Publish the site again: inxt publish FOLDER ${site}`
  return (holders.length === 0 ? failed : warning)('storage', what, hint)
}
