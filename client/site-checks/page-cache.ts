// Remembers the links of a folder's pages between publications, so that only changed pages are read.

import { hash } from 'node:crypto'
import { join } from 'node:path'
import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { cacheFolder } from '../../base/io/environment-variables.ts'
import { fileLimits, readTextFile, writeWhole } from '../../base/io/file.ts'
import { createYield } from '../../base/io/yield.ts'
import { type Infer, parseJson } from '../../base/schema.ts'
import type { ScannedFile } from '../../content/io/scan-folder.ts'
import { readPageLinks } from './page-links.ts'

const summary = v.object({
  stamp: v.string(),
  canonical: v.optional(v.string()),
  /** Links whose target depends on the page's own URL. */
  relative: v.array(v.string()),
})
const stored = v.object({ version: v.literal(1), pages: v.array(summary) })

export type PageSummary = Infer<typeof summary>

/** Enough to tell which URL a page was written for. A manual may link from every page to every other. */
const linksMax = 50

const isRelative = (url: string): boolean => !/^([a-z][a-z\d+.-]*:|[/\\#?]|$)/i.test(url)

/** Returns summaries by path. Without `folder`, a real path, nothing is remembered. Fault config/unreadable. */
export async function summarisePages(
  pages: readonly ScannedFile[],
  folder?: string,
): Promise<Map<string, PageSummary>> {
  const file = folder && join(cacheFolder(), 'pages', `${hash('sha256', folder).slice(0, 32)}.json`)
  const earlier = file ? await readCache(file).catch(withoutFault) : undefined
  const known = new Map(earlier?.map(page => [page.stamp, page]))
  const summaries = new Map<string, PageSummary>()
  const pause = createYield()
  for (const page of pages) {
    summaries.set(page.path, known.get(page.stamp) ?? summarise(page))
    await pause()
  }
  if (file && pages.some(({ stamp }) => !known.has(stamp))) {
    const text = JSON.stringify({ version: 1, pages: [...summaries.values()] })
    await writeWhole(file, text, { file: 0o600, folder: 0o700 }).catch(withoutFault)
  }
  return summaries
}

async function readCache(file: string): Promise<readonly PageSummary[]> {
  return parseJson(stored, await readTextFile(file, fileLimits.large), 'config/invalid', file).pages
}

function summarise(page: ScannedFile): PageSummary {
  // A page that is too large to read may have relative links.
  const { canonical, base, all = ['.'] } = readPageLinks(page) ?? {}
  const relative = (base ? [base] : all).filter(isRelative).slice(0, linksMax)
  // Without the copy, each string slice would retain the text of its whole page.
  return structuredClone({ stamp: page.stamp, canonical, relative })
}
