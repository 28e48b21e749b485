// Chooses Cache-Control for files: immutable for names that contain a content hash, else revalidation.
//
// Build tools put a hash into file names, so such a file never changes. A wrong guess would keep an old file in
// browsers for a year, while a missed hash only costs a 304; so the test is strict. It is less so in the folder
// `assets/`, where Vite puts its files. `inxt publish` names the rest of these in `_headers`.

/** A name may point at other content after every block of the chain. */
export const revalidate = 'public, max-age=0, must-revalidate'

/** RFC 8246; one year is the usual maximum. */
export const immutable = 'public, max-age=31536000, immutable'

/** Folders in which every file name contains a hash: SvelteKit, Next.js, Astro. */
const hashedFolders = ['_app/immutable/', '_next/static/', '_astro/']

/** Extensions of files that are requested by fixed names. */
const neverImmutable = new Set(['html', 'htm', 'xhtml', 'webmanifest', 'json', 'xml', 'txt'])

/** Whether the file name contains a hash of the content; `segments` are decoded. */
export function isHashed(segments: readonly string[]): boolean {
  const name = segments.at(-1) ?? ''
  const match = /^(.+?)[.-]([A-Za-z0-9_]{8,64})((?:\.(?:chunk|min|bundle|module))?)\.(\w+)(?:\.map)?$/.exec(
    name,
  )
  const extension = match?.[4] ?? /\.(\w+)$/.exec(name)?.[1]
  if (extension === undefined || neverImmutable.has(extension.toLowerCase())) return false
  const path = segments.join('/')
  if (hashedFolders.some(folder => path.startsWith(folder))) return true
  return (match !== null && looksHashed(match[2]!)) || isOfVite(path)
}

/** Whether the name may contain a hash. A wrong guess here only lets an old file outlive its version. */
export function mayBeHashed(segments: readonly string[]): boolean {
  return isHashed(segments) || viteName.test(segments.join('/'))
}

/** Vite ends a name with eight characters of base64url. */
export const viteName = /^(?:.+\/)?assets\/.+-([\w-]{8})\.(?!html?$)\w+(?:\.map)?$/

/** People write words, capitals and numbers, in parts of two or more characters. A hash rarely divides so. */
function isOfVite(path: string): boolean {
  const text = viteName.exec(path)?.[1]
  if (text === undefined || !/[a-z]/.test(text) || !/[A-Z]/.test(text)) return false
  return (
    !/^(?:[-_]?(?:[A-Z][a-z]+|[a-z]{2,}|[A-Z]{2,}|\d+))+[-_]?[A-Z]?$/.test(text) || !/[aeiouy]/.test(text)
  )
}

/** Hexadecimal with digits and letters, or mixed case with a digit before a letter: no date, version or word. */
function looksHashed(text: string): boolean {
  if (/^[0-9a-f]+$/.test(text)) return /[0-9]/.test(text) && /[a-f]/.test(text)
  return /[A-Z]/.test(text) && /[0-9][A-Za-z]/.test(text)
}
