// What edges of release 42b76520 mean for a publication: they run public code only, and ignore `_proxy.json`.
//
// An edge may claim to be old in order to make code public. So code that has been private stays so, and one old edge
// among new ones does not make a site's first code public.

import type { CID } from 'multiformats/cid'
import { fileText } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { parseCid } from '../../content/dag/cid.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { parseProxyFile, proxyFileBytesMax, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { readBlocksFrom, readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { Network } from '../network-profile.ts'
import { openToRead } from '../open-to-read.ts'
import { type EdgeReport, edgeReports, requireLive } from '../status.ts'
import { cidOf } from './point-name.ts'
import type { Delivery } from './store-copies.ts'
import { readAccess, type VersionAccess } from './version-access.ts'

interface CodeRequest extends SelectionOptions {
  readonly network: Network
  readonly publicCode?: boolean | undefined
}

const earlierAmong = (reports: readonly EdgeReport[]): string[] =>
  reports.flatMap(({ edge, status }) => (status && !status.content.opensPrivateCode ? edge.address : []))

const earlierText = (addresses: readonly string[]): string =>
  `these edges run an earlier release: ${addresses.slice(0, 8).join(', ')}`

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
        'Its passwords, lists of addresses and exceptions from the cache would not hold there. The site is unchanged.',
      hint: 'Ask their operators to upgrade, or accept that with --allow-earlier-edges.',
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

/** Faults: publish/discloses, publish/unsupported, net/unreachable, chain/*. */
export async function isCodePrivate(request: CodeRequest, name: string): Promise<boolean> {
  const live = requireLive(await edgeReports(request.network))
  const earlier = earlierAmong(live)
  if (earlier.length === 0) return request.publicCode !== true
  const what = earlierText(earlier)
  if (request.generated?.has(optionsFile))
    throw new Fault('publish/unsupported', `${what}. They cannot run the functions of other hosts`, {
      hint: 'Ask their operators to upgrade.',
    })
  if (request.publicCode) return false
  const edges = live.map(({ edge }) => edge)
  const present = await liveAccess({ ...request.network, edges }, name)
  const isOpen = present !== undefined && present.keyId === undefined
  if (isOpen && (present.hasFunctions || earlier.length === live.length)) return false
  throw new Fault('publish/discloses', `${what}. They cannot run encrypted code`, {
    meaning:
      'Without encryption, everybody could read the code and the files that it guards. Nothing was sent.',
    hint: 'Ask their operators to upgrade, or accept that with --public-code.',
  })
}

/** Returns undefined if no edge has the live version. */
async function liveAccess(network: Network, name: string): Promise<VersionAccess | undefined> {
  await using chain = await openToRead(network)
  const root = cidOf((await readName(chain.reader, chain.addresses, name)).contenthash)
  if (root === undefined) return { hasFunctions: false, keyId: undefined, guards: new Set() }
  using blocks = readBlocksFrom(network.edges, chain)
  return await readAccess(blocks.get, parseCid(root)).catch(withoutFault)
}
