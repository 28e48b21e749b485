// `inxt doctor NAME`: checks a name and its site as readers meet them: on chain, in the DNS of each edge, and by HTTP.

import { edgeApi } from '../../base/api/edge.ts'
import { type Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { neverExpires, renewalMs } from '../../base/text/name-expiry.ts'
import type { CheckResult } from '../../client/check-result.ts'
import type { Network, NetworkEdge } from '../../client/network-profile.ts'
import { liveVersion } from '../../client/publish/follow-source.ts'
import { followsText } from '../../client/publish/point-name.ts'
import { collectReceipts } from '../../client/publish/receipts.ts'
import { copiesNeeded } from '../../client/publish/store-copies.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { listed } from './publication-options.ts'

const dayMs = 86_400_000
const pageBytesMax = 16 * 1024 * 1024
const pageMs = 15_000
const refusalHint = "The site is on the operator's deny list there. Only the operator can change that."

export async function checkSite(chain: OpenChain, network: Network, name: string): Promise<CheckResult[]> {
  const { expiresAt, contenthash } = await readName(chain.reader, chain.addresses, name)
  const days = Math.floor((expiresAt - (await chain.reader.now()) * 1000) / dayMs)
  if (expiresAt === 0 || days < 0) {
    const what = expiresAt === 0 ? `${name} is not registered` : `the registration of ${name} has ended`
    const hint = expiresAt === 0 ? `inxt publish FOLDER ${name}` : `inxt name renew ${name}`
    return [{ name: 'name', state: 'failed', what, hint }]
  }
  const isShort = days * dayMs < renewalMs
  const results: CheckResult[] = [
    {
      name: 'name',
      state: isShort ? 'warning' : 'ok',
      what: `${name} is registered${neverExpires(expiresAt) ? '' : ` for ${days} more days`}`,
      hint: isShort ? `inxt name renew ${name}` : '',
    },
  ]
  const root = await liveVersion(network.edges, name, contenthash)
  if (root === undefined) {
    const what =
      contenthash === '0x' || followsText(contenthash)
        ? `${name} has no site`
        : `${name} points to content that edges do not serve`
    return [...results, { name: 'version', state: 'failed', what, hint: `inxt publish FOLDER ${name}` }]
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
  return [
    { name: 'chain', state: 'failed', what: message, hint },
    await pageResult(edges, `${name}.${suffix}`),
  ]
}

async function pageResult(edges: readonly NetworkEdge[], host: string): Promise<CheckResult> {
  const failed = await failingPages(edges, host)
  const hint = [...new Set(failed.map(({ status }) => pageHint(status)))].join(' ')
  const addresses = failed.map(({ address }) => address)
  return edgesResult('page', edges, addresses, 'send the start page', hint)
}

function pageHint(status: number | undefined): string {
  if (status === undefined) return 'An edge did not answer: inxt status'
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
  if (failing.length === 0) return { name, state: 'ok', what, hint: '' }
  const state = failing.length === edges.length ? 'failed' : 'warning'
  return { name, state, what: `${what}; not ${listed(failing)}`, hint }
}

async function storageResult(
  [edge]: readonly NetworkEdge[],
  root: string,
  site: string,
  needed: number,
): Promise<CheckResult> {
  const { holders } = await callEdge(edge!, edgeApi.holders, { params: { cid: root } }).catch(error => {
    if (isFault(error)) return { holders: [] }
    throw error
  })
  const what = holders.length === 1 ? '1 edge stores all files' : `${holders.length} edges store all files`
  if (holders.length >= needed) return { name: 'storage', state: 'ok', what, hint: '' }
  const state = holders.length === 0 ? 'failed' : 'warning'
  return { name: 'storage', state, what, hint: `Publish the site again: inxt publish FOLDER ${site}` }
}

interface FailedPage {
  readonly address: string
  /** It is undefined if the edge did not answer. */
  readonly status: number | undefined
}

async function failingPages(edges: readonly NetworkEdge[], host: string): Promise<FailedPage[]> {
  const client = createHttpClient({ connectionsMax: 1 })
  const ask = async ({ address, httpPort }: NetworkEdge): Promise<FailedPage[]> => {
    const request = { headers: { host }, bytesMax: pageBytesMax, totalMs: pageMs }
    const answer = await client.request(`http://${address}:${httpPort}/`, request).catch(() => undefined)
    return answer !== undefined && answer.status < 400 ? [] : [{ address, status: answer?.status }]
  }
  try {
    return (await Promise.all(edges.map(ask))).flat()
  } finally {
    client.close()
  }
}
