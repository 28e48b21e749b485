// Finds ignored documents from which a generator has made pages, such as `content/salaries.md` with Hugo.
//
// Each generator has its own rules for the address of a page, so a document is recognised by its text.

import { existsSync } from 'node:fs'
import { lstat, readdir, readFile } from 'node:fs/promises'
import { join, sep } from 'node:path'
import { fileText } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { type FolderScan, requireFolder, textOf } from '../../content/io/scan-folder.ts'
import type { VersionFiles } from '../../edge/sites/missing-pages.ts'
import { repositoryOf } from '../project/repository.ts'
import { type Flaw, hasFile } from './flaw.ts'
import type { CopyOptions } from './ignored-copies.ts'
import { isPage, listFiles, listIgnored } from './ignored-files.ts'

interface Source {
  readonly path: string
  /** The ignored file or folder. */
  readonly entry: string
  readonly phrases: Set<string>
}

const documentFile = /\.(mdx?|markdown|mdoc|[qr]md|rst|adoc|asciidoc|org|textile|njk|liquid|astro)$/i
const toolFolder = /(^|\/)(\.[^/]+|node_modules|vendor|site-packages|target|themes)\//
/** Front matter and comments are not shown, and highlighting cuts code into pieces. */
const notProse = /^(---|\+\+\+)\r?\n.*?\n\1|```.*?```|<!--.*?(-->|$)/gs
const frontMatter = /^(---|\+\+\+)\r?\n/
const markup = /<[^<>]*>|\{[^{}]*\}/g
const pathsPerFolderMax = 5000
const textBytesMax = 4 * 2 ** 20

export async function findIgnoredSources(
  folder: string,
  scan: FolderScan,
  options: CopyOptions,
): Promise<Flaw | undefined> {
  const output = requireFolder(folder)
  const repository = options.isConfined ? undefined : repositoryOf(output)
  if (repository === undefined || repository === output) return undefined
  const isInput = (path: string) => !join(repository, path).startsWith(output + sep)
  const sources: Source[] = []
  for (const entry of (await listIgnored(repository)) ?? [])
    for await (const path of documentsIn(repository, entry, isInput)) {
      const text = await readText(join(repository, path), options.buildStartedAt)
      if (isPage(path) && !frontMatter.test(text)) continue
      const prose = text.replace(notProse, '\n\n')
      sources.push({ path, entry, phrases: phrasesOf(isPage(path) ? prose.replace(markup, '.') : prose) })
    }
  const suspects = [...(await pagesOf(sources, scan)).keys()]
  if (suspects.length === 0) return undefined

  // The page may come from another file with the same text, of which the ignored one is a draft or a backup.
  const byPhrase = indexByPhrase(suspects)
  const others = (await listFiles(repository, '--cached', '--others', '--exclude-standard')) ?? []
  for (const path of [...others].filter(isInput))
    for (const phrase of phrasesOf(await readText(join(repository, path))))
      for (const { source } of byPhrase.get(phrase) ?? []) source.phrases.delete(phrase)
  const byEntry = Map.groupBy(await pagesOf(suspects, scan), ([source]) => source.entry)
  if (byEntry.size === 0) return undefined
  return {
    check: 'ignored-files',
    what: 'The build has made pages from files that git ignores',
    paths: [...byEntry.keys()],
    advice: "To keep them private, move them out of the site's sources, and delete their pages.",
    async isIn(live, entry) {
      for (const [source, pages] of byEntry.get(entry)!)
        if ((await Promise.all(pages.map(page => hasFile(live, page)))).every(Boolean))
          for (const page of pages) if (await showsPartOf(source, live, page)) return true
      return false
    },
  }
}

/** A new document may appear on an old page. Returns true for a page that is encrypted, or too large to read. */
async function showsPartOf({ phrases }: Source, live: VersionFiles, page: string): Promise<boolean> {
  const bytes = await live.read(page).catch(withoutFault)
  return bytes === undefined || [...phrasesOf(fileText(bytes))].some(phrase => phrases.has(phrase))
}

async function* documentsIn(
  repository: string,
  entry: string,
  isInput: (path: string) => boolean,
): AsyncGenerator<string> {
  const paths = [entry]
  for (const path of paths) {
    if (toolFolder.test(path) || !isInput(path)) continue
    if (documentFile.test(path) || isPage(path)) yield path
    if (!path.endsWith('/') || paths.length >= pathsPerFolderMax) continue
    // A folder with a finished start page is another output.
    const startPage = join(repository, path, 'index.html')
    if (existsSync(startPage) && !frontMatter.test(await readText(startPage))) continue
    const children = await readdir(join(repository, path), { withFileTypes: true }).catch(() => [])
    for (const child of children.slice(0, pathsPerFolderMax - paths.length))
      paths.push(path + child.name + (child.isDirectory() ? '/' : ''))
  }
}

/** Returns for each source the pages that show more than half of its text. */
async function pagesOf(sources: readonly Source[], scan: FolderScan): Promise<Map<Source, string[]>> {
  const pages = new Map<Source, string[]>()
  const byPhrase = indexByPhrase(sources)
  if (byPhrase.size === 0) return pages
  for (const file of scan.files.values()) {
    if (!isPage(file.path) || file.sizeBytes > textBytesMax) continue
    const shares = new Map<Source, number>()
    for (const phrase of phrasesOf((await textOf(scan, file.path))!))
      for (const { source, share } of byPhrase.get(phrase) ?? [])
        shares.set(source, (shares.get(source) ?? 0) + share)
    for (const [source, share] of shares)
      if (share > 0.5) pages.set(source, [...(pages.get(source) ?? []), file.path])
  }
  return pages
}

function indexByPhrase(sources: readonly Source[]) {
  const uses = sources.flatMap(source => {
    const { length } = [...source.phrases].join('')
    return Array.from(source.phrases, phrase => ({ phrase, source, share: phrase.length / length }))
  })
  return Map.groupBy(uses, ({ phrase }) => phrase)
}

/** Returns the words between punctuation, which neither markup nor escaping changes. */
function phrasesOf(text: string): Set<string> {
  const parts = text.replace(/^(#+|\w+:) .*/gm, '$&.').split(/[^\p{L}\s]+|\n\r?\n/u)
  return new Set(parts.flatMap(part => part.trim().replace(/\s+/g, ' ') || []))
}

/** Returns '' for what is no readable text, and for a file that the build wrote. */
async function readText(path: string, buildStartedAt = Number.POSITIVE_INFINITY): Promise<string> {
  try {
    const file = await lstat(path)
    if (!file.isFile() || file.size > textBytesMax) return ''
    if (Math.min(file.mtimeMs, file.ctimeMs) >= buildStartedAt) return ''
    const bytes = await readFile(path)
    return bytes.includes(0) ? '' : bytes.toString()
  } catch {
    return ''
  }
}
