// What a project becomes while its configuration is read: generated files, rules, and what cannot be published.

import { existsSync } from 'node:fs'
import { isAbsolute, join, relative, sep } from 'node:path'
import { utf8 } from '../../base/bytes.ts'
import { readOptionalText } from '../../base/io/file.ts'
import type { Built } from '../../content/io/bundle-functions.ts'
import { createSelection } from '../../content/io/excluded-files.ts'
import { seriousMistakes } from '../../edge/sites/file-mistakes.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { parseHeaders } from '../../edge/sites/headers.ts'
import { parseRedirects } from '../../edge/sites/redirects.ts'
import { routesFile } from '../../edge/sites/routes-file.ts'
import { type UrlStyle, urlStyleLines } from '../../edge/sites/url-style.ts'
import type { LostProtection } from '../gate/lost-protection.ts'

export interface Unsupported {
  readonly what: string
  /** What to do instead. */
  readonly advice: string
  /** Set if the part may protect something. Leaving it out then needs an exception with this name. */
  readonly guard?: string | undefined
}

/** Returns the path of `path` within `folder` with slashes, '' for the folder itself, and undefined outside it. */
export function pathWithin(folder: string, path: string): string | undefined {
  const within = relative(folder, path).replaceAll(sep, '/')
  return within === '..' || within.startsWith('../') || isAbsolute(within) ? undefined : within
}

/** Returns the first path of a rule in a form that an exception can name. */
export const guardName = (rule: string): string =>
  rule
    .trim()
    .split(/\s/, 1)[0]!
    .match(/[\w.-]+/g)
    ?.join('-') ?? 'all'

export class SiteDraft {
  /** Both paths are absolute. A Worker without assets has no folder. */
  readonly root: string
  readonly folder: string | undefined
  readonly generated = new Map<string, Uint8Array>()
  /** Patterns in .gitignore syntax. */
  readonly omitted: string[] = []
  readonly notes: string[] = []
  readonly unsupported: Unsupported[] = []
  readonly lostProtections: LostProtection[] = []
  /** Absolute paths of configuration files that are not applied. */
  readonly unreadRules: string[] = []
  /** Both begin with the lines of the folder's own file. */
  redirects: string[] = []
  headers: string[] = []
  /** The host's setting for all pages. The folder's own `_headers` takes precedence. */
  urlStyle: Partial<UrlStyle> | undefined
  /** Whether the author's code may decide who gets a page. */
  mayGuardPages = false
  #sources: readonly string[] = []

  private constructor(root: string, folder: string | undefined) {
    this.root = root
    this.folder = folder
  }

  static async open(root: string, folder: string | undefined): Promise<SiteDraft> {
    const draft = new SiteDraft(root, folder)
    if (folder === undefined) draft.omitted.push('*')
    draft.redirects = await draft.linesOf('_redirects')
    draft.headers = await draft.linesOf('_headers')
    draft.mayGuardPages = draft.has(optionsFile)
    return draft
  }

  /** `path` is within the folder of the site. */
  has(path: string): boolean {
    return this.generated.has(path) || (this.folder !== undefined && existsSync(join(this.folder, path)))
  }

  async linesOf(path: string): Promise<string[]> {
    const text = this.folder === undefined ? undefined : await readOptionalText(join(this.folder, path))
    return text ? text.split(/\r\n|\r|\n/) : []
  }

  /** Leaves a file or folder of the project out, if the folder of the site contains it. */
  omit(path: string): void {
    const within = this.folder && pathWithin(this.folder, isAbsolute(path) ? path : join(this.root, path))
    if (within) this.omitted.push(`/${within.replace(/[[\]*?\\]/g, '\\$&')}`)
  }

  /** Applies an ignore file of the site's folder. Its patterns come first, so that no `!` publishes server code. */
  async omitByFile(name: string): Promise<void> {
    this.omitted.unshift(...(await this.linesOf(name)))
    this.omitted.push(`/${name}`)
  }

  refuse(what: string, advice: string, guard?: string): void {
    this.unsupported.push({ what, advice, ...(guard && { guard }) })
  }

  /** Adds a line of `_redirects`, or refuses the rule that `source` names if edges would not apply it. */
  addRedirect(line: string, source: string): void {
    const { errors, notes } = parseRedirects(line)
    // Only a forced rule, or one for a role, can withhold a file.
    const guard = /\d!|\srole=/i.test(line) ? `redirects/${guardName(line)}` : undefined
    if (this.#accepts(source, [...errors, ...notes], guard)) this.redirects.push(line)
    this.#nameMistakes(source, '_redirects', line)
  }

  addHeaders(path: string, fields: readonly (readonly [string, string])[], source: string): void {
    const lines = [
      path,
      ...fields.map(([name, value]) => `  ${name}: ${value.replace(/\s*\n\s*/g, ' ').trim()}`),
    ]
    const { errors, notes } = parseHeaders(lines.join('\n'))
    if (
      this.#accepts(
        source,
        [...errors, ...notes.filter(({ line }) => line === 1)],
        `headers/${guardName(path)}`,
      )
    )
      this.headers.push(...lines)
    this.#nameMistakes(source, '_headers', lines.join('\n'))
  }

  /** The gate knows only the line of the generated file. */
  #nameMistakes(source: string, file: string, text: string): void {
    for (const { what } of seriousMistakes(file, text)) this.notes.push(`${source}: ${what}`)
  }

  #addUrlStyle(style: Partial<UrlStyle>): void {
    const own = parseHeaders(this.headers.join('\n')).headers
    if (this.mayGuardPages) {
      if (!own.setsTrailingSlash)
        this.notes.push(
          'the setting for final slashes is ignored, because a function may guard /admin/ but not /admin. ' +
            `If yours treat both alike, add "X-Inxt-Trailing-Slash: ${style.trailingSlash}" for /* to _headers`,
        )
      return
    }
    const lines = urlStyleLines('/*', style)
    // At the end, the block leaves the line numbers in messages as they are.
    this.headers = own.setsTrailingSlash ? [...lines, ...this.headers] : [...this.headers, ...lines]
  }

  #accepts(source: string, [problem]: readonly { readonly what: string }[], guard?: string): boolean {
    if (problem === undefined) return true
    this.refuse(
      `${source} (${problem.what.replace(/^skipped: /, '')})`,
      'Rewrite the rule, or use a function.',
      guard,
    )
    return false
  }

  /** Every path without a file or another rule shows this page, as a single-page application needs. */
  addFallback(page = '/index.html'): void {
    if (!this.has(page) || this.redirects.some(line => /^\s*\/\*\s/.test(line))) return
    this.redirects.push(`/* ${page} 200`)
    this.notes.push(`paths without a file show ${page}, as a single-page application needs`)
  }

  /** `paths` are those for which the functions run before the files. */
  setFunctions(
    options: object,
    code: Built,
    paths?: { readonly include: readonly string[]; readonly exclude?: readonly string[] },
  ): void {
    this.#sources = code.sources
    for (const [path, bytes] of code.files) this.generated.set(path, bytes)
    this.generated.set(optionsFile, utf8(JSON.stringify(options)))
    if (paths !== undefined) this.generated.set(routesFile, utf8(JSON.stringify(paths)))
  }

  /**
   * Returns the sources of the functions if the folder of the site contains server code. Otherwise the author has put
   * what they import from there among the public files on purpose.
   */
  get bundled(): readonly string[] {
    const { folder, omitted } = this
    if (folder === undefined) return []
    const { isOmitted } = createSelection(folder, { omitted })
    const within = this.#sources.flatMap(source => pathWithin(folder, source) || [])
    return within.some(isOmitted) ? this.#sources : []
  }

  /** Writes the rule files that have changed. */
  async finish(): Promise<void> {
    if (this.urlStyle !== undefined) this.#addUrlStyle(this.urlStyle)
    for (const [name, bytes] of await this.#changedRuleFiles()) this.generated.set(name, bytes)
  }

  async #changedRuleFiles(): Promise<Map<string, Uint8Array>> {
    const changed = new Map<string, Uint8Array>()
    const files = { _redirects: this.redirects, _headers: this.headers }
    for (const [name, lines] of Object.entries(files)) {
      const text = lines.join('\n')
      if (text !== (await this.linesOf(name)).join('\n')) changed.set(name, utf8(`${text}\n`))
    }
    return changed
  }
}
