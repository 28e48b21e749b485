// Corrects what edges conclude from file names. In a project it is known which files are the author's own.

import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { immutable, isCode, isHashed, revalidate, viteHashOf } from '../../edge/sites/file-cache-control.ts'
import { headersBytesMax, parseHeaders } from '../../edge/sites/headers.ts'
import { literalPattern } from '../../edge/sites/path-pattern.ts'
import type { Framework } from './detect-framework.ts'
import { pathWithin, type SiteDraft } from './site-draft.ts'

/** The rest of `_headers` is for the author, and for rules about final slashes. */
const pathsMax = 500
const bytesMax = 0.75 * headersBytesMax
const viteEntry = /^assets\/index-[\w-]{8}\.(js|css)$/

export function addHashedNames(draft: SiteDraft, { packages }: Framework): void {
  const { root, folder } = draft
  if (folder === undefined || folder === root) return
  const isSource = (path: string): boolean =>
    pathWithin(path, folder) === undefined && pathWithin(folder, path) === undefined
  // Another build tool may have put the scripts and styles there.
  const copied = [join(root, 'public'), join(root, 'static')]
    .filter(isSource)
    .flatMap(source => filesIn(source))
    .filter(path => isHashed(path.split('/')) && !isCode(path) && draft.has(path))
  addRules(draft, copied, revalidate)
  if (!packages.has('vite') && !packages.has('vitepress')) return
  // The folder that Vite copies can have any name.
  const folders = readdirSync(root).flatMap(name => [join(root, name), join(root, name, 'public')])
  const sources = [root, ...folders.filter(isSource)].filter(source => existsSync(join(source, 'assets')))
  const built = filesIn(join(folder, 'assets'))
    .map(path => `assets/${path}`)
    .filter(path => /^assets\/(chunks\/)?[^/]+$/.test(path) && !/\.(br|gz)$/.test(path))
    .filter(path => !sources.some(source => existsSync(join(source, path))))
  // A project can turn the hashes off.
  if (built.filter(viteHashOf).length <= built.length / 2) return
  const missed = built.filter(path => mayBeOfVite(path) && !isHashed(path.split('/')))
  addRules(draft, missed, immutable)
}

/** A plugin or a script may copy files from anywhere, so a plain word or a year is never taken for a hash. */
function mayBeOfVite(path: string): boolean {
  const text = viteHashOf(path)
  if (text === undefined) return false
  return viteEntry.test(path) || !/^[^A-Z]+$|^[A-Z][a-z]{4}|(19|20)\d\d/.test(text)
}

function filesIn(folder: string): string[] {
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory()) return []
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter(entry => !entry.isDirectory())
    .map(({ parentPath, name }) =>
      join(parentPath, name)
        .slice(folder.length + 1)
        .replaceAll('\\', '/'),
    )
    .sort()
}

/** The author's own rules take precedence. */
function addRules(draft: SiteDraft, paths: readonly string[], cacheControl: string): void {
  const text = draft.headers.join('\n')
  const { headers } = parseHeaders(text)
  const open = paths
    .map(path => path.split('/'))
    .filter(segments => !headers.find({ segments })?.without.has('cache-control'))
  let bytes = Buffer.byteLength(text)
  for (const segments of open.slice(0, Math.max(0, pathsMax - headers.blocks))) {
    const lines = [literalPattern(segments), `  Cache-Control: ${cacheControl}`]
    bytes += lines.join('\n').length + 1
    if (bytes <= bytesMax) draft.headers.push(...lines)
  }
}
