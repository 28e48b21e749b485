// Finds the files of a site that only its functions use. Their bundle contains them, and is encrypted, so they must not
// be published beside it.
//
// A browser may load the same module. So a file stays if a page refers to it, directly or through scripts and styles.

import { unescape as decode } from 'node:querystring'
import { fileText } from '../../base/bytes.ts'
import { readWholeFile } from '../../base/io/file.ts'

interface SiteFile {
  readonly source: string
  readonly sizeBytes: number
  readonly content?: Uint8Array
}

const page = /\.html?$/i
const readByEdges = /^(index\.html|404\.html|_(functions|routes|proxy)\.json)$/
export const mayRefer = /\.(html?|m?js|css|svg|webmanifest)$/i
const textBytesMax = 16 * 1024 * 1024
/** Matches attributes, string literals, `url()` and the further URLs of a `srcset`, up to a query. */
export const reference = /(?:["'`=(]|\s[\d.]{1,5}[wx],\s*)([^\s"'`=()<>?#]{1,500})/g

/** `bundled` holds the real paths of the sources of the functions. Fault config/unreadable. */
export async function serverOnlyFiles(
  files: ReadonlyMap<string, SiteFile>,
  bundled: readonly string[],
): Promise<Set<string>> {
  const sources = new Set(bundled.flatMap(source => [source, `${source}.map`]))
  const unused = new Set<string>()
  const reached = new Set<string>()
  for (const [path, { source }] of files) {
    if (sources.has(source) && !readByEdges.test(path)) unused.add(path)
    else if (page.test(path)) reached.add(path)
  }
  // The loop also visits the paths that it adds.
  for (const path of reached) {
    unused.delete(path)
    if (unused.size === 0) break
    const { content, source, sizeBytes } = files.get(path)!
    if (!mayRefer.test(path) || sizeBytes > textBytesMax) continue
    const text = fileText(content ?? (await readWholeFile(source, textBytesMax)))
    for (const target of targetsOf(text, path)) if (files.has(target)) reached.add(target)
  }
  return unused
}

/** Resolves a script's `fetch` URLs, which are relative to the page, against the start page. */
function* targetsOf(text: string, path: string): Generator<string> {
  const bases = new Set([path, page.test(path) ? path : ''].map(one => `http://site/${encodeURI(one)}`))
  for (const written of new Set(Array.from(text.matchAll(reference), match => match[1]!)))
    for (const base of bases) {
      const target = decode(URL.parse(written, base)?.pathname.replace(/^\/|\/$/g, '') ?? '')
      yield* [target, `${target}.html`, `${target}/index.html`]
    }
}
