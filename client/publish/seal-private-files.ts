// Replaces the private files of a site by encrypted ones (content/private-files.ts).
//
// Keys are an HMAC of the content, so an unchanged file is not uploaded again. The HMAC takes a secret of this machine.
// Without it, somebody who knows all of the code but a password could test guesses against the ciphertext. So could a
// visitor of the dashboard, and each sender of a folder therefore gets another secret.

import { createHash, createHmac, randomBytes } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import { sizeText, utf8 } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { cacheFolder } from '../../base/io/environment-variables.ts'
import { fileLimits, readBytes, writeWhole } from '../../base/io/file.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'
import {
  bytesOfFile,
  type FolderScan,
  generatedFile,
  replaceFiles,
  type ScannedFile,
  textOf,
} from '../../content/io/scan-folder.ts'
import {
  cipherAt,
  codeKeyBytes,
  keyIdOf,
  type PrivateEntry,
  privateFolder,
  privateIndexBytesMax,
  privateIndexFile,
  privatePathOf,
} from '../../content/private-files.ts'
import { applicationFile } from '../../edge/sites/applications.ts'
import { placeholderOf, privateInfoFile } from '../../edge/sites/encrypted-rules.ts'
import { environmentFile } from '../../edge/sites/environment-file.ts'
import { FunctionRoutes, optionsFile, placementSchema, workerName } from '../../edge/sites/function-routes.ts'
import { type ProtectedPaths, protectedFilesOf, protectedPathsIn } from '../../edge/sites/protected-paths.ts'
import { parseProxyFile, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { applicationIn, parseRedirects, tunnelIn } from '../../edge/sites/redirects.ts'
import { parseRoutes, routesFile } from '../../edge/sites/routes-file.ts'
import { failurePageName, ruleFiles } from '../../edge/sites/rule-files.ts'
import { smokeTestFile } from '../../edge/sites/smoke-test-paths.ts'
import { policyFile } from '../../resolver/selection/edge-policy.ts'
import { importComment } from '../proxy/proxy-site.ts'
import { withOriginSalt } from './origin-salt.ts'

export interface PrivateFiles {
  /** Key given only to the site's edges. */
  readonly key: Uint8Array
  /** Path of each encrypted file in the version, by its path in the folder. */
  readonly storedPaths: ReadonlyMap<string, string>
  /** Contents of the encrypted rule files, by the ids in their placeholders. */
  readonly plainRules: ReadonlyMap<string, Uint8Array>
  readonly codeFiles: number
  readonly guardedFiles: number
  /** URL path of one guarded file, preferably a page. */
  readonly guardedPath: string | undefined
}

export interface SealingOptions {
  readonly isCodePrivate?: boolean
  /** Paths that the rules of the site protect. Undefined on a private network, whose edges withhold the blocks. */
  readonly protectedPaths?: readonly ProtectedPaths[] | undefined
  /** Returns the `_redirects` of the live version. */
  readonly readLiveRedirects?: (() => Promise<string | undefined>) | undefined
}

/** `_proxy.json` of a version that has none. */
const noSettings = utf8('{}')

/** Edges read these files before they have the key. `findProtectedFiles` decides about rule files. */
const alwaysPublic = new Set<string>([...ruleFiles, routesFile, policyFile, smokeTestFile, environmentFile])

/** Whether a file stays in plain text although a rule covers its path. */
export function staysPublic(path: string, hasPublicCode: boolean): boolean {
  const isCode = hasPublicCode && ['functions', workerName, optionsFile].includes(path.split('/', 1)[0]!)
  return isCode || alwaysPublic.has(path) || path === failurePageName
}

/** `sealed` is undefined if all files are public. Faults: config/invalid, config/unreadable, bytes/too-large. */
export async function sealPrivateFiles(
  plain: FolderScan,
  sender?: string,
  { isCodePrivate = true, protectedPaths, readLiveRedirects }: SealingOptions = {},
): Promise<{ scan: FolderScan; sealed: PrivateFiles | undefined }> {
  const hasFunctions = plain.files.has(optionsFile)
  const functions = hasFunctions && isCodePrivate ? await findFunctionFiles(plain) : undefined
  const { code = [], guarded = [], scan = plain } = functions ?? {}
  const taken = new Set([...code, ...guarded])
  const isLeft = (path: string): boolean =>
    !taken.has(path) && !staysPublic(path, hasFunctions && !isCodePrivate)
  const { hidden = [], rules = [] } = protectedPaths
    ? await findProtectedFiles(scan, protectedPaths, isLeft)
    : {}
  if (functions === undefined && rules.length === 0)
    return { scan: await withOriginSalt(scan, () => secretOf(sender), readLiveRedirects), sealed: undefined }
  const secret = await secretOf(sender)
  const added: ScannedFile[] = []
  const storedPaths = new Map<string, string>()
  const plainRules = new Map<string, Uint8Array>()
  const encrypt = async (paths: readonly string[]): Promise<PrivateEntry[]> => {
    const entries: PrivateEntry[] = []
    for (const path of paths) {
      const file = scan.files.get(path) ?? generatedFile(path, noSettings)
      const key = createHmac('sha256', secret)
        .update(await digestOf(file))
        .update(path)
        .digest()
      entries.push({ path, key: key.toString('base64url'), sizeBytes: file.sizeBytes })
      storedPaths.set(path, privatePathOf(key))
      added.push({ ...file, path: privatePathOf(key), key })
      if (!rules.includes(path)) continue
      added.push(generatedFile(path, placeholderOf(keyIdOf(key))))
      plainRules.set(keyIdOf(key), (await bytesOfFile(scan, path)) ?? noSettings)
    }
    return entries
  }
  const lists = {
    code: await encrypt(code),
    guarded: await encrypt(guarded),
    ...(rules.length > 0 && { protected: await encrypt([...rules, ...hidden]) }),
  }
  if ([...scan.files.keys()].some(path => path.startsWith(`${privateFolder}/`) && !storedPaths.has(path)))
    throw new Fault(
      'config/invalid',
      `a site with encrypted files cannot have a folder ${privateFolder}/: rename it`,
    )
  const index = utf8(JSON.stringify({ version: 1, ...lists }))
  if (index.length > privateIndexBytesMax)
    throw new Fault('bytes/too-large', `the list of private files exceeds ${sizeText(privateIndexBytesMax)}`)
  const key = createHmac('sha256', secret).update('index').update(index).digest()
  const keyId = keyIdOf(key)
  added.push(generatedFile(privateIndexFile, cipherAt(key).update(index)))
  if (functions) added.push(generatedFile(optionsFile, utf8(JSON.stringify(functions.optionsWith(keyId)))))
  const info = { keyId, hasProtectedFiles: hidden.length > 0 }
  if (rules.length > 0) added.push(generatedFile(privateInfoFile, utf8(JSON.stringify(info))))
  return {
    scan: replaceFiles(scan, path => storedPaths.has(path), added),
    sealed: {
      key,
      storedPaths,
      plainRules,
      codeFiles: code.length,
      guardedFiles: guarded.length,
      guardedPath: sampleOf(lists.guarded),
    },
  }
}

/** The returned scan has the redirects that guarded pages need. */
async function findFunctionFiles(scan: FolderScan) {
  const paths = [...scan.files.keys()].sort()
  const { crons, pages, answersRest, $schema } = await readOptions(scan)
  const rules = await textOf(scan, routesFile)
  const routing = { pages: pages === true, answersRest: answersRest === true }
  const routes = new FunctionRoutes(paths, {
    ...routing,
    invokes: rules === undefined ? undefined : parseRoutes(rules),
  })
  const redirects = (await textOf(scan, '_redirects')) ?? ''
  const isGuarded = guardOf(routes, redirects)
  const others = paths.filter(path => !alwaysPublic.has(path))
  const guarded = others.filter(path => !routes.isSource(path) && isGuarded(path))
  const detours = guarded.flatMap(path => detoursTo(path, routes))
  const changed = generatedFile('_redirects', utf8(`${detours.join('\n')}\n${redirects}`))
  return {
    code: others.filter(path => routes.isSource(path)),
    guarded,
    scan: detours.length > 0 ? replaceFiles(scan, () => false, [changed]) : scan,
    optionsWith: (keyId: string) => ({
      crons,
      ...routing,
      ...($schema === placementSchema && { $schema }),
      private: { keyId, entries: routes.entries, hasGuardedFiles: guarded.length > 0 },
    }),
  }
}

/** Returns the files that rules protect, and the rule files to encrypt. */
async function findProtectedFiles(
  scan: FolderScan,
  ofSite: readonly ProtectedPaths[],
  isLeft: (path: string) => boolean,
): Promise<{ hidden: string[]; rules: string[] }> {
  const { settings } = parseProxyFile((await textOf(scan, proxyFileName)) ?? '{}')
  const access = settings?.access ?? []
  const files = protectedFilesOf([...ofSite, ...protectedPathsIn(access)])
  // The files of an application are for its machines, and have their own encryption.
  const served = scan.files.has(applicationFile) ? [] : [...scan.files.keys()]
  const hidden = served.filter(path => isLeft(path) && files.has(path)).sort()
  const text = (await textOf(scan, '_redirects')) ?? ''
  const { redirects } = parseRedirects(text)
  const origins = [...redirects.origins, ...Object.keys(settings?.origins ?? {})]
  const isPrivate =
    hidden.length > 0 ||
    text.includes(importComment) ||
    origins.some(origin => (applicationIn(origin) ?? tunnelIn(origin)) === undefined) ||
    redirects.rules.some(({ proxiedTo, to }) => proxiedTo && to.some(({ text }) => text.includes('?'))) ||
    access.some(({ allow = [] }) => allow.some(visitor => typeof visitor !== 'string'))
  const rules = scan.files.has('_redirects') ? [proxyFileName, '_redirects'] : [proxyFileName]
  return { hidden, rules: isPrivate ? rules : [] }
}

async function readOptions(scan: FolderScan): Promise<Record<string, unknown>> {
  const text = (await textOf(scan, optionsFile))!
  try {
    return { ...(parseJsonText(text.trim() === '' ? '{}' : text, keepLastKey) as object) }
  } catch (cause) {
    throw new Fault('config/invalid', `${optionsFile}: ${(cause as Error).message}`, { cause })
  }
}

/** Returns the paths by which visitors request a file, the shortest first. */
function addressesOf(path: string): string[][] {
  const short = path.replace(/(^|\/)index\.html$|\.html$/, '')
  return [...new Set([short, path])].map(one => (one === '' ? [] : one.split('/')))
}

const urlOf = (segments: readonly string[]): string => `/${segments.map(encodeURIComponent).join('/')}`
const shortUrlOf = (path: string): string =>
  urlOf(addressesOf(path)[0]!) + (path.endsWith('/index.html') ? '/' : '')

function sampleOf(guarded: readonly PrivateEntry[]): string | undefined {
  if (guarded.some(({ path }) => shortUrlOf(path) === '/')) return '/'
  const file = guarded.find(({ path }) => /(?<!404)\.html$/.test(path)) ?? guarded[0]
  return file && shortUrlOf(file.path)
}

/** A file is guarded if a function runs before it. The target of a rewrite stays public, unless middleware runs too. */
function guardOf(routes: FunctionRoutes, redirects: string): (path: string) => boolean {
  const rewrites = parseRedirects(redirects).redirects.rules.filter(
    ({ status }) => status < 300 || status >= 400,
  )
  const targets = new Set(rewrites.map(({ to }) => to[0]!.text.replace(/^\/|\/$/g, '')))
  return path => {
    const addresses = addressesOf(path)
    const matches = addresses
      .map(segments => routes.match(segments))
      .filter(match => typeof match === 'object')
    if (matches.length === addresses.length || matches.some(({ middleware }) => middleware.length > 0))
      return true
    return matches.length > 0 && !addresses.some(segments => targets.has(segments.join('/')))
  }
}

/** `/contact.html` leads to `/contact` if only that runs the function, as on Cloudflare Pages. */
function detoursTo(path: string, routes: FunctionRoutes): string[] {
  const [, whole] = addressesOf(path)
  if (whole === undefined || routes.match(whole) !== undefined || /[:*]/.test(path)) return []
  return [`${urlOf(whole)} ${shortUrlOf(path)} 308`]
}

async function digestOf({ content, source }: ScannedFile): Promise<Uint8Array> {
  const hash = createHash('sha256')
  for await (const part of content === undefined ? createReadStream(source) : [content]) hash.update(part)
  return hash.digest()
}

async function secretOf(sender: string | undefined): Promise<Uint8Array> {
  const own = await machineSecret()
  return sender === undefined ? own : createHmac('sha256', own).update(`sender ${sender}`).digest()
}

/** If the secret is lost, the next publication has another CID and uploads its private files again. */
async function machineSecret(): Promise<Uint8Array> {
  const file = join(cacheFolder(), 'code-secret')
  const stored = await readBytes(file, fileLimits.secret).catch(withoutFault)
  if (stored?.length === codeKeyBytes) return stored
  const secret = randomBytes(codeKeyBytes)
  await writeWhole(file, secret, { file: 0o600, folder: 0o700 }).catch(withoutFault)
  return secret
}
