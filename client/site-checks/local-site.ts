// A scanned folder as edges will see it.

import { unescape as decode } from 'node:querystring'
import { isFault } from '../../base/fault.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'
import { type FolderScan, isFile, textOf } from '../../content/io/scan-folder.ts'
import type { SiteVersion } from '../../edge/sites/find-file.ts'
import { FunctionRoutes, optionsFile } from '../../edge/sites/function-routes.ts'
import { parseRoutes, routesFile } from '../../edge/sites/routes-file.ts'

/** Stands for the site when links are resolved (RFC 6761 §6.4). */
export const ownOrigin = 'https://site.invalid'

/** Returns the decoded path of a link on the page at `from`, whatever its host. */
export function pathOfLink(link: string, from = '/'): string | undefined {
  const path = URL.parse(link, ownOrigin + from)?.pathname
  return path?.includes('%') ? decode(path) : path
}

/** The files are not hashed yet, so their paths stand for the CIDs. */
export function resolveIn({ root, files }: FolderScan, path: string): ReturnType<SiteVersion['resolve']> {
  const file = files.get(path)
  if (file !== undefined) return { kind: 'file', cid: path, sizeBytes: file.sizeBytes }
  let folder = root
  for (const name of path.split('/')) {
    const entry = folder.entries.get(name)
    if (entry === undefined || isFile(entry)) return { kind: 'missing' }
    folder = entry
  }
  return { kind: 'directory', cid: path }
}

export interface FunctionPaths {
  runsBeforeFile(segments: readonly string[]): boolean
  /** Whether a function gets the paths that have no file. */
  readonly answersRest: boolean
}

/** `scan` is not encrypted yet. Fault config/unreadable. */
export async function functionPaths(scan: FolderScan): Promise<FunctionPaths> {
  const options = await textOf(scan, optionsFile)
  if (options === undefined) return { runsBeforeFile: () => false, answersRest: false }
  const invoked = await textOf(scan, routesFile)
  try {
    const { pages, answersRest } = Object(parseJsonText(options.trim() || '{}', keepLastKey))
    const routes = new FunctionRoutes([...scan.files.keys()], {
      pages: pages === true,
      answersRest: answersRest === true,
      invokes: invoked === undefined ? undefined : parseRoutes(invoked),
    })
    return {
      runsBeforeFile: segments => typeof routes.match(segments) === 'object',
      answersRest: routes.answersRest,
    }
  } catch (error) {
    if (!isFault(error) && !(error instanceof SyntaxError)) throw error
    // Whatever loads the functions reports the error.
    return { runsBeforeFile: () => true, answersRest: true }
  }
}
