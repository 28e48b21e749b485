// Stops a publication that edges of an earlier release would disclose or could not serve. Those of 0.2.0 run public
// code only, and ignore `_proxy.json`.

import type { CID } from 'multiformats/cid'
import { fileText } from '../../base/bytes.ts'
import { Fault, upgradeFirstHint, withoutFault } from '../../base/fault.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { parseProxyFile, proxyFileBytesMax, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { redirectsBytesMax, tunnelIn } from '../../edge/sites/redirects.ts'
import { readRules, type SiteRules } from '../../edge/sites/rule-files.ts'
import { readBlocksFrom, readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { Network } from '../network-profile.ts'
import { type EdgeReport, edgeReports, requireLive } from '../status.ts'
import type { Delivery } from './store-copies.ts'

interface CodeRequest extends SelectionOptions {
  readonly network: Network
  readonly publicCode?: boolean | undefined
}

const earlierAmong = (reports: readonly EdgeReport[]): string[] =>
  reports.flatMap(({ edge, status }) => (status && !status.content.opensPrivateCode ? edge.address : []))

const earlierText = (addresses: readonly string[]): string =>
  `these edges run a release before 0.3.0: ${addresses.slice(0, 8).join(', ')}`

/**
 * Returns the addresses of the edges that would ignore the `_proxy.json` of a stored version. An edge that the site
 * does not admit counts too, because it answers whoever asks it. Faults: publish/discloses, content/*.
 */
export async function edgesIgnoringRules(
  { monitor, steps }: Delivery,
  root: CID,
  allowsEarlierEdges: boolean,
): Promise<string[]> {
  const earlier = earlierAmong(await edgeReports({ edges: monitor.live() }))
  if (earlier.length === 0) return []
  using blocks = readBlocksFrom(monitor.live())
  const bytes = await readSiteFile(blocks.get, root, proxyFileName, proxyFileBytesMax)
  if (bytes === undefined) return []
  const what = `${earlierText(earlier)}. They ignore ${proxyFileName}`
  if (!allowsEarlierEdges && protectsVisitors(fileText(bytes)))
    throw new Fault('publish/discloses', what, {
      meaning:
        'Its passwords, lists of addresses and exceptions from the cache would not apply there. The site is unchanged.',
      hint: `${upgradeFirstHint} Or accept that with --allow-earlier-edges.`,
    })
  await steps.note(what)
  return earlier
}

/** Returns whether a `_proxy.json` keeps visitors out, or their responses apart. An invalid one closes the site. */
export function protectsVisitors(text: string): boolean {
  const { settings } = parseProxyFile(text)
  if (settings === undefined || settings.access.length > 0) return true
  return settings.cache.some(rule => rule.bypass || rule.bypassCookies.length + rule.keyCookies.length > 0)
}

/** Faults: publish/discloses, publish/unsupported, net/unreachable. */
export async function isCodePrivate(request: CodeRequest): Promise<boolean> {
  const earlier = earlierAmong(requireLive(await edgeReports(request.network)))
  if (earlier.length === 0) return request.publicCode !== true
  const what = earlierText(earlier)
  if (request.generated?.has(optionsFile))
    throw new Fault('publish/unsupported', `${what}. They cannot run the functions of other hosts`, {
      hint: upgradeFirstHint,
    })
  if (request.publicCode) return false
  throw new Fault('publish/discloses', `${what}. They cannot run encrypted code`, {
    meaning: 'Without encryption, anyone could read the code and the files that it guards. Nothing was sent.',
    hint: `${upgradeFirstHint} Or accept that with --public-code.`,
  })
}

/** Stops a version that would fail at an edge of 0.4.0. Fault publish/unsupported. */
export async function requireSupported(
  {
    network,
    allowEarlierEdges,
  }: { readonly network: Network; readonly allowEarlierEdges?: boolean | undefined },
  get: GetBlock,
  root: CID,
): Promise<void> {
  if (allowEarlierEdges) return
  const read = (name: string) => readSiteFile(get, root, name, redirectsBytesMax).catch(withoutFault)
  const [redirects, proxy] = [await read('_redirects'), await read(proxyFileName)]
  const files = { ...(redirects && { _redirects: redirects }), ...(proxy && { [proxyFileName]: proxy }) }
  const feature = newFeatureOf(readRules(files).rules)
  if (feature === undefined) return
  const earlier = (await edgeReports(network)).filter(({ status }) => status && !status.content.enforcesRules)
  if (earlier.length === 0) return
  const addresses = earlier
    .slice(0, 8)
    .map(({ edge }) => edge.address)
    .join(', ')
  throw new Fault(
    'publish/unsupported',
    `these edges run release 0.4.0 or earlier, which lacks ${feature}: ${addresses}`,
    {
      meaning: 'Their visitors would get errors. The site is unchanged.',
      hint: 'Upgrade them first, or accept that with --allow-earlier-edges.',
    },
  )
}

/** Names what the rule files use that release 0.4.0 lacks. */
export function newFeatureOf({ redirects, proxy }: SiteRules): string | undefined {
  const listed = [...(proxy?.origins.values() ?? [])]
  if ([...redirects.origins, ...listed.flatMap(({ fallbacks }) => fallbacks)].some(tunnelIn))
    return 'tunnels as origins'
  return listed.some(({ buffer }) => buffer !== undefined) ? `"buffer" in ${proxyFileName}` : undefined
}
