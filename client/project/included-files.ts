// Puts the data files that functions read beside their code. The runtime shows these in its file system.

import { globSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { sizeText } from '../../base/bytes.ts'
import { workerName } from '../../edge/sites/function-routes.ts'
import { pathWithin, type SiteDraft } from './site-draft.ts'

export interface IncludedFiles {
  /** Name of the setting. */
  readonly source: string
  /** Absolute base path of the globs. A glob that begins with `!` excludes files. */
  readonly base: string
  readonly patterns: readonly string[]
}

/** Working directory of functions with included files. */
export const includedFolder = `${workerName}/files`

/** Both leave room for the code within the limits of edges. */
const filesMax = 450
const bytesMax = 8 * 1024 * 1024

/** Returns the files by their paths in the site. */
export function readIncluded(draft: SiteDraft, all: readonly IncludedFiles[]): Map<string, Uint8Array> {
  const files = new Map<string, Uint8Array>()
  let bytes = 0
  for (const { source, base, patterns } of all) {
    const plain = (pattern: string): string => pattern.replace(/^!?(\.?\/)?/, '')
    const exclude = patterns.filter(pattern => pattern.startsWith('!')).map(plain)
    const wanted = patterns.filter(pattern => !pattern.startsWith('!')).map(plain)
    const left: string[] = []
    for (const found of globSync(wanted, { cwd: base, exclude }).sort()) {
      const file = join(base, found)
      const path = pathWithin(base, file)
      const stats = statSync(file, { throwIfNoEntry: false })
      if (!stats?.isFile() || files.has(`${includedFolder}/${path}`)) continue
      // The runtime would compile code at its start.
      if (path === undefined || /\.([cm]?[jt]s|wasm|node)$|(^|\/)node_modules\//.test(path)) left.push(found)
      else if (files.size === filesMax || (bytes += stats.size) > bytesMax) {
        draft.refuse(
          `${source}, which matches more than ${filesMax} files or ${sizeText(bytesMax)}`,
          'Include fewer files.',
        )
        return new Map()
      } else files.set(`${includedFolder}/${path}`, readFileSync(file))
    }
    if (left.length > 0)
      draft.notes.push(
        `${source}: functions cannot read code, packages or files outside the project, such as ${left[0]}`,
      )
  }
  return files
}
