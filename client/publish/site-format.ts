// Stops a version that an edge cannot read, because that edge would close the site.

import type { CID } from 'multiformats/cid'
import { upgradeHint } from '../../base/api/response.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { fileLimits } from '../../base/io/file.ts'
import { listed } from '../../base/text/counted.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { parsePrivateInfo, privateInfoFile } from '../../edge/sites/encrypted-rules.ts'
import { parseProxyFile, proxyFileBytesMax, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { siteFormat } from '../../edge/sites/rule-files.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { Session, SessionOptions } from './publication-session.ts'

/**
 * Another operator's edge must not stop a site. So this only warns with `skipTrial`, and for a rollback on an open
 * network, which has no such option. Faults: edge/failed, content/*.
 */
export async function requireReadable(
  { reports, blocks }: Pick<Session, 'reports' | 'blocks'>,
  root: CID,
  { skipTrial, onWarning }: Pick<SessionOptions, 'skipTrial' | 'onWarning'>,
  { isReturn = false } = {},
): Promise<void> {
  const behind = reports.filter(({ status }) => status && (status.content.siteFormat ?? 0) < siteFormat)
  const part = behind.length > 0 && (await newestPartOf(blocks.get, root))
  if (!part) return
  const edges = listed(behind.map(({ edge }) => edge.address))
  const what = `${edges} cannot read the ${part} of this version, and would close the site`
  const isOpen = behind.every(({ status }) => status!.chain.sequencer === undefined)
  if (skipTrial || (isReturn && isOpen)) return onWarning?.(`${what}.`)
  throw new Fault('edge/failed', what, {
    meaning: 'The site is unchanged.',
    hint: upgradeHint(edges),
    terminalHint: 'If another operator runs it, `inxt publish --skip-trial` accepts that.',
  })
}

/** Names a part of the version that needs `siteFormat`. */
async function newestPartOf(get: GetBlock, root: CID): Promise<string | undefined> {
  if (parsePrivateInfo(await readSiteFile(get, root, privateInfoFile, fileLimits.text)))
    return 'encrypted rule files'
  // A later step reports a version that cannot be read.
  const bytes = await readSiteFile(get, root, proxyFileName, proxyFileBytesMax).catch(withoutFault)
  const settings = bytes && parseProxyFile(new TextDecoder().decode(bytes)).settings
  return settings?.allowHttp === undefined ? undefined : `allowHttp in ${proxyFileName}`
}
