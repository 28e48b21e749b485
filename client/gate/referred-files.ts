// Finds the files that a version refers to, among those that it lacks.

import { unescape as decode } from 'node:querystring'
import { bytesOfFile, type FolderScan } from '../../content/io/scan-folder.ts'
import { mayRefer, reference } from '../../content/io/server-only-files.ts'
import { findMissingPages } from '../../edge/sites/missing-pages.ts'
import { pathOfLink, resolveIn } from '../site-checks/local-site.ts'
import { pageLinks, readPage } from '../site-checks/page-links.ts'

const isPage = (path: string): boolean => path.endsWith('.html')
/** Returns `a/b` for `a/b.html`, `a/b/` and `a/b/index.html`. */
const addressOf = (path: string): string => path.replace(/(^|\/)(index\.html)?$|\.html$/, '')
const lastNameOf = (link: string): string => addressOf(link.split(/[?#]/, 1)[0]!).split('/').at(-1)!

/** The start page has a check of its own, and no visitor needs a source map. Fault config/unreadable. */
export async function referredAmong(lacking: readonly string[], scan: FolderScan): Promise<string[]> {
  const wanted = lacking.filter(path => path !== 'index.html' && !path.endsWith('.map'))
  if (wanted.length === 0) return []
  const byAddress = new Map(wanted.map(path => [`/${addressOf(path)}`, path]))
  const names = new Set(wanted.map(lastNameOf))
  const found = new Map<string, string>()
  for (const file of scan.files.values()) {
    const text = mayRefer.test(file.path) ? (readPage(file) ?? '') : ''
    const links = isPage(file.path) ? pageLinks(text) : undefined
    // Any word in quotes could be the address of a page, so only links count for those.
    const literals = Array.from(text.matchAll(reference), match => match[1]!).filter(one =>
      /\.\w+$/.test(one),
    )
    const own = `/${encodeURI(file.path)}`
    // The URLs in a script may be relative to a page.
    const bases = links ? [encodeURI(pathOfLink(links.base ?? '', own) ?? '/')] : [own, '/']
    for (const link of [...(links?.all ?? []), ...literals].filter(one => names.has(decode(lastNameOf(one)))))
      for (const target of bases.flatMap(base => pathOfLink(link, base) ?? [])) {
        const path = byAddress.get(addressOf(target))
        if (path !== undefined) found.set(encodeURI(target), path)
      }
  }
  // A redirect or a function may have replaced a page.
  const pages = [...found].flatMap(([path, file]) =>
    isPage(file) ? { host: 'site.invalid', path, file } : [],
  )
  const files = {
    resolve: (path: string) => resolveIn(scan, path),
    read: (path: string) => bytesOfFile(scan, path),
  }
  const missing = (await findMissingPages(files, pages)).map(({ file }) => file)
  return [...new Set([...found.values()].filter(path => !isPage(path)).concat(missing))]
}
