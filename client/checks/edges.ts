// Judges what the edges report: whether they answer, and whether a change could be made now. No change is made.

import { type EdgeProblem, type EdgeStatus, isFailing, problemSubjectsMax } from '../../base/api/edge.ts'
import { printableText } from '../../base/text/printable-text.ts'
import type { EdgeReport } from '../edges/status.ts'
import { outdatedPartnerHint } from '../partners/outdated-partner.ts'
import { copiesNeeded } from '../publish/store-copies.ts'
import { checkCountryDatabases } from '../usage/country-database.ts'
import { laggingEdges, type Obstacle } from './chain-progress.ts'
import { type CheckResult, type Checks, ok, warning } from './check-result.ts'
import { checkLoadedDomains } from './check-running-edge.ts'
import { checkLocations } from './locations.ts'
import { isLeftOut } from './named-edges.ts'
import { changesFail, summarise, visitorsFail } from './verdict.ts'

/** An edge knows all its certificates, zones and files, of which the visitor's path takes only a sample. */
const kindsForVisitors = ['certificate', 'signature', 'damage']
/** Other checks cover these kinds of problems. */
const coveredKinds = ['changes', 'split', 'edge', 'delegation']

/** The subjects of these kinds of problems are sites. */
const siteKinds = ['pages', 'errors']

export const doctorHint = (address: string): string => `Run \`sudo inxt doctor\` on ${address}.`

export function startHint(address: string, isDevnet: boolean): string {
  if (isDevnet)
    return 'Press "Start" beside the edge on the page of the devnet. If the devnet has ended, run `inxt devnet`.'
  return (
    `Run \`sudo systemctl start inxt-edge\` on ${address}. If it runs, \`sudo inxt doctor\` there finds the cause. ` +
    'If it does not start, `journalctl -u inxt-edge` shows why.'
  )
}

export const portHint = ({ address, pid }: { address: string; pid: number }, port: string): string =>
  (pid === 0 ? `Check that all firewalls of ${address} allow ${port}. ` : '') + startHint(address, pid !== 0)

const restoreHint =
  'If no server is left, run `sudo inxt edge restore FILE` with a backup on a new one, ' +
  'or `sudo inxt edge restore --partner NAME`.'

/** In an open network, nobody can repair the server of another operator. */
export function withoutRepairs(result: CheckResult, ownAddress: string | undefined): CheckResult {
  const { name, hint, edge } = result
  if (ownAddress !== undefined && (edge === ownAddress || hint.split(/[ ,]|\.(?!\d)/).includes(ownAddress)))
    return result
  if (/\bsudo\b/.test(hint))
    return { ...result, hint: 'Only the operator of an edge can repair it. DNS leaves out edges that fail.' }
  const ofOthers = [...siteKinds, 'origin', 'record', 'service', 'delegation']
  const isOfServer = edge !== undefined && !ofOthers.includes(name)
  return isOfServer ? { ...result, hint: `For its operator: ${hint}` } : result
}

/** Whoever checks a site or a domain from another machine may have no access to the servers. */
export function forPublisher(result: CheckResult): CheckResult {
  const { hint } = result
  return /\bsudo\b/.test(hint) ? { ...result, hint: `For the operator of the servers: ${hint}` } : result
}

function isOfOtherSites({ kind, subjects = [] }: EdgeProblem, site: string | undefined): boolean {
  const isComplete = subjects.length > 0 && subjects.length < problemSubjectsMax
  return site !== undefined && siteKinds.includes(kind) && isComplete && !subjects.includes(site)
}

const statusesOf = (reports: readonly EdgeReport[]): EdgeStatus[] =>
  reports.flatMap(({ status }) => status ?? [])

/**
 * The warnings of the edge at `ownAddress` are left out, because the checks of its machine have them. With `site`, so
 * are those about other sites.
 */
export function checkEdges(
  reports: readonly EdgeReport[],
  isDevnet: boolean,
  ownAddress?: string,
  alsoCovered: readonly string[] = [],
  site?: string,
): Checks {
  const name = 'edges'
  const silent = reports.flatMap(({ edge, status }) => (status === undefined ? edge.address : []))
  const tooOld = reports.flatMap(({ tooOld }) =>
    tooOld ? warning('release', tooOld.message, tooOld.hint) : [],
  )
  if (silent.length === reports.length) {
    const start = startHint(silent.join(', ') || 'the servers', isDevnet)
    const mayBeLost = !isDevnet && ownAddress === undefined
    return [visitorsFail(name, 'no edge answers', mayBeLost ? `${start} ${restoreHint}` : start), ...tooOld]
  }
  const results = statusesOf(reports).flatMap((status, _, all) => {
    const problems = status.problems?.filter(
      one => !alsoCovered.includes(one.kind) && !isOfOtherSites(one, site),
    )
    const found = problemsOf({ ...status, problems }, all)
    return status.address === ownAddress ? found.filter(({ state }) => state === 'failed') : found
  })
  const answering = `${reports.length - silent.length} of ${reports.length} edges answer`
  const first =
    silent.length === 0
      ? ok(name, answering)
      : warning(name, `${answering}; not ${silent.slice(0, 8).join(', ')}`, startHint(silent[0]!, isDevnet))
  const countries = checkCountryDatabases(statusesOf(reports).filter(({ address }) => address !== ownAddress))
  const partners = statusesOf(reports).some(status => status.hasOutdatedPartner)
    ? [warning('partner', 'a partner cannot be updated, so it has an older state', outdatedPartnerHint)]
    : []
  const locations = site === undefined ? checkLocations(statusesOf(reports)) : []
  return [first, ...tooOld, ...summarise(name, results, ''), ...partners, ...countries, ...locations]
}

function problemsOf(status: EdgeStatus, all: readonly EdgeStatus[]): CheckResult[] {
  const { address, serving, problems = [] } = status
  const isServing = serving.includes(address) && !isLeftOut(address, all)
  const results = problems
    .filter(({ kind }) => !coveredKinds.includes(kind))
    .map(problem => {
      const isFatal = isServing && isFailing(problem) && kindsForVisitors.includes(problem.kind)
      // Both ends report a broken route, with the same text that names them.
      const namesEdge = problem.kind === 'route' && problem.subjects !== undefined
      const what = printableText(namesEdge ? problem.what : `${address}: ${problem.what}`)
      const hint = printableText(problem.hint.replace('on this server', `on ${address}`))
      return { ...(isFatal ? visitorsFail : warning)(printableText(problem.kind), what, hint), edge: address }
    })
  for (const one of checkLoadedDomains(status))
    results.push({ ...one, what: printableText(`${address}: ${one.what}`), edge: address })
  const cause = whyUnlisted(status, all)
  // Each part of a split network lists its own edges.
  const isSplit = isServing && cause !== undefined && 2 * countListing(address, all) <= all.length
  if ((isServing && !isSplit) || (cause === undefined && results.length > 0)) return results
  const subject = `${isSplit ? 'only some edges list' : 'DNS does not list'} ${address}`
  const what = printableText(cause === undefined ? subject : `${subject}: ${cause}`)
  return [warning('edges', what, doctorHint(address)), ...results]
}

const countListing = (address: string, all: readonly EdgeStatus[]): number =>
  all.filter(({ serving }) => serving.includes(address)).length

/** Returns the causes that the edge does not report as a problem. */
function whyUnlisted(
  { address, members, isExcluded, closedPorts = [] }: EdgeStatus,
  all: readonly EdgeStatus[],
): string | undefined {
  // An edge lists itself first.
  if (members[0]?.host === address && members[0].standing === 'left') return 'it is stopping'
  if (isExcluded) return 'other edges received wrong data from it'
  if (closedPorts.length > 0) return `other edges cannot reach ${closedPorts.join(', ')}`
  const hears = (other: EdgeStatus): boolean =>
    other.members.some(({ host, standing }) => host === address && standing === 'alive')
  const others = all.filter(other => other.address !== address)
  const deaf = others.flatMap(other => (hears(other) ? [] : other.address))
  if (2 * deaf.length <= others.length) return undefined
  return deaf.length === others.length
    ? 'it answers here, but no other edge gets its gossip'
    : `the network is split, and its gossip does not reach ${deaf.slice(0, 8).join(', ')}`
}

/** On an open network, the caller checks that it can reach the chain. */
export function checkChanges(reports: readonly EdgeReport[], isPrivate: boolean): CheckResult {
  const name = 'changes'
  const live = statusesOf(reports)
  if (live.length === 0) return changesFail(name, 'no edge accepts changes', 'Start the edges first.')
  const obstacle = isPrivate
    ? chainObstacle(live)
    : (laggingEdges(live, copiesNeeded(reports.length)) ?? followerObstacle(live))
  const { what, hint } = obstacle ?? storageObstacle(live, reports, isPrivate) ?? {}
  if (what === undefined) return ok(name, 'a publication would be stored and confirmed')
  return changesFail(name, printableText(what), printableText(hint!))
}

const problemOf = ({ problems }: EdgeStatus, kind: string) => problems?.find(one => one.kind === kind)

function followerObstacle(live: readonly EdgeStatus[]): Obstacle | undefined {
  if (live.some(({ chain }) => chain.healthy)) return undefined
  return { what: 'no edge follows the chain', hint: 'Check the endpoints in chain.rpc on the servers.' }
}

function chainObstacle(live: readonly EdgeStatus[]): Obstacle | undefined {
  const split = live.map(status => problemOf(status, 'split')).find(Boolean)
  if (split !== undefined) return split
  const obstacleAt = (status: EdgeStatus): Obstacle | undefined => {
    const { sequencer, obstacle } = status.chain
    if (obstacle !== undefined || sequencer === undefined) return obstacle
    // An edge's request to a dead sequencer times out only after membership has detected the failure.
    const isAlive = status.members.some(({ host, standing }) => host === sequencer && standing === 'alive')
    const own = live.find(({ address }) => address === sequencer)
    if (own === undefined && !isAlive)
      return {
        what: `the sequencer ${sequencer} does not answer`,
        hint: `${startHint(sequencer, false)} If it is lost, another edge has to take over.`,
      }
    return own && (own.chain.sequencer === undefined ? problemOf(own, 'changes') : own.chain.obstacle)
  }
  // The sequencer's own report is the most accurate, so it comes first.
  const isSequencer = ({ address, chain }: EdgeStatus): number => Number(chain.sequencer === address)
  const obstacles = live.toSorted((a, b) => isSequencer(b) - isSequencer(a)).map(obstacleAt)
  return obstacles.every(Boolean) ? obstacles[0] : undefined
}

/** Room for a small site. */
const publicationBytesMin = 1024 * 1024

const hasFullStore = ({ content: { pinnedBytes = 0, bytesMax } }: EdgeStatus): boolean =>
  pinnedBytes + publicationBytesMin > bytesMax

function storageObstacle(
  live: readonly EdgeStatus[],
  reports: readonly EdgeReport[],
  isPrivate: boolean,
): Obstacle | undefined {
  const needed = copiesNeeded(reports.length)
  const unwritable = live.filter(status => problemOf(status, 'disk'))
  const atLimit = live
    .filter(status => problemOf(status, 'limit') && hasFullStore(status))
    .map(({ address }) => address)
  const untimely = live.filter(status => problemOf(status, 'clock')).map(({ address }) => address)
  // Edges also copy to those that this machine cannot reach.
  const storing = new Set(live.flatMap(({ address, serving }) => [address, ...serving]))
  for (const address of [...unwritable.map(({ address }) => address), ...atLimit, ...untimely])
    storing.delete(address)
  if (storing.size >= needed) return undefined
  const what = `${storing.size} of ${reports.length} edges can store a new version, and a publication needs ${needed}`
  if (unwritable.length > 0)
    return {
      what,
      hint: unwritable.map(one => `On ${one.address}: ${problemOf(one, 'disk')!.hint}`).join(' '),
    }
  if (atLimit.length > 0)
    return { what, hint: `The block store is full. Raise store.bytesMax on ${atLimit.join(', ')}.` }
  if (untimely.length > 0) return { what, hint: `Start a time service on ${untimely.join(', ')}.` }
  const silent = reports.find(({ status }) => status === undefined)
  const isDevnet = (silent?.edge.pid ?? 0) !== 0
  if (isPrivate || isDevnet)
    return { what, hint: startHint(silent?.edge.address ?? 'the other servers', isDevnet) }
  return {
    what,
    hint: `Another edge must come back or join. To publish anyway, add --copies ${storing.size}.`,
  }
}
