// Stops a publication that edges of an earlier release would disclose or could not serve. Those of 0.2.0 run public
// code only, and ignore `_proxy.json`.

import type { CID } from 'multiformats/cid'
import type { Feature } from '../../base/api/features.ts'
import { fileText } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { parseProxyFile, proxyFileBytesMax, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { redirectsBytesMax, tunnelIn } from '../../edge/sites/redirects.ts'
import { readRules, type SiteRules } from '../../edge/sites/rule-files.ts'
import { missingFeature, readFeatures, requireFeature } from '../edge-features.ts'
import { readBlocksFrom, readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { Network } from '../network-profile.ts'
import { edgeReports, requireLive } from '../status.ts'
import type { Delivery } from './store-copies.ts'

interface CodeRequest extends SelectionOptions {
  readonly network: Network
  readonly publicCode?: boolean | undefined
}

const override = '--allow-earlier-edges'

/**
 * Returns the addresses of the edges that would ignore the `_proxy.json` of a stored version. An edge that the site
 * does not admit counts too, because it answers whoever asks it. Faults: publish/discloses, content/*.
 */
export async function edgesIgnoringRules(
  { monitor, steps }: Delivery,
  root: CID,
  allowsEarlierEdges: boolean,
): Promise<readonly string[]> {
  const reports = monitor.live().map(edge => ({ edge, status: monitor.statusOf(edge) }))
  const missing = missingFeature(reports, 'proxy-file')
  if (missing === undefined) return []
  using blocks = readBlocksFrom(monitor.live())
  const bytes = await readSiteFile(blocks.get, root, proxyFileName, proxyFileBytesMax)
  if (bytes === undefined) return []
  if (!allowsEarlierEdges && protectsVisitors(fileText(bytes)))
    requireFeature(reports, 'proxy-file', {
      code: 'publish/discloses',
      meaning:
        'Its passwords, lists of addresses and exceptions from the cache would not apply there. The site is unchanged.',
      override,
    })
  await steps.note(missing.what)
  return missing.addresses
}

/** Returns whether a `_proxy.json` keeps visitors out, or their responses apart. An invalid one closes the site. */
export function protectsVisitors(text: string): boolean {
  const { settings } = parseProxyFile(text)
  if (settings === undefined || settings.access.length > 0) return true
  return settings.cache.some(rule => rule.bypass || rule.bypassCookies.length + rule.keyCookies.length > 0)
}

/** Faults: publish/discloses, publish/unsupported, net/unreachable. */
export async function isCodePrivate(request: CodeRequest): Promise<boolean> {
  const reports = requireLive(await edgeReports(request.network))
  if (request.generated?.has(optionsFile))
    requireFeature(reports, 'private-code', {
      code: 'publish/unsupported',
      meaning: 'The functions of projects for other hosts cannot run there. Nothing was sent.',
    })
  if (request.publicCode) return false
  requireFeature(reports, 'private-code', {
    code: 'publish/discloses',
    meaning: 'Without encryption, anyone could read the code and the files that it guards. Nothing was sent.',
    override: '--public-code',
  })
  return true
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
  const redirects = await read('_redirects')
  const proxy = await read(proxyFileName)
  const files = { ...(redirects && { _redirects: redirects }), ...(proxy && { [proxyFileName]: proxy }) }
  const feature = newFeatureOf(readRules(files).rules)
  if (feature === undefined) return
  requireFeature(await readFeatures(network.edges), feature, {
    code: 'publish/unsupported',
    meaning: 'Visitors would get errors there. The site is unchanged.',
    override,
  })
}

/** Names what the rule files use that release 0.4.0 lacks. */
export function newFeatureOf({ redirects, proxy }: SiteRules): Feature | undefined {
  const listed = [...(proxy?.origins.values() ?? [])]
  if (listed.some(({ concurrency }) => concurrency !== undefined)) return 'origin-concurrency'
  if (listed.some(({ check }) => check !== undefined)) return 'health-checks'
  if ([...redirects.origins, ...listed.flatMap(({ fallbacks }) => fallbacks)].some(tunnelIn))
    return 'tunnel-origins'
  return listed.some(({ buffer }) => buffer !== undefined) ? 'origin-buffer' : undefined
}
