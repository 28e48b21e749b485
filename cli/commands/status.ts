// `inxt status`: the state of every edge as it reports it, and the other members as one edge sees them.

import type { EdgeStatus } from '../../base/api/edge.ts'
import { sizeText } from '../../base/bytes.ts'
import { isAlive } from '../../base/io/file.ts'
import { addOnHint } from '../../base/io/native-addon.ts'
import { counted } from '../../base/text/counted.ts'
import { withoutKeys } from '../../base/text/endpoint-url.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { checkNetwork } from '../../client/checks/check-network.ts'
import { isLeftOut } from '../../client/checks/named-edges.ts'
import { openForChecks } from '../../client/checks/open-for-checks.ts'
import { hasFailed, verdictOf } from '../../client/checks/verdict.ts'
import type { EdgeReport } from '../../client/edges/status.ts'
import type { NetworkOptions } from '../../client/io/find-network.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { durationText } from '../../client/operations/duration-text.ts'
import { recentProblems } from '../../client/team/history.ts'
import { timelineOf } from '../../client/team/timeline.ts'
import { expiryWarning } from '../../registry-contract/names/name-expiry.ts'
import { edgeByOption } from '../edge-option.ts'
import { promptFor } from '../open-chain.ts'
import { printVerdict } from '../print-checks.ts'
import { markFailed } from '../standard-streams.ts'
import { createTerminal, printJson, type Terminal } from '../terminal.ts'
import { printDelegation } from './network/delegation.ts'
import { timeText } from './publish/publication-options.ts'

interface StatusOptions extends NetworkOptions {
  json: boolean
  /** Number or address of the edge whose view of the members is printed; by default the first that answers. */
  edge?: string
  roots?: string
}

/** Fault config/invalid for an unknown edge. */
export async function status(options: StatusOptions): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const opened = await openForChecks({ ...options, askPassphrase: promptFor(options) }, stack)
  const { network } = opened
  const { checks, reports, delegation } = await checkNetwork({ ...opened, isBrief: true })
  const verdict = verdictOf(checks)
  const chosen = chooseEdge(reports, options.edge)
  const isSplit = reports.some(({ status }) => status?.problems.some(({ kind }) => kind === 'split'))
  if (isSplit || reports.every(({ status }) => status === undefined)) markFailed()
  const problems = await recentProblems(opened.chain, chosen?.edge)
  if (options.json) {
    const edges = reports.map(({ edge, status }) => ({
      ...edge,
      reachable: status !== undefined,
      members: [],
      ...status,
    }))
    return printJson({ verdict, rpc: withoutKeys(network.rpc), edges, recentProblems: problems })
  }
  const terminal = createTerminal()
  printVerdict(terminal, verdict)
  if (hasFailed(verdict)) terminal.line(`  ${terminal.paint('dim', '`inxt doctor` says what to do.')}`)
  terminal.line()
  printEdges(terminal, reports)
  if (problems.length > 0) terminal.line('\n  recent problems (`inxt network history` has 90 days):\n')
  for (const { at, what } of timelineOf({ changes: [], problems }, timeText))
    terminal.line(`  ${timeText(at)}  ${what}`)
  if (network.addresses?.builtIn === undefined)
    terminal.line(`\n  Ethereum endpoint: ${withoutKeys(network.rpc)}`)
  if (chosen?.status && chosen.status.members.length > 1) printMembers(terminal, chosen.edge, chosen.status)
  printProblems(terminal, reports, 'names', expiryWarnings)
  printProblems(terminal, reports, 'add-ons', ({ missingAddOns = [] }) =>
    missingAddOns.length === 0
      ? []
      : [`Optional add-ons are not built (${printableText(missingAddOns.join(', '))}). ${addOnHint}`],
  )
  printProblems(terminal, reports, 'domains', ({ domains }) =>
    domains.problems.map(({ domain, site, what }) => `${domain}${site === '' ? '' : ` (${site})`} ${what}`),
  )
  printProblems(terminal, reports, 'ports', ({ address, closedPorts = [] }) =>
    closedPorts.map(port => `${address}: other edges cannot reach ${port}, so DNS does not list it`),
  )
  printProblems(terminal, reports, 'data', ({ address, isExcluded }) =>
    isExcluded ? [`${address}: other edges received wrong data from it, so DNS does not list it`] : [],
  )
  printProblems(terminal, reports, 'sites', ({ address, content: { deniedSites = 0 } }) =>
    deniedSites === 0 ? [] : [`${address}: its operator refuses ${counted(deniedSites, 'site')}`],
  )
  printProblems(terminal, reports, 'zones', ({ zones }) =>
    zones.problems.map(({ site, what }) => `${site}: ${what}`),
  )
  printProblems(terminal, reports, 'certificates', ({ certificates }) =>
    certificates.problems.map(({ host, what }) => `${host}: ${what}`),
  )
  printSharedKeys(terminal, reports)
  if (delegation !== undefined) printDelegation(terminal, network.suffix, delegation)
  terminal.line()
}

const expiringShown = 10

function expiryWarnings({
  expiringNames: { count, soonest } = { count: 0, soonest: [] },
}: EdgeStatus): string[] {
  const shown = soonest
    .slice(0, expiringShown)
    .flatMap(({ label, expiresAt }) => expiryWarning(printableText(label), expiresAt, Date.now()) ?? [])
  return count > expiringShown ? [...shown, `${count} names expire within 30 days`] : shown
}

function chooseEdge(reports: readonly EdgeReport[], wanted: string | undefined): EdgeReport | undefined {
  if (wanted === undefined) return reports.find(({ status }) => status !== undefined)
  const chosen = edgeByOption(
    reports.map(({ edge }) => edge),
    wanted,
  )
  return reports.find(({ edge }) => edge === chosen)
}

function printEdges(terminal: Terminal, reports: readonly EdgeReport[]): void {
  const statuses = reports.map(({ status }) => status)
  const head = ['edge', 'address', 'state', 'sees', 'block', 'names', 'sites', 'blocks', 'path', 'references']
  terminal.table(
    [...head, 'keys', 'messages/s', 'memory', 'up'],
    reports.map(({ edge, status }) => {
      const id = [`${edge.number}`, edge.address]
      if (status === undefined)
        return [
          ...id,
          terminal.paint('red', edge.pid === 0 || isAlive(edge.pid) ? 'does not answer' : 'ended'),
        ]
      const { chain, content, grid, frames } = status
      return [
        ...id,
        status.serving.includes(edge.address) && !isLeftOut(edge.address, statuses)
          ? terminal.paint('green', 'serving')
          : terminal.paint('yellow', 'up, not in DNS'),
        `${status.serving.length} of ${reports.length}`,
        chain.healthy && !chain.namesFrom
          ? `${chain.height}`
          : terminal.paint('yellow', `${chain.height} (endpoint fails)`),
        `${status.names}`,
        `${content.holds.length}`,
        `${content.blocks} (${sizeText(content.bytes)})`,
        grid.path === '' ? 'all' : grid.path,
        // One number for each level of the path, then the replicas of the whole path.
        [...grid.references, grid.replicas === 1 ? '1 replica' : `${grid.replicas} replicas`].join(', '),
        `${grid.records.records}`,
        `${frames.sentPerS} out, ${frames.receivedPerS} in`,
        sizeText(status.memoryBytes),
        durationText(Date.now() - status.startedAt),
      ]
    }),
  )
  const problems = reports.flatMap(({ edge: { number }, status, tooOld }) =>
    tooOld
      ? { what: tooOld.message, hint: tooOld.hint, number }
      : (status?.problems ?? []).map(one => ({ ...one, number })),
  )
  for (const alike of Map.groupBy(problems, ({ what, hint }) => `${what}\n${hint}`).values()) {
    const { what, hint } = alike[0]!
    const edges = `${alike.length === 1 ? 'edge' : 'edges'} ${alike.map(({ number }) => number).join(', ')}:`
    terminal.line(`  ${terminal.paint('yellow', edges)} ${printableText(what)}`)
    terminal.line(`    ${terminal.paint('dim', printableText(hint))}`)
  }
}

function printMembers(terminal: Terminal, edge: NetworkEdge, status: EdgeStatus): void {
  const error = `${Math.round(100 * status.coordinate.error)} %`
  const cluster = status.coordinate.cluster === '' ? '' : `, cluster ${status.coordinate.cluster}`
  terminal.line(`\n  members as edge ${edge.number} sees them (RTT prediction error: ${error}${cluster}):`)
  if (status.stretch > 1) {
    const what = `This edge has missed gossip replies, so its timeouts are ${status.stretch} times the usual.`
    terminal.line(terminal.paint('yellow', `  ${what}`))
  }
  terminal.line()
  const ms = (value: number | null): string => (value === null ? '' : `${value.toFixed(1)} ms`)
  const colours = { alive: 'green', suspect: 'yellow', dead: 'red', left: 'dim' } as const
  terminal.table(
    ['member', 'address', 'state', 'measured', 'predicted'],
    status.members.slice(1).map(({ peer, host, standing, isRouted, rttMs }) => {
      const colour = colours[standing as keyof typeof colours] ?? 'dim'
      return [
        peer.slice(-8),
        host,
        terminal.paint(colour, standing === 'alive' && !isRouted ? 'alive, flapping' : standing),
        ms(rttMs.measured),
        standing === 'alive' ? ms(rttMs.predicted) : '',
      ]
    }),
  )
}

const sharedKeysShown = 20

/** The most recent transfers of a certificate's key from one edge to another. */
function printSharedKeys(terminal: Terminal, reports: readonly EdgeReport[]): void {
  const numbers = new Map(reports.map(({ edge, status }) => [status?.peer, `edge ${edge.number}`]))
  const rows = reports
    .flatMap(({ edge, status }) =>
      (status?.certificates.letters ?? []).map(transfer => ({ ...transfer, from: edge.number })),
    )
    .sort((a, b) => b.at - a.at)
    .slice(0, sharedKeysShown)
  if (rows.length === 0) return
  terminal.line('\n  certificate keys that edges shared:\n')
  terminal.table(
    ['host', 'to', 'from', 'ago'],
    rows.map(({ host, peer, from, at }) => {
      const to = numbers.get(peer) ?? peer.slice(-8)
      return [host, to, `edge ${from}`, durationText(Date.now() - at)]
    }),
  )
}

/** Prints each problem once, with the edges that report it. */
function printProblems(
  terminal: Terminal,
  reports: readonly EdgeReport[],
  kind: string,
  problemsOf: (status: EdgeStatus) => readonly string[],
): void {
  const edgesByProblem = new Map<string, number[]>()
  for (const { edge, status } of reports) {
    for (const problem of status === undefined ? [] : problemsOf(status))
      edgesByProblem.set(problem, [...(edgesByProblem.get(problem) ?? []), edge.number])
  }
  if (edgesByProblem.size === 0) return
  terminal.line(`\n  problems with ${kind}:\n`)
  for (const [problem, edges] of edgesByProblem) {
    const where =
      edges.length === reports.length ? '' : terminal.paint('dim', ` (reported by edge ${edges.join(', ')})`)
    terminal.line(`  ${terminal.paint('yellow', problem)}${where}`)
  }
}
