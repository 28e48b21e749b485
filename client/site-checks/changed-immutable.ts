// Warns of changed files that browsers do not request again.

import type { CID } from 'multiformats/cid'
import { fileText } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { printableText } from '../../base/text/printable-text.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { isHashed } from '../../edge/sites/file-cache-control.ts'
import { headersBytesMax, parseHeaders } from '../../edge/sites/headers.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { FileChange } from '../publish/compare-versions.ts'

/** Only `_headers` of the next version is read. */
export async function warnOfChangedImmutable(
  changes: readonly FileChange[] | undefined,
  next: { readonly root: CID; readonly get: GetBlock },
  onWarning: ((text: string) => void) | undefined,
): Promise<void> {
  // A source map is named after the hash of its script, and changes with every comment.
  const changed = changes?.filter(
    ({ change, path }) => change === 'changed' && !/^_(headers|redirects)$|\.map$/.test(path),
  )
  if (!changed?.length || onWarning === undefined) return
  const bytes = await readSiteFile(next.get, next.root, '_headers', headersBytesMax).catch(withoutFault)
  const { headers } = parseHeaders(bytes ? fileText(bytes) : '')
  const hasNewRules = changes!.some(({ change, path }) => change === 'added' && path === '_headers')
  const wasImmutable = (path: string): boolean => {
    const segments = path.split('/')
    const own = hasNewRules ? undefined : headers.find({ segments })
    if (!own?.without.has('cache-control')) return isHashed(segments)
    return own.set.some(
      ([name, value]) => name.toLowerCase() === 'cache-control' && /\bimmutable\b/i.test(value),
    )
  }
  const paths = changed.map(({ path }) => path).filter(wasImmutable)
  if (paths.length > 0)
    onWarning(
      `Files that browsers cache as immutable have changed: ${printableText(listed(paths))}. Earlier visitors ` +
        'keep the old content. Give each file a new name, and update the links to it.',
    )
}
