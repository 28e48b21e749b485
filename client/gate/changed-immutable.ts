// Finds changed files that browsers do not request again.

import type { CID } from 'multiformats/cid'
import { fileText } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { privateFolder } from '../../content/private-files.ts'
import { isHashed } from '../../edge/sites/file-cache-control.ts'
import { headersBytesMax, parseHeaders } from '../../edge/sites/headers.ts'
import { settingsFiles } from '../../edge/sites/rule-files.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { FileChange } from '../publish/compare-versions.ts'
import type { Finding } from './gate.ts'

/** Files that builds change under their names without harm. Their authors could not rename them. */
const harmless = [
  // Named after the hash of another file. A source map changes with each comment, and gzip records the time.
  /\.(map|gz|br|zst|LICENSE\.txt)$/,
  // Astro hashes the source of an image and its options, but not the output of the encoder.
  /(^|\/)_astro\/.+\.[\w-]{8}_\w+\.(avif|webp|png|jpe?g)$/,
  // Nuxt requests this file with the time as its query.
  /(^|\/)builds\/latest\.json$/,
]
/** Joined values may contradict `immutable`. */
const soonStale = /\b(no-cache|no-store|max-age=\d{1,3})\b/i

/** `returning` are the paths of `findReturningCode`. */
export async function findChangedImmutable(
  changes: readonly FileChange[] | undefined,
  live: { readonly root: CID | undefined; readonly get: GetBlock },
  returning: readonly string[] = [],
): Promise<Finding[]> {
  const changed = changes
    ?.flatMap(({ change, path }) => (change === 'changed' ? path : []))
    .concat(returning)
    .filter(path => !harmless.some(pattern => pattern.test(path)) && !settingsFiles.includes(path))
    .filter(path => !path.startsWith(`${privateFolder}/`))
  if (!changed?.length || live.root === undefined) return []
  const bytes = await readSiteFile(live.get, live.root, '_headers', headersBytesMax).catch(withoutFault)
  const { headers } = parseHeaders(bytes ? fileText(bytes) : '')
  const paths = changed.filter(path => {
    const segments = path.split('/')
    const own = headers.find({ segments })
    if (!own?.without.has('cache-control')) return isHashed(segments)
    const value = own.set.filter(([name]) => name.toLowerCase() === 'cache-control').join()
    return /\bimmutable\b/i.test(value) && !soonStale.test(value)
  })
  const what = 'Files that browsers cache as immutable have changed'
  const advice =
    'Earlier visitors would keep the old content. Give each file a new name, and update the links to it. ' +
    'If a name only looks like a hash, also set Cache-Control for it in _headers.'
  return paths.length > 0 ? [{ check: 'changed-immutable', what, paths, advice }] : []
}
