// The smoke test of an edge that tests itself. It does not know which pages worked before the upgrade, and in a
// container nobody starts the earlier release. So only what no origin and no site can cause keeps the edge down.

import { type EdgeStatus, probePath } from '../../../base/api/edge.ts'
import type { Log } from '../../../base/io/log.ts'
import { runtimeVersion, systemFolder } from '../../../base/io/optional-packages.ts'
import { type PollRules, poll } from '../../../base/io/poll.ts'
import { wildcardFor } from '../../../base/text/wildcard-names.ts'
import { requestPage } from '../../../client/smoke-test/request-page.ts'
import {
  comparePages,
  failureText,
  type PageResult,
  type SmokeTarget,
} from '../../../client/smoke-test/smoke-test.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { sandboxRegression } from './compare-health.ts'
import { startMs } from './compare-pages.ts'

interface StartedEdge {
  readonly targets: readonly SmokeTarget[]
  readonly settings: Settings
  readonly status: () => EdgeStatus
  /** An installation by npm downloads workerd after its start. Its other sites must not wait for that. */
  readonly hasRuntime: boolean
  readonly log: Pick<Log, 'info' | 'warn'>
}

const hostsMax = 5
const answerMs = 10_000
const forAnswer: PollRules = { withinMs: startMs.functions, pauseMs: 1000 }
/** The edge tries a failed sandbox again after a minute. */
const forSandboxes: PollRules = { withinMs: 90_000, pauseMs: 200 }

/** Resolves to what does not work, or to undefined. `sandbox` has the results of the earlier release. */
export async function findFailure(
  edge: StartedEdge,
  sandbox: EdgeStatus['sandbox'],
): Promise<string | undefined> {
  const { targets, settings, status, hasRuntime, log } = edge
  for (const target of targets) {
    const failure = await lastingFailure(forAnswer, () => findSilence(target, status()))
    if (failure === undefined) continue
    if (target.overHttps || settings['http.proxyProtocol'] === 'off') return failure
    log.warn('the smoke test is skipped, because the edge expects the PROXY protocol from its own address')
    break
  }
  if (settings['functions.run'] === 'off' || !hasRuntime) return undefined
  return lastingFailure(forSandboxes, async () => sandboxRegression({ sandbox }, status()))
}

/** Logs the result of a test without a failure. */
export function logPass({ settings, hasRuntime, log }: StartedEdge, releases: { from: string; to: string }) {
  if (settings['functions.run'] === 'off' || hasRuntime)
    return log.info(releases, 'the upgrade has passed its smoke test')
  const what = `functions and stores were not tested, and do not work until workerd ${runtimeVersion} is installed`
  const hint = `If the edge cannot download it with npm, copy it to ${systemFolder}. See docs/operating/restarts.md.`
  log.warn({ ...releases, what, hint }, 'the upgrade has passed its smoke test only in part')
}

async function lastingFailure(rules: PollRules, find: () => Promise<string | undefined>) {
  let failure: string | undefined
  await poll(rules, async () => {
    failure = await find()
    return failure === undefined
  })
  return failure
}

/** Asks a few hosts for a path that the edge answers by itself. One answer is enough. */
async function findSilence(
  { edges, pages, overHttps }: SmokeTarget,
  { ends }: Pick<EdgeStatus, 'ends'>,
): Promise<string | undefined> {
  const expired = ends?.certificates.filter(({ endsAt }) => endsAt < Date.now()).map(({ name }) => name) ?? []
  // A suffix without a dot has no certificate, and the upgrade may be meant to renew an expired one.
  const hadHttps = (host: string): boolean =>
    host.includes('.') && !expired.includes(host) && !expired.includes(wildcardFor(host))
  const hosts = [...new Set(pages.map(({ host }) => host))].filter(host => !overHttps || hadHttps(host))
  const visits = hosts
    .slice(0, hostsMax)
    .map(host => requestPage(edges[0]!, host, probePath, '', { overHttps, totalMs: answerMs }))
  const answers = await Promise.all(visits)
  if (answers.length === 0 || answers.some(({ status }) => status !== null && status !== 500))
    return undefined
  return `it does not answer over ${overHttps ? 'HTTPS' : 'HTTP'}. ${hosts[0]}: ${answers[0]!.about}`
}

const mayBeOfOrigin = ({ status, isLate }: PageResult): boolean =>
  isLate === true || [502, 503, 504].includes(status ?? 0)

/** Names the pages that fail, although they may have failed before the upgrade too. */
export async function warnOfPages(edge: StartedEdge, wayBack: string): Promise<void> {
  const failing = new Set<string>()
  for (const target of edge.targets) {
    const pages = target.pages.map(page => ({ ...page, status: 200, about: '' }))
    const { broken } = await comparePages(target, pages)
    for (const page of broken) if (!mayBeOfOrigin(page)) failing.add(failureText(page))
  }
  if (failing.size === 0) return
  const pages = [...failing].slice(0, 10)
  edge.log.warn({ pages, wayBack }, 'these pages fail. If they worked before the upgrade, go back')
}
