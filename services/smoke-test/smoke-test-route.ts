// Applies the migrations of a version that is about to go live, and requests its pages with the secrets and the
// data of the live site.
//
// Whoever may publish can make any code live, so a smoke test gives no new right. It has its own grant, because edges
// pass on the grants of uploads, and the code of a preview must not run with these secrets.

import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { fileLimits } from '../../base/io/file.ts'
import { standInAddress } from '../../base/pages/own-requests.ts'
import { failedStatuses, pageFailures } from '../../base/pages/page-failure.ts'
import { type PageTransport, visitPage } from '../../base/pages/visit-page.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { guardedPages } from '../../edge/rules/guarded-pages.ts'
import { discard, noBody } from '../../edge/semantics/body.ts'
import {
  emptyResponse,
  type Field,
  type Handler,
  type IngressResponse,
} from '../../edge/semantics/message.ts'
import { pageResponseOf } from '../../edge/semantics/page-response.ts'
import { parseTarget } from '../../edge/semantics/request-target.ts'
import { serve } from '../../edge/serve-route.ts'
import { idInPlaceholder } from '../../edge/sites/encrypted-rules.ts'
import { proxyFileBytesMax, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { parseNamedPaths, sendAsSmokeTest, smokeTestFile } from '../../edge/sites/smoke-test-paths.ts'
import type { FunctionService, Host, Service } from '../host.ts'
import { migrationRuleOf } from '../key-value/api/database-operations.ts'
import type { MissingMigrations } from '../key-value/api/missing-migrations.ts'
import { pointBefore } from '../key-value/api/undone-migrations.ts'
import { applyMigrations, type MigrationTarget } from '../key-value/apply-migrations.ts'
import { publisherApi, type TriedPage } from '../publish/api/publisher.ts'
import { requireAdmitted } from '../secrets/secret-routes.ts'
import { type SiteFiles, siteFiles } from '../site-files.ts'
import { renamedStores } from './renamed-stores.ts'

interface SmokeTestSources {
  readonly files: SiteFiles
  readonly functions: Pick<FunctionService, 'find' | 'request' | 'programOf'> | undefined
  readonly decryptRuleFile?: Service['decryptRuleFile']
  readonly targetOf: ((label: string) => Promise<MigrationTarget>) | undefined
  readonly pipeline: () => Handler | undefined
  /** A secret that was set a moment ago must count. */
  readonly rereadSecrets: (label: string) => Promise<unknown>
}

interface Page {
  readonly host: string
  readonly path: string
}

interface TestedVersion {
  readonly label: string
  readonly root: string
  /** Paths to which a redirect may lead, besides the start page. */
  readonly named?: readonly string[]
}

type Response = Pick<IngressResponse, 'status' | 'fields' | 'body' | 'failure'>

/** Longer than a command waits for a page. */
const pageMs = 45_000

/** The result says no more than the error page that visitors would get. */
function outcomeOfFault(error: unknown): TriedPage {
  if (!isFault(error) || !['function/failed', 'function/limited'].includes(error.code)) throw error
  return { status: error.code === 'function/failed' ? 500 : 503, cause: error.message }
}

export function openSmokeTest(host: Host, sources: Omit<SmokeTestSources, 'files' | 'pipeline'>): Service {
  let handler: Handler | undefined
  return {
    smokeTest: { connect: pipeline => (handler = pipeline) },
    routes: smokeTestRoute(host, {
      ...sources,
      files: siteFiles(host.sites.getBlock),
      pipeline: () => handler,
    }),
  }
}

export function smokeTestRoute(
  host: Host,
  { files, functions, decryptRuleFile, pipeline, targetOf, rereadSecrets }: SmokeTestSources,
): Routes {
  const { settings, sites, tenures, clock, date } = host

  const startPageOf = (label: string): Page => ({ host: `${label}.${settings['edge.suffix']}`, path: '/' })

  /** Skips the access rules. */
  async function request(
    { label, root }: TestedVersion,
    page: Page,
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<Response> {
    const fields: Field[] = [['Host', page.host], ...Object.entries(headers), ['X-Forwarded-Proto', 'https']]
    const visit = { method: 'GET', fields, client: standInAddress, signal }
    const table = await functions?.find({ label, root }, visit)
    const { segments, directory } = parseTarget('GET', page.path)
    const match = table?.match(segments, directory)
    if (match === 'source') return emptyResponse(404, [])
    if (typeof match !== 'object') {
      const file = await pipeline()!({
        ...visit,
        target: page.path,
        version: '1.1',
        secure: true,
        body: noBody,
        receivedAt: date(),
        isForFiles: true,
        filesOf: { label, root, filesRoot: root },
      })
      if (file.status !== 404 || !table?.answersRest) return file
      discard(file.body)
    }
    const route = typeof match === 'object' ? match.route : '{}'
    const sent = { ...visit, path: page.path, body: undefined, upgrade: undefined }
    return functions!.request({ label, root }, route, sent, { isOnlyHere: true })
  }

  /** Throws the Faults of functions. */
  async function pageOf(version: TestedVersion, page: Page, left?: AbortSignal): Promise<TriedPage> {
    let last: Response | undefined
    const send: PageTransport = async ({ signal, ...next }) => {
      const ended = left ? AbortSignal.any([signal, left]) : signal
      const response = await sendAsSmokeTest(async headers => {
        if (last?.status === 412) discard(last.body)
        return (last = await request(version, next, headers, ended))
      })
      return pageResponseOf(response)
    }
    const { failure, status, error } = await visitPage(
      send,
      { ...page, isSecure: true },
      { totalMs: pageMs, after: clock.after, follows: ['https:'], permittedPaths: version.named },
    )
    if (failure === 'no-answer') throw error
    if (failure === undefined || failure === 'server-error')
      return { status: status!, ...(failure && last?.failure && { cause: last.failure }) }
    return {
      status: failure === 'timeout' ? 504 : failedStatuses[failure],
      cause: `it ${pageFailures[failure]}`,
    }
  }

  async function programOf(label: string, root: string) {
    return functions?.programOf({ label, root }).catch(error => {
      // If the code does not load, the request for the start page reports that.
      if (!isFault(error, 'function/failed')) throw error
    })
  }

  /** A live version that cannot be read must not keep its repair from going live. */
  async function findRenamedStores(label: string, root: string): Promise<string[]> {
    const liveRoot = sites.rootOf(label)
    if (liveRoot === undefined || liveRoot === root) return []
    const [live, next] = await Promise.all([
      programOf(label, liveRoot).catch(withoutFault),
      programOf(label, root),
    ])
    return live && next ? renamedStores(live, next) : []
  }

  /** Promotions and keys without the scope `values` cannot check the migrations themselves. */
  async function migrate(label: string, root: string) {
    const options = (await programOf(label, root))?.options
    const appliedMigrations: string[] = []
    const missingMigrations: MissingMigrations[] = []
    const restorePoints: { database: string; id: string }[] = []
    const databases = Object.values(options?.databases ?? {}).filter(one => one.migrations !== undefined)
    const target = databases.length === 0 ? undefined : await targetOf?.(label)
    if (target === undefined) return { appliedMigrations, missingMigrations, restorePoints }
    const onLog: MigrationTarget['onLog'] = line => {
      target.onLog(line)
      // Missing migrations are logged as warnings.
      if (line.level === 'log') appliedMigrations.push(line.text)
    }
    for (const database of databases) {
      const appliedBefore = appliedMigrations.length
      const rule = migrationRuleOf(database, false)
      const missing = await applyMigrations(database, rule, { ...target, onLog }).catch(error => {
        if (!isFault(error)) throw error
        return { database: database.name, cause: error.message }
      })
      if (missing !== undefined) missingMigrations.push(missing)
      if (appliedMigrations.length > appliedBefore)
        restorePoints.push(...(await pointBefore(target.access, database.name)))
    }
    return { appliedMigrations, missingMigrations, restorePoints }
  }

  function logFailure(label: string, root: string, path: string, { status }: TriedPage): void {
    const text = `the smoke test of version ${root} ended with status ${status} for ${path}`
    if (status >= 500) sites.logs.add(tenures.keyOf(label), { at: date(), level: 'error', text })
  }

  async function readFile(root: string, path: string, bytesMax: number, signal: AbortSignal) {
    return (await files.read(root, path, { bytesMax, filesMax: 1 }, signal)).get(path)
  }

  async function namedPaths(root: string, signal: AbortSignal): Promise<string[]> {
    const bytes = await readFile(root, smokeTestFile, fileLimits.text, signal).catch(error =>
      isFault(error, 'bytes/too-large') ? undefined : Promise.reject(error),
    )
    return parseNamedPaths(Buffer.from(bytes ?? []).toString()).paths
  }

  /** The rules of both versions count, because the new one uses the data and the origins of the live one. */
  async function isGuarded(label: string, root: string, page: Page, signal: AbortSignal): Promise<boolean> {
    const roots = new Set([root, sites.rootOf(label) ?? root])
    const proxyFiles = [...roots].map(async one => {
      const bytes = await readFile(one, proxyFileName, proxyFileBytesMax, signal)
      if (idInPlaceholder(bytes) === undefined) return bytes
      // A placeholder guards every page.
      const opening = decryptRuleFile?.(label, one, proxyFileName, signal)
      return (await opening?.catch(withoutFault)) ?? bytes
    })
    return guardedPages(host.siteRules.of(label), await Promise.all(proxyFiles))(page)
  }

  const pages = serve(publisherApi.tryPage, host.publishers, async call => {
    const { version, ...page } = call.body
    const label = call.caller.grant.name
    requireAdmitted(host, label)
    // Any other host could be that of another site, or of the edge's own interface.
    if (page.host !== startPageOf(label).host && sites.labelOf(page.host) !== label)
      throw new Fault('input/invalid', `${page.host} is not a host of ${label}`)
    const root = formatCid(parseCid(call.params.root))
    const named = await namedPaths(root, call.signal)
    // Any other path is one that visitors chose, perhaps before a rule was added.
    const mayPassRules = page.path === '/' || named.includes(page.path)
    if (!mayPassRules && (await isGuarded(label, root, page, call.signal))) return { status: 403 }
    const visit = (root: string) => pageOf({ label, root, named }, page, call.signal).catch(outcomeOfFault)
    if (version === 'live') {
      const live = sites.rootOf(label)
      return live === undefined ? { status: 404 } : visit(live)
    }
    await rereadSecrets(label)
    const tried = await visit(root)
    logFailure(label, root, page.path, tried)
    return tried
  })

  const migration = serve(
    publisherApi.migrateVersion,
    host.publishers,
    async ({ caller: { grant }, params }) => {
      requireAdmitted(host, grant.name)
      return await migrate(grant.name, formatCid(parseCid(params.root)))
    },
  )

  const stores = serve(publisherApi.checkStores, host.publishers, async ({ caller: { grant }, params }) => {
    requireAdmitted(host, grant.name)
    return { renamedStores: await findRenamedStores(grant.name, formatCid(parseCid(params.root))) }
  })

  return { ...stores, ...migration, ...pages }
}
