// Tells a smoke test which pages of a site have worked for visitors, and which paths its owner has named.

import type { GrantAction } from '../../base/api/route.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { inSlice } from '../../base/io/yield.ts'
import { dayMs } from '../../base/time-units.ts'
import type { Content, Routes, Sites } from '../../edge/dependencies.ts'
import { guardedPages, type IsGuarded } from '../../edge/rules/guarded-pages.ts'
import { collect } from '../../edge/semantics/body.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import { serve } from '../../edge/serve-route.ts'
import { findMissingPages } from '../../edge/sites/missing-pages.ts'
import { proxyFileName } from '../../edge/sites/proxy-file.ts'
import type { RuleCache } from '../../edge/sites/rule-files.ts'
import { isPlainPath, parseNamedPaths, smokeTestFile } from '../../edge/sites/smoke-test-paths.ts'
import { decodeGrant, smokeTestRoot, valuesRoot } from '../../registry-contract/signed/upload-grant.ts'
import type { GrantCheck } from '../access/check-grant.ts'
import type { SeesDetails } from '../monitoring/status-secret.ts'
import {
  byRequests,
  type SiteVisits,
  smokeTestApi,
  testedSitesMax,
  type VisitedPage,
  visitedPagesMax,
} from '../publish/api/smoke-test.ts'
import type { UsageReader } from './api/usage.ts'
import { maySeePaths, type UsageRouteOptions } from './usage-route.ts'

export interface VisitsOptions extends UsageRouteOptions {
  readonly suffix: string
  readonly sites: Pick<Sites, 'find' | 'labelOfDomain' | 'rulesOf'>
  /** Returns the labels of the sites that this edge stores. */
  readonly storedSites: () => readonly string[]
  /** Reading any other version would fetch it from other edges. */
  readonly isStored: (root: string) => boolean
  readonly files: Pick<Content, 'resolve' | 'read'>
  /** Without it, a version with encrypted rule files has only guarded pages. */
  readonly rules?: RuleCache
  readonly hasLocalSecret: SeesDetails
}

const readMs = 2000
const fileBytesMax = 1024 * 1024

export function createVisitsRoutes(options: VisitsOptions, granted: GrantCheck): Routes {
  const { sites, collectUsage } = options
  return {
    ...serve(smokeTestApi.visitsOfSite, anyChanger(options, granted), async ({ params, caller }) => {
      await collectUsage?.()
      const visits = await visitsOf(options, params.name)
      // Whoever may publish could also deploy a function that records the paths.
      const seesPaths = caller.grant.root.startsWith(smokeTestRoot) || (await maySeePaths(options, caller))
      return seesPaths ? visits : { ...visits, visited: [], seen: [] }
    }),
    ...serve(smokeTestApi.visitsOfEdge, async request => {
      if (!options.hasLocalSecret(request))
        throw new Fault('access/denied', 'only a command on the server of this edge may list its sites')
      await collectUsage?.()
      const labels = new Set([...busiestSites(options), ...options.storedSites()])
      const served = [...labels].filter(label => typeof sites.find(label) === 'object')
      const found: SiteVisits[] = []
      for (const label of served.slice(0, testedSitesMax)) {
        await inSlice()
        found.push(await visitsOf(options, label))
      }
      return { sites: found }
    }),
  }
}

/** The right to change a site includes reading its named paths, which the smoke test of the change needs. */
function anyChanger({ now }: VisitsOptions, granted: GrantCheck): GrantCheck {
  return {
    caller: 'publisher',
    check(request) {
      const { root } = decodeGrant(fieldValue(request.fields, 'authorization'), now())
      const as = (action: GrantAction) =>
        granted.check({ ...request, route: { ...smokeTestApi.visitsOfSite, action } })
      if (root === valuesRoot) return as('values')
      return as(root.startsWith(smokeTestRoot) ? 'publish' : 'statistics')
    },
  }
}

function lastDay(reader: UsageReader, now: number, label?: string) {
  const days = [now - dayMs, now].map(at => new Date(at).toISOString().slice(0, 10))
  return days.flatMap(day => reader.read(day, label)).filter(({ service }) => service === 'traffic')
}

function busiestSites({ usage, now }: VisitsOptions): string[] {
  return lastDay(usage, now())
    .filter(({ unit }) => unit === 'requests')
    .sort((a, b) => b.amount - a.amount)
    .map(({ site }) => site)
}

async function visitsOf(options: VisitsOptions, label: string): Promise<SiteVisits> {
  const ownHost = `${label}.${options.suffix}`
  const pages = new Map<string, VisitedPage>()
  for (const { unit, amount } of lastDay(options.trafficDetails, options.now(), label)) {
    const [, kind, host, path] = /^(public|seen) ([a-z0-9_.-]{1,253})(\/.*)$/.exec(unit) ?? []
    if (host === undefined || path === undefined || !isPlainPath(path)) continue
    // Previews, and domains that have left the site, count for it too.
    if (host !== ownHost && options.sites.labelOfDomain?.(host) !== label) continue
    const page = pages.get(host + path) ?? { host, path, requests: 0, hasSeveralVisitors: false }
    const hasSeveralVisitors = page.hasSeveralVisitors || kind === 'public'
    pages.set(host + path, { ...page, requests: page.requests + amount, hasSeveralVisitors })
  }
  const busiest = [...pages.values()].sort(byRequests).slice(0, visitedPagesMax)
  const { named, present, isGuarded } = await readLiveVersion(options, label, busiest)
  // A rule may be newer than the visits.
  const { visited = [], seen = [] } = Object.groupBy(present, page =>
    page.hasSeveralVisitors && !isGuarded(page) ? 'visited' : 'seen',
  )
  return { host: ownHost, named, visited, seen }
}

/** Returns the named paths, and the pages that no earlier publication has removed. */
async function readLiveVersion(
  { sites, files, rules, isStored }: VisitsOptions,
  label: string,
  pages: readonly VisitedPage[],
): Promise<{ named: string[]; present: readonly VisitedPage[]; isGuarded: IsGuarded }> {
  const site = sites.find(label)
  if (typeof site === 'string') return { named: [], present: [], isGuarded: () => true }
  // The edge that gets the request applies the rules of the version.
  const unread = { named: [], present: pages, isGuarded: guardedPages(sites.rulesOf?.(label), []) }
  if (!isStored(site.root)) return unread
  const signal = AbortSignal.timeout(readMs)
  let { root } = site
  const resolve = (path: string) => files.resolve(root, path, signal)
  const read = async (path: string): Promise<Uint8Array | undefined> => {
    const file = await resolve(path)
    if (file.kind !== 'file') return undefined
    const end = file.sizeBytes
    return end === 0
      ? new Uint8Array()
      : collect(files.read(root, file.cid, { start: 0, end }, signal), fileBytesMax)
  }
  try {
    root = (await rules?.load(root, signal, label))?.filesRoot ?? root
    const { paths } = parseNamedPaths(Buffer.from((await read(smokeTestFile)) ?? []).toString())
    const missing = await findMissingPages({ resolve, read }, pages)
    const isGuarded = guardedPages(sites.rulesOf?.(label), [await read(proxyFileName)])
    return { named: paths, present: pages.filter(page => !missing.includes(page)), isGuarded }
  } catch (error) {
    if (!isFault(error) && !signal.aborted) throw error
    return unread
  }
}
