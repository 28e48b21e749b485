// Media types by file name, from a maintained database, so that all edges return the same type.
//
// Guessing from content would let the author of a file choose the type, which `nosniff` prevents. Text gets
// `charset=utf-8`, because browsers otherwise use the visitor's locale.

import mime from 'mime'
import { memoized } from '../semantics/memoized.ts'

const textual = /^text\/|^application\/(?:javascript|xml|xhtml\+xml|manifest\+json)$|^image\/svg\+xml$/

/** Extensions that the database lacks, or whose type there is of no use to browsers. */
const overrides: ReadonlyMap<string, string> = new Map([
  ['ico', 'image/x-icon'],
  ['cjs', 'text/javascript'],
  ['tsx', 'text/plain'],
  ['flac', 'audio/flac'],
  ['opus', 'audio/ogg'],
])

/** Files that Apple and others request without an extension (RFC 8615). */
const jsonFiles = new Set(['apple-app-site-association', 'openid-configuration', 'webfinger'])

export function mediaTypeOf(fileName: string): string {
  if (jsonFiles.has(fileName)) return 'application/json'
  const dot = fileName.lastIndexOf('.')
  return typeOfExtension(dot < 0 ? '' : fileName.slice(dot + 1))
}

const typeOfExtension = memoized(text => {
  const extension = text.toLowerCase()
  const found = overrides.get(extension) ?? mime.getType(extension) ?? 'application/octet-stream'
  return textual.test(found) ? `${found}; charset=utf-8` : found
})
