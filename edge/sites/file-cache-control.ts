// Chooses Cache-Control for files: immutable for names that contain a content hash, else revalidation.
//
// Build tools put a hash into file names, so such a file never changes. A wrong guess would keep an old file in
// browsers for a year, while a missed hash only costs a 304; so the hash, the type and the folder must all fit a build
// tool. For a project, `inxt publish` corrects the result in `_headers`.

/** A name may point at other content after every block of the chain. */
export const revalidate = 'public, max-age=0, must-revalidate'

/** RFC 8246; one year is the usual maximum. */
export const immutable = 'public, max-age=31536000, immutable'

/** Folders in which every file name contains a hash: SvelteKit, Next.js, Astro, Nuxt. */
const hashedFolder = /^(_app\/immutable|_next\/static|_astro|_nuxt)\/.*\.\w+$/
/** Folders that bundlers share with authors. */
const assetFolder = /(^|\/)(assets|static)\//

/** Files that are requested by fixed names. */
const fixedName = /\.(html?|xhtml|webmanifest|json|xml|txt)$/i
const media = /\.(png|jpe?g|gif|svg|webp|avif|ico|mp[34]|webm)$/
const font = /\.(woff2?|[ot]tf|eot)$/
const ending = /(\.(chunk|min|bundle|module|lean))?\.\w+(\.map)?$/

export const isCode = (path: string): boolean => /\.([cm]?js|css|wasm)(\.map)?$/.test(path)

/** Whether a build tool has put a hash of the content into the file name; `segments` are decoded. */
export function isHashed(segments: readonly string[]): boolean {
  const path = segments.join('/')
  if (fixedName.test(path)) return false
  return hashedFolder.test(path) || hasHexHash(path) || hasShortHash(path)
}

const isCodeOrFont = (path: string): boolean => (isCode(path) && !path.endsWith('.map')) || font.test(path)

/** Whether pages load a file of this name: a script, style sheet, font, image or the like. */
export const isSubresource = (name: string): boolean => isCode(name) || font.test(name) || media.test(name)

/** Whether a file outlives its version. A wrong guess costs less than with `isHashed`, so more names count. */
export function isHashedCode(segments: readonly string[]): boolean {
  if (!isCodeOrFont(segments.at(-1) ?? '')) return false
  const path = segments.join('/')
  if (isHashed(segments) || viteHashOf(path) !== undefined) return true
  const text = /[^/][.-](\w{8,64})$/.exec(stemOf(path))?.[1] ?? ''
  return isHex(text) || (/[A-Z]/.test(text) && /\d[A-Za-z]/.test(text))
}

/** Returns the part of a name in which Vite or VitePress would have put a hash. */
export function viteHashOf(path: string): string | undefined {
  if (!/(^|\/)assets\//.test(path) || /\.html?$/.test(path)) return undefined
  const text = shortHashOf(path)
  // Only VitePress puts a dot before the hash, and so does "jquery.validate.js".
  return text !== undefined && (path.includes(`-${text}.`) || /[A-Z]/.test(text)) ? text : undefined
}

const stemOf = (path: string): string => (ending.test(path) ? path.replace(ending, '') : '')
const shortHashOf = (path: string): string | undefined => /[^/][.-]([\w-]{8})$/.exec(stemOf(path))?.[1]
const isHex = (text: string): boolean => /^[\da-f]+$/.test(text) && /\d/.test(text) && /[a-f]/.test(text)

const hexDate = /^(19|20)\d\d[01]\d[0-3]|^\d{8,}[a-f]$|^\d*(feb|dec)\d+$/
/** Such as "cafe2025", or the article number "a1234567". */
const wordAndNumber = /^([a-f]+\d+|\d+[a-f]+)$/

/** The form of webpack, Docusaurus, Hugo, Parcel and others. */
function hasHexHash(path: string): boolean {
  const stem = stemOf(path)
  const [, separator, text = ''] = /[^/]([.-])(\w{8,128})$/.exec(stem) ?? []
  const isUuid = /-[\da-f]{4}-[\da-f]{12}$/.test(stem)
  if (!isHex(text) || isUuid) return false
  if (text.length < 16 && (hexDate.test(text) || (separator === '-' && wordAndNumber.test(text))))
    return false
  if (isCode(path) || font.test(path)) return true
  // Downloads are often named after a commit or an order.
  return (separator === '.' || assetFolder.test(path)) && (media.test(path) || text.length >= 20)
}

/** People write words, capitals and numbers, in parts of two or more characters. A hash rarely divides so. */
const writtenParts = /^i?(?:[-_]?(?:[A-Z][a-z]+|[a-z]{2,}|[A-Z]{2,}|[vV]?\d+x?))+[-_]?[A-Z]?$/
const word = /(?=[A-Za-z][a-z]{2})(?:[AEIOU]|.{0,2}[aeiouy])/
/** Four letters with a vowel, wherever they are: "S3Upload". */
const longWord = /(?=[A-Za-z][a-z]{3})(?:[AEIOU]|.{0,2}[aeiou])/
const sizeOrVersion = /(19|20)\d\d|[-_].*[-_]|\dx$|v\d+$/

/** Eight characters: base64url from Vite and Rollup, or base32 from esbuild. */
function hasShortHash(path: string): boolean {
  const text = shortHashOf(path)
  if (text === undefined || !/[A-Z]/.test(text)) return false
  if (sizeOrVersion.test(text) || longWord.test(text)) return false
  if (!/[a-z]/.test(text)) return isCode(path) && /^[A-Z2-7]+$/.test(text) && /\d[A-Z]/.test(text)
  if (writtenParts.test(text) && word.test(text)) return false
  const isOfVite = viteHashOf(path) !== undefined
  if (isCode(path) || font.test(path)) return isOfVite || /\d[A-Za-z]/.test(text)
  // People name many more images than scripts, so a subfolder, a number, an acronym or a separator rules one out.
  const isInAssets = /(^|\/)assets\/[^/]+$/.test(path)
  return isInAssets && media.test(path) && !/\d{3}|[A-Z]{3}|.[-_]./.test(text)
}
