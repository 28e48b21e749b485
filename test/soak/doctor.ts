// Rule 7: `doctor` fails exactly when visitors or changes do. Rule 8: following its hints repairs the fault.

import { delay } from '../../base/io/clock.ts'
import type { CheckResult } from '../../client/checks/check-result.ts'
import { publish } from './actions.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import type { Soak } from './soak.ts'

interface Report {
  readonly verdict: Record<'readers' | 'changes', { readonly state: string; readonly what: string }>
  readonly checks: readonly CheckResult[]
}

interface Working {
  readonly readers: boolean
  readonly changes: boolean
}

/** A command that repairs, and the server on which to run it. */
const advice = /`(?:sudo )?inxt ((?:edge join|network (?:take-over|remove))[^`]*)`(?: on (\d+(?:\.\d+){3}))?/
const roundsMax = 6
const roundMs = 10_000

/** Call it when everything is served and no fault is in force. */
export async function requirePassing(soak: Soak): Promise<void> {
  const server = soak.pick(soak.network.edges)!
  const report = await runDoctor(soak, server)
  if (failuresOf(report).length > 0)
    soak.report(new Violation(7, `doctor fails on ${server}, although all works: ${text(report)}`))
}

/** Compares the verdict with a visitor and a publication. It is judged only if they fare alike before and after it. */
export async function requireTrueVerdict(soak: Soak): Promise<void> {
  const server = soak.pick(soak.spared)
  if (server === undefined) return
  const before = await tryNetwork(soak)
  const report = await runDoctor(soak, server)
  // The visitor tries only a few sites, which may not need the store that has failed.
  const isOfStore =
    report.checks.find(one => one.state === 'failed' && one.affects === 'readers')?.name === 'store'
  const isWrong = (kind: keyof Working, working: Working): boolean =>
    !(kind === 'readers' && isOfStore) && working[kind] === (report.verdict[kind].state === 'failed')
  const doubted = (['readers', 'changes'] as const).filter(kind => isWrong(kind, before))
  if (doubted.length === 0) return soak.count('verdicts of doctor during a fault')
  const after = await tryNetwork(soak)
  for (const kind of doubted.filter(kind => isWrong(kind, after))) {
    const truth = `${kind} ${after[kind] ? 'work' : 'fail'}`
    soak.report(new Violation(7, `${truth}, but doctor on ${server} says: ${text(report)}`))
  }
}

/** Runs the commands that `doctor` advises on this server, until changes work. It must advise one at least. */
export async function followHints(soak: Soak, server: Host): Promise<void> {
  for (let round = 1, hasFollowed = false; ; round++) {
    const report = await runDoctor(soak, server)
    if (hasFollowed && report.verdict.changes.state === 'ok') return soak.count('faults repaired by hints')
    if (round > roundsMax) throw new Violation(8, `the hints on ${server} did not help: ${text(report)}`)
    const hints = [...failuresOf(report), ...report.checks].map(({ hint }) => hint)
    const [, words, address] = advice.exec(`${hints}`) ?? []
    const place = soak.network.edges.find(edge => edge.address === address) ?? server
    if (words === undefined) await delay(roundMs)
    else hasFollowed = (await soak.on(place, words)).result === 'confirmed'
  }
}

async function runDoctor(soak: Soak, server: Host): Promise<Report> {
  const startedAt = performance.now()
  const { code, stdout, stderr } = await server.run(
    'NODE_EXTRA_CA_CERTS=/usr/local/issuer.pem inxt doctor --json',
  )
  const report: Partial<Report> = stdout.startsWith('{') ? JSON.parse(stdout) : {}
  if (report.verdict === undefined) throw new Violation(7, `doctor gives no verdict: ${stdout}${stderr}`)
  const whole = report as Report
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1)
  soak.log(`  ${server}: inxt doctor → ${code} in ${seconds} s ${code === 0 ? '' : text(whole)}`.trimEnd())
  const hasFailed = Object.values(whole.verdict).some(({ state }) => state === 'failed')
  if (code !== (hasFailed ? 1 : 0)) throw new Violation(7, `doctor exits with ${code}: ${text(whole)}`)
  return whole
}

async function tryNetwork(soak: Soak): Promise<Working> {
  const site = soak.pick(soak.team.sitesOf('files'))!
  const changes = (await publish(soak, site)).result === 'confirmed'
  return { changes, readers: await soak.reader.isServed() }
}

const failuresOf = ({ checks }: Report): CheckResult[] => checks.filter(({ state }) => state === 'failed')

function text(report: Report): string {
  const states = Object.entries(report.verdict).map(([kind, { state }]) => `${kind} ${state}`)
  return [...states, ...failuresOf(report).map(({ what, hint }) => `${what} (${hint})`)].join('; ')
}
