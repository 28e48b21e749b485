// Tells from the files of a version for which pages it certainly answers 404 or 410.

import * as v from 'valibot'
import { validFileText } from '../../base/bytes.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'
import { parseTarget } from '../semantics/request-target.ts'
import { parsePrivateInfo, privateInfoFile } from './encrypted-rules.ts'
import { locate, type SiteVersion } from './find-file.ts'
import { FunctionRoutes, optionsFile } from './function-routes.ts'
import { parseRoutes, routesFile } from './routes-file.ts'
import { readRules } from './rule-files.ts'

export interface VersionFiles extends Pick<SiteVersion, 'resolve'> {
  /** Returns undefined if there is no such file. */
  read(path: string): Promise<Uint8Array | undefined>
}

const sealedOptions = v.object({
  pages: v.optional(v.boolean(), false),
  answersRest: v.optional(v.boolean(), false),
  private: v.object({ entries: v.array(v.string()) }),
})

/** A page that a function or an origin may answer is never listed. Throws the Faults of `files`. */
export async function findMissingPages<Page extends { readonly host: string; readonly path: string }>(
  files: VersionFiles,
  pages: readonly Page[],
): Promise<Page[]> {
  if (pages.length === 0) return []
  // Nobody without the key can tell which pages are encrypted.
  if (parsePrivateInfo(await files.read(privateInfoFile))?.hasProtectedFiles) return []
  const [redirects, mayRunFor] = await Promise.all([files.read('_redirects'), functionPathsOf(files)])
  const version = {
    rules: readRules(redirects ? { _redirects: redirects } : {}).rules,
    resolve: files.resolve,
  }
  const missing = await Promise.all(
    pages.map(async ({ host, path }) => {
      const target = parseTarget('GET', path)
      if (mayRunFor(target.segments)) return false
      const found = await locate(version, { ...target, host, scheme: 'https' })
      const status = found.kind === 'file' ? found.file.status : found.kind === 'missing' && found.status
      return status === 404 || status === 410
    }),
  )
  return pages.filter((_, i) => missing[i])
}

async function functionPathsOf(files: VersionFiles): Promise<(segments: readonly string[]) => boolean> {
  const bytes = await files.read(optionsFile)
  if (bytes === undefined) return () => false
  const invoked = await files.read(routesFile)
  try {
    const options = v.parse(sealedOptions, parseJsonText(validFileText(bytes) ?? '', keepLastKey))
    const invokes = invoked && parseRoutes(validFileText(invoked) ?? '')
    const routes = new FunctionRoutes(options.private.entries, { ...options, invokes })
    return segments => routes.answersRest || typeof routes.match(segments) === 'object'
  } catch {
    // Only a version with encrypted code lists its routes.
    return () => true
  }
}
