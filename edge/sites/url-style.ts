// How the URLs of pages end. A site chooses that with two fields of `_headers`, which are never sent.

const trailingSlashField = 'X-Inxt-Trailing-Slash'
const htmlExtensionField = 'X-Inxt-Html-Extension'

const trailingSlashes = ['auto', 'always', 'never', 'optional'] as const
const htmlExtensions = ['optional', 'never'] as const

export interface UrlStyle {
  /** With `auto`, only the URL of an index file ends in a slash. */
  readonly trailingSlash: (typeof trailingSlashes)[number]
  readonly htmlExtension: (typeof htmlExtensions)[number]
}

export const defaultUrlStyle: UrlStyle = { trailingSlash: 'auto', htmlExtension: 'optional' }

const settings = [
  { field: trailingSlashField, key: 'trailingSlash', values: trailingSlashes },
  { field: htmlExtensionField, key: 'htmlExtension', values: htmlExtensions },
] as const

/** Returns an error text for an invalid value, and undefined for any other field. */
export function parseUrlStyle(name: string, text: string): Partial<UrlStyle> | string | undefined {
  const setting = settings.find(({ field }) => field.toLowerCase() === name.toLowerCase())
  if (setting === undefined) return undefined
  const { field, key, values } = setting
  const value = values.find(one => one === text.toLowerCase())
  return value === undefined ? `${field} must be one of ${values.join(', ')}` : { [key]: value }
}

/** Returns a block of `_headers`. */
export function urlStyleLines(path: string, style: Partial<UrlStyle>): string[] {
  const given = settings.filter(({ key }) => style[key] !== undefined)
  return [path, ...given.map(({ field, key }) => `  ${field}: ${style[key]}`)]
}

/** Returns the segments of a page's URL without `.html` or `index.html`, and whether it has a slash by default. */
export function cleanUrlOf(file: readonly string[]): { segments: readonly string[]; directory: boolean } {
  const folder = file.slice(0, -1)
  const name = file.at(-1)!
  if (name === 'index.html') return { segments: folder, directory: true }
  return { segments: [...folder, name.slice(0, -'.html'.length)], directory: false }
}

/** A name such as `..html` has no clean URL. */
export const isPage = (path: string): boolean => path.endsWith('.html') && !/(^|\/)\.{1,3}html$/.test(path)
