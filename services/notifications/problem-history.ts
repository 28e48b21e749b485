// The problems of a private network's last 90 days, as a kind of the table of statements.
//
// Each edge writes only what it has seen itself, so both sides of a partition keep their account, and reading merges
// the accounts. They have no signatures, because the edges of a private network trust each other.

import { unlessFault } from '../../base/fault.ts'
import { withoutPaths } from '../../base/text/without-paths.ts'
import { dayMs } from '../../base/time-units.ts'
import { may } from '../../registry-contract/names/rights.ts'
import type { Problems } from '../health/problems.ts'
import type { Targets } from '../health/targets.ts'
import type { BaseHost } from '../host.ts'
import { type PastProblem, pastProblem } from '../monitoring/api.ts'
import type { SharedStatements } from '../statement-exchange.ts'
import { asSeenAlone, noticeMs, usualKey, withoutContradicted } from './cut-off-accounts.ts'
import { missingEdges, otherProblems, outage, type Sighting } from './facts.ts'

const lookMs = 5000
/** Age at which an open row is written again, in case its edge never ends it. */
const renewMs = 600_000
/** A problem that begins for the fourth time within this period continues its third row. */
const flappingMs = 3_600_000
const kindRowsMax = 2000
const sightingsMax = 200
/** Faults of servers that concern every site, and whose texts name none. */
const sharedKinds = ['edge', 'route', 'link', 'slow', 'probes', 'ipv6', 'disk', 'twin', 'changes']

const idOf = ({ key, seenBy, beganAt }: PastProblem): string => `${key} ${seenBy} ${beganAt}`
const newestFirst = (a: PastProblem, b: PastProblem) => b.beganAt - a.beganAt || (idOf(a) < idOf(b) ? -1 : 1)
const isOwnOutage = ({ kind, edge, seenBy }: PastProblem): boolean => kind === 'edge' && seenBy[0] === edge

export type ProblemHistory = Awaited<ReturnType<typeof openProblemHistory>>

/** `hearsNobody` says whether no gossip has arrived for some seconds. */
export async function openProblemHistory(host: BaseHost, hearsNobody: () => boolean) {
  const isNeeded = (_: string, row: PastProblem): boolean => !host.clockHistory.hasAge(row.lastAt, 90 * dayMs)
  const rows: SharedStatements<PastProblem> = await host.statements.open<PastProblem>({
    name: 'problems',
    schema: pastProblem,
    subjectOf: idOf,
    judge: (kind, row, known) => (isNeeded(kind, row) && row.lastAt > (known?.lastAt ?? -1) ? 'new' : 'old'),
    isNeeded,
    onAdded(kind) {
      for (const row of surplusOf(rows.of(kind))) rows.delete(kind, row)
    },
  })
  const all = (): PastProblem[] => rows.labels().flatMap(kind => rows.of(kind))
  const address = host.settings['edge.address']
  const own = (): PastProblem[] => all().filter(({ seenBy }) => seenBy[0] === address)
  /** When each problem of the last look began. */
  let since = new Map<string, number>()
  let isStopping = false
  /** When this edge last heard none of the others. */
  let aloneAt = Number.NEGATIVE_INFINITY

  function put(row: PastProblem): void {
    if (!host.isClockRight() || host.mayBeTestRestore()) return
    // An edge that has a problem may not live until the others next compare their tables with it.
    if (unlessFault(() => rows.add(row.kind, row)) === 'new') void rows.spread(row.kind, row)
  }

  function begin(sighting: Sighting, beganAt: number): void {
    const open = { state: 'open', lastAt: host.date() } as const
    const isRecent = ({ lastAt }: PastProblem) => lastAt > beganAt - flappingMs && lastAt < open.lastAt
    const recent = own().filter(row => row.key === sighting.key && isRecent(row))
    const [last] = recent.sort(newestFirst)
    const what = sighting.what.slice(0, 500)
    // A crash must not count as one more planned stop.
    const isAlike = last !== undefined && (last.kind !== 'edge' || last.what === what)
    if (isAlike && (recent.length >= 3 || last.times > 1)) put({ ...last, ...open, times: last.times + 1 })
    else put({ ...sighting, ...open, what, seenBy: [address], beganAt, times: 1 })
  }

  /** A problem counts from its second look, so that a few lost packets leave no row. */
  function look(sightings: readonly Sighting[]): void {
    if (!host.isClockRight() || isStopping) return
    const [now, before] = [host.date(), since]
    const present = new Map(sightings.slice(0, sightingsMax).map(one => [one.key, one]))
    if (hearsNobody() && host.peers.registered().length > 1) aloneAt = now
    since = new Map([...present.keys()].map(key => [key, before.get(key) ?? now]))
    for (const row of own().filter(({ state }) => state === 'open')) {
      const [key, lastAt] = [usualKey(row), row.lastAt + 1]
      // The row is from an earlier run, so the problem may have ended at any time since.
      if (!before.has(key) && !isOwnOutage(row)) put({ ...row, state: 'lost', lastAt })
      else if (!present.delete(key)) put({ ...row, state: 'ended', lastAt: Math.max(now, lastAt) })
      else if (now - lastAt >= renewMs) put({ ...row, lastAt: now })
    }
    for (const [key, sighting] of present)
      if (before.has(key))
        begin(now - aloneAt < noticeMs ? asSeenAlone(sighting) : sighting, before.get(key)!)
  }

  /** Call it when the edge leaves DNS, because it may be killed before it has stopped. */
  function noteStop(): void {
    if (!isStopping) begin(outage(address, 'was stopped'), host.date())
    isStopping = true
  }

  return {
    noteStop,
    /** Call it when the edge serves. `crashedAt` is the end of a run that was not stopped. */
    start(problems: Problems, targets: Targets, crashedAt?: number): void {
      const met = new Set<string>()
      const edges = () => missingEdges(host.peers, problems, met)
      const others = () => otherProblems(address, problems, targets.list())
      if (crashedAt !== undefined) begin(outage(address, 'crashed or lost power'), Math.floor(crashedAt))
      look(edges())
      host.stack.defer(noteStop)
      host.every(lookMs, 'noting problems', async () => look([...edges(), ...others()]))
    },
    /** Returns what `reader` may see, newest first. A `subject` leaves out the problems of other sites and domains. */
    list(reader: string, subject?: string): PastProblem[] {
      const { peers, sites, team, date } = host
      const alive = peers.members().map(edge => edge.address)
      const current = (row: PastProblem): PastProblem =>
        alive.includes(row.seenBy[0]!) ? { ...row, lastAt: date() } : { ...row, state: 'lost' }
      const isAdministrator = may(team(), reader, 'administer', { owner: '' }, date())
      const labels = team().labels()
      const hasSite = labels.some(label => sites.may(reader, 'logs', label))
      const accounts = all().map(row => (row.state === 'open' ? current(row) : row))
      return merged(withoutContradicted(accounts)).flatMap(row => {
        const { kind, site, domain } = row
        const isShared = sharedKinds.includes(kind)
        if (!isShared && subject !== undefined && subject !== site && subject !== domain) return []
        if (isAdministrator) return row
        if (isShared) return hasSite ? { ...row, what: withoutPaths(row.what) } : []
        // A service may have an access list, which viewers must not bypass.
        return site && sites.may(reader, kind === 'service' ? 'services' : 'logs', site) ? row : []
      })
    },
  }
}

/** Drops the oldest rows of the most frequent problems. All edges keep the same, in whatever order they arrive. */
function surplusOf(rows: PastProblem[]): PastProblem[] {
  if (rows.length <= kindRowsMax) return []
  const groups = Map.groupBy(rows.sort(newestFirst), ({ key }) => key)
  const ranked = [...groups.values()].flatMap(group => group.map((row, rank) => ({ row, rank })))
  ranked.sort((a, b) => a.rank - b.rank || newestFirst(a.row, b.row))
  return ranked.slice(kindRowsMax).map(({ row }) => row)
}

/** Makes one row of the accounts that overlap. Only an edge itself knows why it was away. */
function merged(rows: PastProblem[]): PastProblem[] {
  const byKey = new Map<string, PastProblem[]>()
  for (const row of rows.sort(newestFirst).reverse()) {
    const earlier = byKey.get(row.key) ?? []
    const last = earlier[0] && row.beganAt <= earlier[0].lastAt + lookMs ? earlier.shift()! : row
    const { lastAt, state } = row.lastAt >= last.lastAt ? row : last
    const seenBy = [...new Set([...last.seenBy, ...row.seenBy])].sort()
    const { what } = isOwnOutage(row) ? row : last
    earlier.unshift({ ...last, what, lastAt, state, seenBy, times: Math.max(last.times, row.times) })
    byKey.set(row.key, earlier)
  }
  return [...byKey.values()].flat().sort(newestFirst)
}
