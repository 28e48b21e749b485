// Stops a publication at edges that are too old for this release.

import type { CID } from 'multiformats/cid'
import { withoutFault } from '../../base/fault.ts'
import { fileLimits } from '../../base/io/file.ts'
import { parsePrivateInfo, privateInfoFile } from '../../edge/sites/encrypted-rules.ts'
import { parseProxyFile, proxyFileBytesMax, proxyFileName } from '../../edge/sites/proxy-file.ts'
import {
  ignoresRules,
  missingFeature,
  outdatedEdges,
  refuseOutdated,
  requireFeature,
} from '../edges/edge-features.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { Session } from './publication-session.ts'

/** Faults: publish/unsupported, content/*. */
export async function checkReleases(
  { account, reports, blocks, steps }: Session,
  root: CID,
  allowsEarlierEdges = false,
): Promise<void> {
  const hasPrivateRules = async (): Promise<boolean> =>
    account.chain.addresses.builtIn === undefined &&
    parsePrivateInfo(await readSiteFile(blocks.get, root, privateInfoFile, fileLimits.text)) !== undefined
  if (!allowsEarlierEdges && missingFeature(reports, 'private-rules') && (await hasPrivateRules()))
    requireFeature(reports, 'private-rules', {
      code: 'publish/unsupported',
      meaning:
        'The version has an origin or protected files, so it would be closed there. The site is unchanged.',
      override: '--allow-earlier-edges',
    })
  if (!allowsEarlierEdges && missingFeature(reports, 'https-redirect')) {
    // A later step reports a version that cannot be read.
    const bytes = await readSiteFile(blocks.get, root, proxyFileName, proxyFileBytesMax).catch(withoutFault)
    if (bytes && parseProxyFile(new TextDecoder().decode(bytes)).settings?.allowHttp !== undefined)
      requireFeature(reports, 'https-redirect', {
        code: 'publish/unsupported',
        meaning: 'The site would be closed there. It is unchanged.',
        override: '--allow-earlier-edges',
      })
  }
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
