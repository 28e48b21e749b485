// Refuses a publication in which server code would be a public file, because nothing runs it.

import { readFile } from 'node:fs/promises'
import { Fault } from '../../base/fault.ts'
import type { FolderScan } from '../../content/io/scan-folder.ts'

export const exportsPagesHandler =
  /\bexport\s+(?:async\s+)?(?:const|let|var|function)\s+onRequest|\bexport\s*\{[^}]*\bonRequest/
export const exportsDefault = /\bexport\s+default\b|\bexport\s*\{[^}]*\bdefault\b/
const exportsFetch = /\bexport\s+default\s*\{\s*(async\s+)?fetch\b/

/** Scripts for browsers may have such paths too, so the content decides. */
const kinds: readonly (readonly [path: RegExp, ...contents: RegExp[]])[] = [
  [/(^|\/)_worker\.(m?[jt]s|js\/index\.js)$/, exportsDefault, /\baddEventListener\(\s*.fetch\b/],
  [/(^|\/)_worker\.js\.map$/, /export\s+default\b/],
  [/(^|\/)functions\/.*\.m?[jt]sx?$/, exportsPagesHandler, exportsFetch],
  [/(^|\/)netlify\/(edge-)?functions\/.*\.[cm]?[jt]s$/, /\bexports?\b/],
]
/** No host runs a larger module. */
const moduleBytesMax = 64 * 1024 * 1024

/** Call it after the code of functions is encrypted. `include` names files on purpose. Fault publish/discloses. */
export async function refuseServerCode(
  { files }: FolderScan,
  include: readonly string[] = [],
): Promise<void> {
  const isIncluded = (path: string): boolean =>
    include.some(one => `${path}/`.startsWith(`${one.replace(/^(\.?\/)+|\/+$/g, '')}/`))
  for (const [path, { content, source, sizeBytes }] of files) {
    if (!kinds.some(kind => kind[0].test(path))) continue
    const patterns = kinds.flatMap(([paths, ...contents]) => (paths.test(path) ? contents : []))
    if (sizeBytes > moduleBytesMax || isIncluded(path)) continue
    const text = new TextDecoder().decode(content ?? (await readFile(source)))
    if (patterns.some(pattern => pattern.test(text)))
      throw new Fault('publish/discloses', `${path} is server code, but would be a public file`, {
        meaning: 'Anyone could read it, so nothing was sent.',
        hint:
          'To run it, publish its own project, or add _functions.json with the content {}. ' +
          `To leave it out, list it in .inxtignore. To publish it as a file, add --include ${path}.`,
      })
  }
}
