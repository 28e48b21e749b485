// Reads and changes the origin settings of a published site, without its folder.

import type { CID } from 'multiformats/cid'
import { fileText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { parseJsonText } from '../../base/text/json-with-comments.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { decodeNode } from '../../content/dag/decode-node.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { parsePrivateInfo, privateInfoFile } from '../../edge/sites/encrypted-rules.ts'
import { originNameOf, parseProxyFile, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { parseRedirects } from '../../edge/sites/redirects.ts'
import { failurePageName } from '../../edge/sites/rule-files.ts'
import { smokeTestFile } from '../../edge/sites/smoke-test-paths.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'
import { requireOrigin } from './proxy-site.ts'
import { withAssetRule } from './uncached-assets.ts'

export interface OriginSettings {
  /** Servers that `_redirects` rules forward requests to. */
  readonly origins: readonly string[]
  /** Content of `_proxy.json`; empty if the site has none. */
  readonly rules: string
  /** Whether the site consists only of rule files. Any other site is edited in its project. */
  readonly isEditable: boolean
}

export interface OriginChange {
  readonly url?: string | undefined
  /** Number of requests that each edge sends to the origin at once. `_proxy.json` loses its comments. */
  readonly concurrency?: number | 'automatic' | undefined
  /** Lifetime, such as `1h`, of the rules for static files. `_proxy.json` loses its comments. */
  readonly cacheAssets?: string | undefined
  readonly rules?: string | undefined
  /** HTML that visitors get while the origin fails. An empty text removes the page. */
  readonly errorPage?: string | undefined
}

const ruleFiles = ['_redirects', proxyFileName, '_headers', '_edges', smokeTestFile, failurePageName]
const fileBytesMax = 1024 * 1024

function requireSmall(page: string): string {
  if (Buffer.byteLength(page) <= fileBytesMax) return page
  throw new Fault('input/invalid', `the error page has more than ${fileBytesMax} bytes`)
}

/** Returns the text of `_proxy.json` if the edges accept it. Fault input/invalid. */
export function requireValidRules(text: string): string {
  const { errors } = parseProxyFile(text)
  if (errors.length === 0) return text
  throw new Fault('input/invalid', errors.map(({ what }) => `${proxyFileName}: ${what}`).join('\n'))
}

export class RuleFiles {
  readonly settings: OriginSettings
  readonly #files: ReadonlyMap<string, string>

  private constructor(files: ReadonlyMap<string, string>, hasOthers: boolean) {
    const { origins } = parseRedirects(files.get('_redirects') ?? '').redirects
    this.#files = files
    this.settings = {
      origins,
      rules: files.get(proxyFileName) ?? '',
      isEditable: !hasOthers && origins.length > 0,
    }
  }

  /** `root` is undefined for a name without a site. Faults: content/*, bytes/too-large. */
  static async read(get: GetBlock, root: string | undefined): Promise<RuleFiles> {
    const files = new Map<string, string>()
    if (root === undefined) return new RuleFiles(files, false)
    const cid = parseCid(root)
    const node = decodeNode(cid, await get(cid))
    for (const name of ruleFiles) {
      const bytes = await readSiteFile(get, cid, name, fileBytesMax)
      if (bytes !== undefined) files.set(name, fileText(bytes))
    }
    return new RuleFiles(
      files,
      node.kind !== 'directory' ||
        node.links.length > files.size + Number(await hasOnlyPrivateRules(get, cid)),
    )
  }

  textOf(name: string): string | undefined {
    return this.#files.get(name)
  }

  /** Returns the text of each file by its name. All other rules stay as they are. Fault input/invalid. */
  changed({ url, concurrency, cacheAssets, rules, errorPage }: OriginChange): ReadonlyMap<string, string> {
    const { origins, isEditable } = this.settings
    if (!isEditable)
      throw new Fault(
        'input/invalid',
        origins.length === 0 ? 'the site has no origin' : 'the site has files too',
        {
          meaning: 'Only a site that is nothing but its origin can be changed without its folder.',
          hint: `Edit _redirects and ${proxyFileName} in its folder and publish that, or use \`inxt proxy\`.`,
        },
      )
    const files = new Map(this.#files)
    if (rules !== undefined) files.set(proxyFileName, rules)
    if (errorPage === '') files.delete(failurePageName)
    else if (errorPage !== undefined) files.set(failurePageName, requireSmall(errorPage))
    if (url !== undefined) this.#moveOrigin(files, requireOrigin(url))
    if (concurrency !== undefined)
      setConcurrency(files, concurrency === 'automatic' ? undefined : concurrency)
    if (cacheAssets !== undefined) addAssetRule(files, cacheAssets)
    requireValidRules(files.get(proxyFileName) ?? '{}')
    return files
  }

  #moveOrigin(files: Map<string, string>, url: string): void {
    const [before, ...others] = this.settings.origins
    const mention = new RegExp(`${before!.replace(/\W/g, '\\$&')}(?![\\w.:-])`, 'g')
    for (const name of ['_redirects', proxyFileName])
      if (files.has(name))
        files.set(
          name,
          files.get(name)!.replace(mention, () => url),
        )
    const after = parseRedirects(files.get('_redirects')!).redirects.origins
    if (others.length === 0 && after.length === 1 && after[0] === url) return
    throw new Fault('input/invalid', `_redirects has several origins, or spells ${before} in another way`, {
      hint: 'Edit the file in the folder of the site, and publish that.',
    })
  }
}

/** Whether the version has the folder of private files, and nothing but rule files in it. */
async function hasOnlyPrivateRules(get: GetBlock, root: CID): Promise<boolean> {
  const info = await readSiteFile(get, root, privateInfoFile, fileBytesMax)
  return parsePrivateInfo(info)?.hasProtectedFiles === false
}

function parsedRules(files: ReadonlyMap<string, string>) {
  const text = requireValidRules(files.get(proxyFileName) ?? '{}')
  return parseJsonText(text) as {
    origins?: Record<string, { concurrency?: number }>
    cache?: Record<string, unknown>[]
  }
}

function addAssetRule(files: Map<string, string>, lifetime: string): void {
  const file = parsedRules(files)
  const changed = { ...file, cache: withAssetRule(file.cache ?? [], lifetime) }
  files.set(proxyFileName, `${JSON.stringify(changed, null, 2)}\n`)
}

function setConcurrency(files: Map<string, string>, concurrency: number | undefined): void {
  const [origin, ...others] = parseRedirects(files.get('_redirects')!).redirects.origins
  if (others.length > 0)
    throw new Fault('input/invalid', 'the site has several origins, and each has its own concurrency', {
      hint: `Set "concurrency" for one of them in ${proxyFileName}, and pass the file to --rules.`,
    })
  const file = parsedRules(files)
  const { origins = {} } = file
  // The file may spell the origin in another way. Of several spellings, the last one applies.
  const key = Object.keys(origins).findLast(name => originNameOf(name) === origin) ?? origin!
  if (origins[key]?.concurrency === concurrency) return
  const changed = { ...file, origins: { ...origins, [key]: { ...origins[key], concurrency } } }
  files.set(proxyFileName, `${JSON.stringify(changed, null, 2)}\n`)
}
