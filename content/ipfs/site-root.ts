// Checks that content from IPFS can be a site.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { formatCid } from '../dag/cid.ts'
import { type GetBlock, resolvePath } from '../dag/resolve-path.ts'

/** Maximum key length of provider records. Only an inlined root is longer. */
const rootLengthMax = 120

/** Fault content/unsupported. */
export function requireShortRoot(root: CID): void {
  if (formatCid(root).length <= rootLengthMax) return
  throw new Fault('content/unsupported', `the CID of the site has more than ${rootLengthMax} characters`, {
    hint: 'Add the site with a lower --inline-limit.',
  })
}

/** Faults: content/unsupported, and those of `get`. */
export async function requireSiteRoot(get: GetBlock, root: CID): Promise<void> {
  requireShortRoot(root)
  if ((await resolvePath(get, root, '')).kind === 'directory') return
  if ((await resolvePath(get, root, 'index.html')).kind === 'file') return
  throw new Fault('content/unsupported', `${formatCid(root)} is neither a folder nor an HTML page`, {
    hint: 'Put the file into a folder: ipfs add --wrap-with-directory FILE',
  })
}
