// Tells assets from pages and data by their media type. A type never makes a response public.

import { memoized } from '../semantics/memoized.ts'
import { type Field, fieldValue, hasField } from '../semantics/message.ts'

/** `code`: style sheets, scripts, fonts and WebAssembly. `download`: also video and audio. */
export type AssetKind = 'code' | 'picture' | 'download'

const codeType =
  /^(text\/css$|(text|application)\/(x-)?(java|ecma)script$|font\/|application\/(wasm$|(x-)?font-|vnd\.ms-fontobject$))/
const downloadTypes = [
  'pdf|postscript|msword|ogg|octet-stream|java-archive|(x-)?(g?zip|zstd)|x-(tar|bzip2|xz|[\\w-]+-compressed)',
  'x-(apple-diskimage|iso9660-image|msdos-program)|vnd\\.(rar|android\\.|ms-(excel|powerpoint)|openxml|oasis\\.).*',
]
const downloadType = new RegExp(`^((video|audio)/|application/(${downloadTypes.join('|')})$)`)

const kindOfType = memoized((value): AssetKind | false => {
  const type = value.split(';', 1)[0]!.trim().toLowerCase()
  if (codeType.test(type)) return 'code'
  return type.startsWith('image/') ? 'picture' : downloadType.test(type) && 'download'
})

/** Many web servers know no type for fonts, and send their default. */
const defaultType = /^(application\/octet-stream|text\/plain)\b/
const fontPath = /^[^?]*\.([ot]tf|woff2?)(\?|$)/

export function assetKindOf(fields: readonly Field[], target: string): AssetKind | false {
  const type = fieldValue(fields, 'content-type') ?? ''
  return defaultType.test(type) && fontPath.test(target) ? 'code' : kindOfType(type)
}

/**
 * Whether the origin must confirm the copy of strangers for each user. Guests often have sessions too. They get a
 * sample of a book or film where members get all of it, and the default of an avatar or script that a program makes.
 * Web servers send `Last-Modified` with a file.
 */
export const mayDifferByUser = (fields: readonly Field[], target: string): boolean =>
  assetKindOf(fields, target) === 'download' || !hasField(fields, 'last-modified')
