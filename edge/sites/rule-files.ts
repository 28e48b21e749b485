// Loads and caches the rule files of a site.
//
// A root never changes, so parsed rules never expire. A file with errors is ignored as a whole and the site is served
// without it; `inxt publish` refuses such files, so this only happens with other tools. An invalid `_proxy.json` closes
// the site instead, because it may have been meant to keep visitors out. If a rule file cannot be fetched, the request
// fails like for any missing content, because its headers would be wrong.

import { LRUCache } from 'lru-cache'
import { validFileText } from '../../base/bytes.ts'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import type { Content } from '../dependencies.ts'
import { collect } from '../semantics/body.ts'
import { idInPlaceholder } from './encrypted-rules.ts'
import { type Headers, headersBytesMax, noHeaders, parseHeaders } from './headers.ts'
import { parseProxyFile, proxyFileBytesMax, proxyFileName } from './proxy-file.ts'
import { ProxySettings } from './proxy-settings.ts'
import {
  type LineError,
  noRedirects,
  parseRedirects,
  type Redirects,
  redirectsBytesMax,
} from './redirects.ts'

export interface SiteRules {
  readonly redirects: Redirects
  readonly headers: Headers
  /** A site without `_proxy.json` has none. */
  readonly proxy: ProxySettings | undefined
  /** For a version with encrypted rule files: the root under which `Content` also has its protected files. */
  readonly filesRoot?: string
}

export const noRules: SiteRules = { redirects: noRedirects, headers: noHeaders, proxy: undefined }

/** Page at the root of a site that is shown while its origin fails. A plain `502.html` may be a protected page. */
export const failurePageName = '_502.html'

/** Located in the root of a site. */
export const ruleFiles = ['_redirects', '_headers', proxyFileName] as const
export type RuleFile = (typeof ruleFiles)[number]

/** Files in the root of a site that configure edges. None is served, because they name origins and may have keys. */
export const settingsFiles: readonly string[] = [
  ...ruleFiles,
  '_app.json',
  '_edges',
  '_environment.json',
  '_functions.json',
  '_routes.json',
  '_smoke-test',
]

const bytesMax: Readonly<Record<RuleFile, number>> = {
  _redirects: redirectsBytesMax,
  _headers: headersBytesMax,
  [proxyFileName]: proxyFileBytesMax,
}

/** IPFS: Web _redirects File Specification, "Max File Size". */
const gatewayBytesMax = 64 * 1024

export type RuleError = LineError & { readonly file: RuleFile }

/** A file with errors is ignored as a whole, unless its valid lines are wanted to check them too. */
export function readRules(
  files: Partial<Record<RuleFile, Uint8Array>>,
  { keepsValidLines = false } = {},
): { rules: SiteRules; errors: readonly RuleError[]; notes: readonly RuleError[] } {
  const errors: RuleError[] = []
  const notes: RuleError[] = []
  const read = <Parsed extends { errors: readonly LineError[]; notes: readonly LineError[] }>(
    file: RuleFile,
    parse: (text: string) => Parsed,
  ): Parsed | undefined => {
    const bytes = files[file]
    if (bytes === undefined) return undefined
    const parsed = textOf(bytes, bytesMax[file])
    const found = typeof parsed === 'string' ? parse(parsed) : { errors: [parsed], notes: [] }
    for (const error of found.errors) errors.push({ file, ...error })
    for (const note of found.notes) notes.push({ file, ...note })
    if (file === '_redirects' && bytes.length > gatewayBytesMax)
      notes.push({ file, line: 0, what: 'IPFS gateways accept at most 64 KiB and fail for a larger file' })
    return found.errors.length === 0 || keepsValidLines ? (found as Parsed) : undefined
  }
  const redirects = read('_redirects', parseRedirects)?.redirects ?? noRedirects
  const headers = read('_headers', parseHeaders)?.headers ?? noHeaders
  const settings = read(proxyFileName, parseProxyFile)?.settings
  const invalid = errors.find(({ file }) => file === proxyFileName)
  const proxy =
    invalid === undefined ? settings && new ProxySettings(settings) : ProxySettings.closed(invalid.what)
  return { rules: { redirects, headers, proxy }, errors, notes }
}

function textOf(bytes: Uint8Array, max: number): string | LineError {
  if (bytes.length > max) return { line: 0, what: `the file has ${bytes.length} bytes; ${max} are allowed` }
  const text = validFileText(bytes)
  // UTF-16 without a byte-order mark is valid UTF-8 if the text is ASCII.
  if (text === undefined || text.includes('\0'))
    return { line: 0, what: 'the file is not in UTF-8: save it in this encoding' }
  return text
}

/** Parsed rules need about ten times the memory of their text. */
const textBytesMax = 4 * 1024 * 1024
/** Bounds the number of sites to 10,000. */
const siteBytesMin = textBytesMax / 10_000

/** The result differs for each owner of the name, so that a buyer gets nothing from a cache. */
export type ProtectedRootOf = (label: string, root: string) => string

/** The rules of a version whose rule files stay encrypted, because no name or key opens them. */
export const encryptedRules: SiteRules = {
  ...noRules,
  proxy: ProxySettings.closed('it is encrypted, and applies only under the name of its site'),
}

/** Encrypted rule files need the `label` of their site. Without it, the rules close the site. */
export interface RuleCache {
  /** Rules that are already loaded. */
  cached(root: string, label?: string): SiteRules | undefined
  /** Synchronous if the rules are cached. Throws the Faults of reading files. */
  load(root: string, signal: AbortSignal, label?: string): SiteRules | Promise<SiteRules>
}

/** `onErrors` is called once for each root with errors in its rules. */
export function createRuleCache(
  content: Pick<Content, 'resolve' | 'read'>,
  onErrors: (root: string, errors: readonly RuleError[]) => void = () => {},
  protectedRootOf?: ProtectedRootOf,
): RuleCache {
  const parsed = new LRUCache<string, SiteRules>({ maxSize: textBytesMax })
  const loads = createSingleFlight<SiteRules>()
  const fileOf = async (
    root: string,
    name: RuleFile,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> => {
    const found = await content.resolve(root, name, signal)
    if (found.kind !== 'file') return undefined
    const { cid, sizeBytes } = found
    // One byte more than the limit shows that the file is too large.
    const end = Math.min(sizeBytes, bytesMax[name] + 1)
    return end === 0 ? undefined : collect(content.read(root, cid, { start: 0, end }, signal), end)
  }
  const read = async (root: string, signal: AbortSignal, isProtected: boolean): Promise<SiteRules> => {
    const files = await Promise.all(ruleFiles.map(name => fileOf(root, name, signal)))
    const named = Object.fromEntries(ruleFiles.map((name, i) => [name, files[i]]))
    const isEncrypted = idInPlaceholder(named[proxyFileName]) !== undefined
    const { rules: found, errors } = isEncrypted ? { rules: encryptedRules, errors: [] } : readRules(named)
    const rules = isProtected ? { ...found, filesRoot: root } : found
    if (errors.length > 0) onErrors(root, errors)
    const size = files.reduce((sum, bytes) => sum + (bytes?.length ?? 0), 100)
    parsed.set(root, rules, { size: Math.ceil(Math.max(size, siteBytesMin)) })
    return rules
  }
  const load = (root: string, signal: AbortSignal, isProtected = false) =>
    parsed.get(root) ?? loads.join(root, all => read(root, all, isProtected), signal)
  const openedRoot = (rules: SiteRules | undefined, root: string, label: string | undefined) =>
    rules === encryptedRules && label !== undefined ? protectedRootOf?.(label, root) : undefined
  return {
    cached(root, label) {
      const rules = parsed.get(root)
      const opened = openedRoot(rules, root, label)
      return opened === undefined ? rules : parsed.get(opened)
    },
    load: (root, signal, label) =>
      andThen(load(root, signal), rules => {
        const opened = openedRoot(rules, root, label)
        return opened === undefined ? rules : load(opened, signal, true)
      }),
  }
}

/**
 * Raised when a version may have something that closes its site at an edge that does not know it. Commands must then
 * refuse to make such a version live while an edge reports a lower format.
 */
export const siteFormat = 1
