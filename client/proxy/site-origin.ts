// Publishes a site that forwards every request to an origin, and reads or changes its settings.

import { Fault, withoutFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { secretNotes } from '../../edge/sites/check-proxy-settings.ts'
import { parseProxyFile, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { visitHost } from '../checks/visit-host.ts'
import type { OnProgress } from '../operations/progress.ts'
import { withWallet } from '../operations/signed-request.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import { planPublication } from '../publish/dry-run.ts'
import { encryptedPath } from '../publish/internal-paths.ts'
import type { SessionOptions } from '../publish/publication-session.ts'
import { type Publication, type PublishRequest, publishFolder } from '../publish/publish.ts'
import { readLiveVersion } from '../publish/read-live-version.ts'
import { answerOf, pageMs, visitAt } from '../smoke-test/request-page.ts'
import { withDefaultShield } from './default-shield.ts'
import { type OriginChange, type OriginSettings, RuleFiles } from './origin-settings.ts'
import { type ProxySite, proxySiteFiles } from './proxy-site.ts'
import { publishRuleFiles, withFiles } from './publish-rule-files.ts'
import { startPageWarning } from './start-page-warning.ts'
import { assetWarning } from './uncached-assets.ts'

export interface ProxyRequest extends SiteRequest, SessionOptions {
  readonly settings: ProxySite
  /** Replaces the files and rules that the site has now. */
  readonly replace?: boolean
}

export interface OriginRequest extends SiteRequest, SessionOptions, OriginChange {
  /** Receives the settings that are about to be replaced. Throw an error to cancel. */
  readonly onBefore?: (settings: OriginSettings) => void
}

/** Publishes a site that forwards every request to a server. Faults: input/invalid, and those of `publish`. */
export async function proxySite(request: ProxyRequest): Promise<Publication> {
  // Errors in the settings come before any use of the network.
  proxySiteFiles(request.settings)
  const files = proxySiteFiles(await withDefaultShield(request, request.settings))
  const name = await siteOf(request)
  const published = await withFiles(files, async folder => {
    const publication = { ...request, folder, name, isTemporary: true }
    if (!request.replace) await requireNothingLost(publication, files)
    return publishFolder({ ...publication, source: { message: 'Forward requests to the origin' } })
  })
  await warnOfOrigin(request, published, name)
  return published
}

/** Returns the origins and the rules of the live version. Faults: chain/*, content/*. */
export async function readOrigin(request: SiteRequest): Promise<OriginSettings> {
  return (await readLiveVersion(request, RuleFiles.read)).settings
}

/** Publishes a site of `proxySite` with another server or other rules. Faults as `proxySite`. */
export async function changeOrigin(request: OriginRequest): Promise<Publication> {
  const before = await readLiveVersion(request, RuleFiles.read)
  request.onBefore?.(before.settings)
  const files = before.changed(request)
  const source = { message: 'Change the origin settings' }
  const name = await siteOf(request)
  const isReplaced = await warnOfSecrets(request, files.get(proxyFileName) ?? '{}')
  const onProgress: OnProgress = event => isReplaced(event.title) || request.onProgress?.(event)
  const published = await publishRuleFiles(files, { ...request, name, source, onProgress })
  for (const note of published.ruleNotes) if (!isReplaced(note)) request.onWarning?.(note)
  await warnOfOrigin(request, published)
  return published
}

/** Returns a test for the note that this warning replaces. That note is written without knowing the secrets. */
export async function warnOfSecrets(request: SiteRequest, rules: string): Promise<(text: string) => boolean> {
  const file = parseProxyFile(rules).settings!
  const [general] = secretNotes(file)
  if (general === undefined) return () => false
  const stored = await storedSecrets(request).catch(withoutFault)
  for (const note of secretNotes(file, stored)) request.onWarning?.(note)
  return text => text.endsWith(general)
}

async function storedSecrets(request: SiteRequest): Promise<string[]> {
  // A warning alone is not worth another question from an external wallet.
  if (request.openWallet && !(await withWallet(request, async (_, wallet) => wallet.signsUnasked))) return []
  const { listSecrets } = await import('../secrets/site-secrets.ts')
  return (await listSecrets(request)).flatMap(({ key, isPreview }) => (isPreview ? [] : key))
}

/**
 * Only a request shows whether the edges may contact the origin, and whether it answers. `newSite` is the name of a
 * site that has no cache rules yet.
 */
async function warnOfOrigin(
  { network: { edges }, onWarning }: SiteRequest,
  { urls: [url], holders }: Publication,
  newSite?: string,
): Promise<void> {
  const edge = edges.find(({ address }) => address === holders[0])
  if (edge === undefined || url === undefined) return
  const { hostname } = new URL(url)
  const plain = await visitAt(edge, hostname)
  // The edge redirects to HTTPS without contacting the origin.
  const overHttps = plain.status === 308
  const page = overHttps ? (await visitHost(hostname, edge, pageMs)).page : answerOf(plain)
  if (page === undefined)
    return onWarning?.(
      `The origin was not tested, because ${hostname} has no certificate yet. Open ${url} later.`,
    )
  const warning = startPageWarning(page, hostname)
  if (warning !== undefined) return onWarning?.(warning)
  if (newSite === undefined || onWarning === undefined || page.status !== 200) return
  const visit = (path: string) => visitAt(edge, hostname, path, '', { overHttps })
  const { body } = overHttps ? await visit('/') : plain
  const uncached = await assetWarning(newSite, hostname, `${body}`, visit)
  if (uncached !== undefined) onWarning(uncached)
}

/** The live version may have pages, or access rules without which the origin would be open to all. */
async function requireNothingLost(
  request: PublishRequest & SiteRequest,
  files: ReadonlyMap<string, string>,
): Promise<void> {
  const { changes, ownership } = await planPublication({ ...request, onProgress() {} }, true)
  const changed = changes.filter(({ change }) => change !== 'added').map(({ path }) => path)
  if (changed.length === 0 || ownership === 'taken') return
  // Encrypted rule files differ between machines, whatever they contain.
  const live = await readLiveVersion(request, RuleFiles.read).catch(withoutFault)
  const isKept = (path: string): boolean =>
    encryptedPath.test(path)
      ? !!live?.settings.isEditable
      : files.has(path) && live?.textOf(path) === files.get(path)
  const lost = [
    ...new Set(
      changed.filter(path => !isKept(path)).map(path => path.replace(encryptedPath, 'encrypted files')),
    ),
  ]
  if (lost.length === 0) return
  throw new Fault(
    'input/invalid',
    `${request.name} has a site already, with other content in ${listed(lost)}`,
    {
      meaning: 'Its files and its cache and access rules would be replaced, so nothing was published.',
      hint: 'Add --replace if you want that. To keep them, leave out the origin: use --url, --concurrency or --rules.',
    },
  )
}
