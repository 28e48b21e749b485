// Finds forms that rely on Netlify to receive them. An edge answers their submissions with status 405.

import { hash } from 'node:crypto'
import { join } from 'node:path'
import { withoutFault } from '../../base/fault.ts'
import { cacheFolder } from '../../base/io/environment-variables.ts'
import { fileLimits, readTextFile, writeWhole } from '../../base/io/file.ts'
import { createYield } from '../../base/io/yield.ts'
import { listed } from '../../base/text/counted.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { chunkBytes } from '../../content/dag/build-dag.ts'
import { ChunkReader, chunkCount } from '../../content/io/file-chunks.ts'
import type { FolderScan, ScannedFile } from '../../content/io/scan-folder.ts'
import { readPage, startTags } from './page-links.ts'

export const formAdvice = 'Send the form to a function, as docs/features/forms.md shows.'

/** Fewer pages are read sooner than the list of checked ones is written. */
const rememberedMin = 50

export function hasNetlifyForm(html: string): boolean {
  if (!/netlify/i.test(html)) return false
  return [...startTags(html)].some(
    ({ name, attributes }) =>
      name === 'form' && (attributes.get('data-netlify') ?? attributes.get('netlify') ?? 'false') !== 'false',
  )
}

/** Most pages lack the word, and searching their bytes is much faster than decoding them. */
function mayNameNetlify(page: ScannedFile, reader: ChunkReader): boolean {
  if (chunkCount(page) > 1) return true
  const { buffer, byteOffset, length } = reader.read(page, 0)
  const bytes = Buffer.from(buffer, byteOffset, length)
  // Only UTF-16 has zeros.
  return bytes.includes(0) || bytes.includes('lify') || bytes.includes('LIFY')
}

/** With `folder`, a real path, unchanged pages without a form are not read again. Fault config/unreadable. */
export async function netlifyFormsWarning(
  { files }: FolderScan,
  folder?: string,
): Promise<string | undefined> {
  const pages = [...files.values()].filter(({ path }) => /\.html?$/i.test(path))
  const cache = folder && join(cacheFolder(), 'forms', hash('sha256', folder).slice(0, 32))
  const known = cache && (await readTextFile(cache, fileLimits.large).catch(withoutFault))
  const checked = new Set(known ? known.split('\n') : [])
  const unchecked = pages.filter(({ stamp }) => !checked.has(stamp))
  const found = new Set<string>()
  const pause = createYield()
  using reader = new ChunkReader(new Uint8Array(chunkBytes))
  for (const page of unchecked) {
    if (mayNameNetlify(page, reader) && hasNetlifyForm(readPage(page) ?? '')) found.add(page.path)
    await pause()
  }
  if (cache && unchecked.length - found.size >= rememberedMin) {
    const stamps = pages.flatMap(({ path, stamp }) => (found.has(path) ? [] : stamp))
    await writeWhole(cache, stamps.join('\n'), { file: 0o600, folder: 0o700 }).catch(withoutFault)
  }
  if (found.size === 0) return undefined
  return `Edges do not receive the Netlify form in ${printableText(listed([...found]))}. ${formAdvice}`
}
