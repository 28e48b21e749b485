// Replaces the code of a site's functions, and the files that they guard, by encrypted ones (content/private-files.ts).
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
import { FunctionRoutes, optionsFile, placementSchema } from '../../edge/sites/function-routes.ts'
import { parseRedirects } from '../../edge/sites/redirects.ts'
import { parseRoutes, routesFile } from '../../edge/sites/routes-file.ts'
import { ruleFiles } from '../../edge/sites/rule-files.ts'
import { smokeTestFile } from '../../edge/sites/smoke-test-paths.ts'
import { policyFile } from '../../resolver/selection/edge-policy.ts'

export interface PrivateFiles {
  /** Key given only to the site's edges. */
  readonly key: Uint8Array
  /** Path of each encrypted file in the version, by its path in the folder. */
  readonly storedPaths: ReadonlyMap<string, string>
  readonly codeFiles: number
  readonly guardedFiles: number
  /** URL path of one guarded file, preferably a page. */
  readonly guardedPath: string | undefined
}

/** Edges read these files before they have the key. */
const alwaysPublic = new Set<string>([...ruleFiles, routesFile, policyFile, smokeTestFile])

/** The site must have functions. Faults: config/invalid, config/unreadable, bytes/too-large. */
export async function sealPrivateFiles(
  scan: FolderScan,
  sender?: string,
): Promise<{ scan: FolderScan; sealed: PrivateFiles }> {
  const paths = [...scan.files.keys()].sort()
  if (paths.some(path => path.startsWith(`${privateFolder}/`)))
    throw new Fault(
      'config/invalid',
      `a site with functions cannot have a folder ${privateFolder}/: rename it`,
    )
  const { crons, pages, answersRest, $schema } = await readOptions(scan)
  const rules = await textOf(scan, routesFile)
  const routing = { pages: pages === true, answersRest: answersRest === true }
  const routes = new FunctionRoutes(paths, {
    ...routing,
    invokes: rules === undefined ? undefined : parseRoutes(rules),
  })
  const redirects = (await textOf(scan, '_redirects')) ?? ''
  const isGuarded = guardOf(routes, redirects)
  const code: PrivateEntry[] = []
  const guarded: PrivateEntry[] = []
  const own = await machineSecret()
  const secret = sender === undefined ? own : createHmac('sha256', own).update(`sender ${sender}`).digest()
  const encrypted: ScannedFile[] = []
  const storedPaths = new Map<string, string>()
  for (const path of paths) {
    const list = alwaysPublic.has(path)
      ? undefined
      : routes.isSource(path)
        ? code
        : isGuarded(path)
          ? guarded
          : undefined
    if (list === undefined) continue
    const file = scan.files.get(path)!
    const key = createHmac('sha256', secret)
      .update(await digestOf(file))
      .update(path)
      .digest()
    list.push({ path, key: key.toString('base64url'), sizeBytes: file.sizeBytes })
    storedPaths.set(path, privatePathOf(key))
    encrypted.push({ ...file, path: privatePathOf(key), key })
  }
  const index = utf8(JSON.stringify({ version: 1, code, guarded }))
  if (index.length > privateIndexBytesMax)
    throw new Fault('bytes/too-large', `the list of private files exceeds ${sizeText(privateIndexBytesMax)}`)
  const key = createHmac('sha256', secret).update('index').update(index).digest()
  const sealed = { keyId: keyIdOf(key), entries: routes.entries, hasGuardedFiles: guarded.length > 0 }
  const placement = $schema === placementSchema && { $schema }
  const added = [
    ...encrypted,
    generatedFile(privateIndexFile, cipherAt(key).update(index)),
    generatedFile(optionsFile, utf8(JSON.stringify({ crons, ...routing, ...placement, private: sealed }))),
  ]
  const detours = guarded.flatMap(({ path }) => detoursTo(path, routes))
  if (detours.length > 0) added.push(generatedFile('_redirects', utf8(`${detours.join('\n')}\n${redirects}`)))
  return {
    scan: replaceFiles(scan, path => storedPaths.has(path), added),
    sealed: {
      key,
      storedPaths,
      codeFiles: code.length,
      guardedFiles: guarded.length,
      guardedPath: sampleOf(guarded),
    },
  }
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

/** If the secret is lost, the next publication has another CID and uploads its private files again. */
async function machineSecret(): Promise<Uint8Array> {
  const file = join(cacheFolder(), 'code-secret')
  const stored = await readBytes(file, fileLimits.secret).catch(withoutFault)
  if (stored?.length === codeKeyBytes) return stored
  const secret = randomBytes(codeKeyBytes)
  await writeWhole(file, secret, { file: 0o600, folder: 0o700 }).catch(withoutFault)
  return secret
}
