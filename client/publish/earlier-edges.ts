// Stops a publication at edges that are too old for this release, or for the version's `_proxy.json`.

import type { CID } from 'multiformats/cid'
import { fileText } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { parseProxyFile, proxyFileBytesMax, proxyFileName } from '../../edge/sites/proxy-file.ts'
import {
  ignoresRules,
  missingFeature,
  outdatedEdges,
  refuseOutdated,
  requireFeature,
  withRemembered,
} from '../edges/edge-features.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { Session } from './publication-session.ts'

/** Faults: publish/unsupported, content/*. */
export async function checkReleases(
  { account, reports, blocks, steps }: Session,
  root: CID,
  allowsEarlierEdges = false,
): Promise<void> {
  const outdated = outdatedEdges(reports)
  if (outdated === undefined) return
  // On an open network, one operator must not stop all publications. Only access rules would be at risk there.
  const isAffected = async (): Promise<boolean> =>
    account.chain.addresses.builtIn !== undefined ||
    (reports.some(ignoresRules) &&
      (await readSiteFile(blocks.get, root, proxyFileName, proxyFileBytesMax)) !== undefined)
  if (!allowsEarlierEdges && (await isAffected()))
    refuseOutdated(reports, {
      code: 'publish/unsupported',
      meaning: 'The version might fail there, or be served without its access rules. The site is unchanged.',
      override: '--allow-earlier-edges',
    })
  await steps.note(outdated.what)
}

/** Release 0.7.0 closes a site whose `_proxy.json` has a field that it does not know. Fault publish/unsupported. */
export async function checkProxyFields(
  { reports, blocks, steps }: Pick<Session, 'reports' | 'blocks' | 'steps'>,
  root: CID,
  allowsEarlierEdges = false,
): Promise<void> {
  const recalled = withRemembered(reports)
  const missing = missingFeature(recalled, 'origin-options')
  if (missing === undefined) return
  const bytes = await readSiteFile(blocks.get, root, proxyFileName, proxyFileBytesMax).catch(withoutFault)
  const origins = Object.values((bytes && parseProxyFile(fileText(bytes)).settings?.origins) ?? {})
  if (!origins.some(one => (one.headers ?? one.restartWait) !== undefined || one.balance === 'address'))
    return
  const effect = 'Every request for this version gets status 503 there'
  if (allowsEarlierEdges) return steps.note(`${missing.what}. ${effect}`)
  requireFeature(recalled, 'origin-options', {
    code: 'publish/unsupported',
    meaning: `${effect}, so it was not published.`,
    override: '--allow-earlier-edges',
  })
}
