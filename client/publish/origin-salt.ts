// Ends the `_redirects` of a site with an origin with a salt, in a comment.
//
// A private network withholds rule files, but the CID of a version is public. Without the salt, anybody could hash the
// files for each IPv4 address, and so find the origin. On an open network, these files are encrypted instead.

import { createHmac } from 'node:crypto'
import { utf8 } from '../../base/bytes.ts'
import { type FolderScan, generatedFile, replaceFiles, textOf } from '../../content/io/scan-folder.ts'
import { applicationIn, parseRedirects, redirectsBytesMax, tunnelIn } from '../../edge/sites/redirects.ts'
import { importComment, isRemote } from '../proxy/proxy-site.ts'

const saltLine = /^# inxt salt [0-9a-f]{32}$/m

const hasAddress = (origin: string): boolean =>
  isRemote(origin) && !applicationIn(origin) && !tunnelIn(origin)

/** Keeps the salt of the live version's file, so that the same files have the same CID on every machine. */
export async function withOriginSalt(
  scan: FolderScan,
  readSecret: () => Promise<Uint8Array>,
  readLive?: () => Promise<string | undefined>,
): Promise<FolderScan> {
  const text = (await textOf(scan, '_redirects')) ?? ''
  const isTelling = text.includes(importComment) || parseRedirects(text).redirects.origins.some(hasAddress)
  if (saltLine.test(text) || !isTelling) return scan
  const own = createHmac('sha256', await readSecret()).update(`salt ${text}`)
  const line = (await readLive?.())?.match(saltLine)?.[0] ?? `# inxt salt ${own.digest('hex').slice(0, 32)}`
  const salted = utf8(`${text}\n${line}\n`)
  // Edges would ignore a larger file.
  if (salted.length > redirectsBytesMax) return scan
  return replaceFiles(scan, () => false, [generatedFile('_redirects', salted)])
}
