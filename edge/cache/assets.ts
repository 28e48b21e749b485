// Recognises the static files that the edge could serve without asking if they had a lifetime.

import { type Field, hasField } from '../semantics/message.ts'
import { freshnessOf, noHeuristic } from './response-age.ts'
import { forbidsStoring, isOffered } from './storable.ts'

/**
 * The types that Cloudflare caches by default, with modules, WebAssembly and the upper case that cameras write. Each
 * group fits into one cache rule.
 */
export const assetExtensions = [
  'css js mjs png jpg jpeg gif webp avif svg ico woff woff2 ttf otf',
  'JPG JPEG PNG bmp tif tiff svgz eps pict eot wasm',
  'avi mkv mp4 webm ogg mp3 flac mid midi pls swf pdf ps csv doc docx ppt pptx xls xlsx',
  '7z bz2 gz rar tar zip zst apk bin class dmg ejs exe iso jar',
].map(group => group.split(' '))

const allExtensions = new Set(assetExtensions.flat())

/** Takes a path without a query. */
export const isAssetPath = (path: string): boolean => allExtensions.has(path.slice(path.lastIndexOf('.') + 1))

/** Whether a response is not cached, and a cache rule with a lifetime would change that. */
export function lacksLifetime(response: {
  readonly status: number
  readonly fields: readonly Field[]
}): boolean {
  if (response.status !== 200 || hasField(response.fields, 'set-cookie')) return false
  const freshness = freshnessOf(response, { requestedAt: 0, receivedAt: 0 }, noHeuristic)
  return !forbidsStoring(freshness) && !isOffered({ ...response, freshness }, {})
}
