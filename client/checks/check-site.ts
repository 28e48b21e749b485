// Checks a name and its site: on chain, in the stores of the edges, and along the visitor's path.

import { edgeApi } from '../../base/api/edge.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { dayMs } from '../../base/time-units.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { neverExpires, renewalMs } from '../../registry-contract/names/name-expiry.ts'
import { targetKinds } from '../../services/health/api/health.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { liveVersion } from '../publish/live-version.ts'
import { followsText } from '../publish/point-name.ts'
import { collectReceipts } from '../publish/receipts.ts'
import { copiesNeeded } from '../publish/store-copies.ts'
import { readAccess } from '../publish/version-access.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { checkNetwork, type NetworkCheck, type NetworkCheckOptions, withChain } from './check-network.ts'
import {
  type CheckResult,
  type Checks,
  failed,
  notApplicable,
  notChecked,
  nothingFound,
  ok,
  orElse,
  warning,
} from './check-result.ts'
import { checkStores, mayFailStores } from './check-stores.ts'
import { forPublisher } from './edges.ts'
import { checkExposedFiles } from './exposed-files.ts'
import { checkFunctionRuntime } from './function-runtime.ts'
import { checkHostRules } from './host-rules.ts'
import { findUnnamed } from './named-edges.ts'
import { affecting, leavingUnknown, summarise } from './verdict.ts'

const refusalHint = "The site is on the operator's deny list there. Only the operator can change that."

export async function checkSite(options: NetworkCheckOptions, site: string): Promise<CheckResult[]> {
  const { network, chain } = options
  const { edges } = network
  const [own, ofNetwork] = await Promise.all([
    withChain(chain, 'name', chain => checkName(chain, edges, site)),
    checkNetwork({ ...options, site }),
  ])
  // Without a version, the visitor's path would only repeat that.
  const hasFailed = own.some(({ state }) => state === 'failed')
  const shown = ofNetwork.checks.filter(
    ({ name }) => !hasFailed || [...targetKinds, 'edges', 'changes', 'chain'].includes(name),
  )
  const behindPages = hasFailed ? notApplicable : await checkBehindPages(options, ofNetwork)
  return [
    ...own.map(result => affecting('readers', result)),
    ...shown,
    ...behindPages,
    ...(await checkRules(options, ofNetwork)),
  ]
}

/** Checks the network, or the domain in `options`, together with the stores and functions of the visited sites. */
export async function checkWithSites(options: NetworkCheckOptions): Promise<CheckResult[]> {
  const ofNetwork = await checkNetwork(options)
  const isNeeded = options.domain !== undefined || ofNetwork.reports.some(mayFailStores)
  const behindPages = isNeeded ? await checkBehindPages(options, ofNetwork) : nothingFound
  return [...ofNetwork.checks, ...behindPages, ...(await checkRules(options, ofNetwork))]
}

async function checkRules({ chain }: NetworkCheckOptions, { reports, sites }: NetworkCheck): Promise<Checks> {
  if (isFault(chain)) return notApplicable
  const live = reports.flatMap(({ edge, status }) => (status ? edge : []))
  const results = await Promise.all(
    sites.flatMap(site => [checkHostRules(chain, live, site), checkExposedFiles(chain, live, site)]),
  )
  return orElse(results.flat(), nothingFound)
}

/** Checks what a static start page does not need. */
async function checkBehindPages(
  options: NetworkCheckOptions,
  { reports, sites }: NetworkCheck,
): Promise<Checks> {
  const noRuntime = checkFunctionRuntime(reports)
  const isOnServer = options.viewpoint.ownAddress !== undefined
  const check = async (site: string): Promise<Checks> => {
    const usesFunctions = () => hasFunctions(options, site).catch(withoutFault)
    const stores = await checkStores(reports, site, usesFunctions)
    if (noRuntime === undefined) return stores
    const isUsed = await usesFunctions()
    if (isUsed === false) return stores
    return [
      isUsed ? affecting('readers', { ...noRuntime, state: 'failed' }) : leavingUnknown('readers', noRuntime),
      ...stores,
    ]
  }
  const results = (await Promise.all(sites.map(check))).flat()
  const distinct = summarise('store', results, '')
  return orElse(isOnServer ? distinct : distinct.map(forPublisher), nothingFound)
}

/** Faults: chain/*, content/*. */
async function hasFunctions(
  { chain, network: { edges } }: NetworkCheckOptions,
  name: string,
): Promise<boolean> {
  if (isFault(chain)) throw chain
  const { contenthash } = await readName(chain.reader, chain.addresses, name)
  const root = await liveVersion(edges, name, contenthash)
  if (root === undefined) return false
  using blocks = readBlocksFrom(edges, chain)
  return (await readAccess(blocks.get, parseCid(root))).hasFunctions
}

async function checkName(chain: OpenChain, edges: readonly NetworkEdge[], name: string): Promise<Checks> {
  const { expiresAt, contenthash } = await readName(chain.reader, chain.addresses, name)
  const days = Math.floor((expiresAt - (await chain.reader.now()) * 1000) / dayMs)
  const publish = `inxt publish FOLDER ${name}`
  const renew = `inxt name renew ${name}`
  if (expiresAt === 0) return [failed('name', `${name} is not registered`, publish)]
  if (days < 0) return [failed('name', `the registration of ${name} has expired`, renew)]
  const term = `${name} is registered${neverExpires(expiresAt) ? '' : ` for ${days} more days`}`
  const results: [CheckResult, ...CheckResult[]] = [
    days * dayMs < renewalMs ? warning('name', term, renew) : ok('name', term),
  ]
  const root = await liveVersion(edges, name, contenthash)
  if (root === undefined) {
    const what =
      contenthash === '0x' || followsText(contenthash)
        ? `${name} has no site`
        : `${name} points to content that edges do not serve`
    return [...results, failed('version', what, publish)]
  }
  const { withoutReceipt, refusedBy } = await collectReceipts(edges, name, root)
  const live = edges.filter(({ address }) => !withoutReceipt.includes(address))
  const willing = edges.filter(({ address }) => !refusedBy.includes(address))
  const late = withoutReceipt.filter(address => !refusedBy.includes(address))
  if (refusedBy.length > 0)
    results.push(edgesResult('operators', edges, refusedBy, 'accept the site', refusalHint))
  if (willing.length > 0)
    results.push(edgesResult('version', willing, late, 'serve the live version', 'inxt status'))
  if (live.length === 0) return results
  const unnamed = await findUnnamed(live, name)
  // The owner's `_edges` may be the reason. The check of the edges warns of their faults.
  if (unnamed.length > 0)
    results.push(
      ok('selection', `DNS does not list ${unnamed.slice(0, 8).join(', ')}; see \`inxt why ${name}\``),
    )
  results.push(
    ...(await checkPaths(
      live.filter(({ address }) => unnamed.includes(address)),
      name,
    )),
  )
  return [...results, await storageResult(live, root, name, copiesNeeded(edges.length))]
}

/** Asks the edges that DNS leaves out whether they have left the site because of a path. */
async function checkPaths(edges: readonly NetworkEdge[], name: string): Promise<CheckResult[]> {
  const check = async (edge: NetworkEdge): Promise<Checks> => {
    const answer = await callEdge(edge, edgeApi.why, { query: { name }, timeoutMs: 3000 }).catch(withoutFault)
    if (answer === undefined)
      return [notChecked('paths', `${edge.address} does not say why DNS leaves it out`)]
    if (answer.failingPath === undefined) return nothingFound
    const path = printableText(answer.failingPath.slice(0, 100))
    const hint = `Check that ${edge.address} can reach the site's origins and run its functions.`
    return [warning('paths', `${path} fails at ${edge.address} and works at other edges`, hint)]
  }
  return (await Promise.all(edges.slice(0, 8).map(check))).flat()
}

/** Some edges may fail: visitors are sent to the others. */
function edgesResult(
  name: string,
  edges: readonly NetworkEdge[],
  failing: readonly string[],
  does: string,
  hint: string,
): CheckResult {
  const what = `${edges.length - failing.length} of ${edges.length} edges ${does}`
  if (failing.length === 0) return ok(name, what)
  return (failing.length === edges.length ? failed : warning)(
    name,
    `${what}; not ${failing.slice(0, 8).join(', ')}`,
    hint,
  )
}

async function storageResult(
  [edge, ...others]: readonly NetworkEdge[],
  root: string,
  site: string,
  needed: number,
): Promise<CheckResult> {
  const { holders } =
    (await callEdge(edge!, edgeApi.holders, { params: { cid: root } }).catch(withoutFault)) ?? {}
  if (holders === undefined)
    return notChecked('storage', `${edge!.address} does not say which edges store the files`)
  const what = holders.length === 1 ? '1 edge stores all files' : `${holders.length} edges store all files`
  if (holders.length >= needed) return ok('storage', what)
  const publish = 1 + others.length < needed ? 'When more edges work, publish' : 'Publish'
  const hint = `${publish} the site again: inxt publish FOLDER ${site}`
  return (holders.length === 0 ? failed : warning)('storage', what, hint)
}
