// The clocks of one server or of all jump. Rule 29: restore points stay, and signatures are valid afterwards.

import type { FaultCode } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { clockJumpText } from '../../overlay/health/clock-vote.ts'
import { monitoringApi } from '../../services/monitoring/api.ts'
import { dig } from '../e2e/tools.ts'
import { until } from '../harness/processes.ts'
import { setStates, writeRow } from './actions.ts'
import { db, pointsOf } from './database-actions.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { alone, forServer, suffer } from './suffer.ts'
import { absence } from './troubles.ts'

const dayMs = 86_400_000
/** No jump has the size of the correction before it, so their reports differ. */
const jumpsInDays = [1, 365, -1, -365]
const noticedMs = 60_000
/** Signed requests seem outdated, or an edge withdraws. */
const codes: readonly FaultCode[] = [
  ...absence,
  'access/denied',
  'input/invalid',
  'publish/refused',
  'secret/refused',
]

export const clockFaults: Steps = {
  'wrong clock': forServer(2, (soak, server) => {
    const days = soak.pick([...jumpsInDays, 1 / 24])!
    const what = `the clock of ${server} is wrong by ${24 * days} hours`
    return suffer(soak, what, { codes, hosts: [server] }, async () => {
      shiftClocks([server], days)
      return async () => shiftClocks([server], 0)
    })
  }),
  'all clocks wrong': alone(2, async soak => {
    const { edges, laptop } = soak.network
    const site = soak.pick(soak.team.sitesOf('app'))
    if (site === undefined) return impossible
    const days = soak.pick([1, 365])!
    await suffer(soak, `all clocks are ${days} days ahead`, { codes, hosts: edges }, async () => {
      shiftClocks([...edges, laptop], days)
      return async () => {
        await setStates(soak, site)
        // A preview lasts a week.
        soak.team.forgetPreviewsOf()
        shiftClocks([...edges, laptop], 0)
      }
    })
    // After the check, the clocks are no excuse any more.
    await soak.check('some')
    return setStates(soak, site)
  }),
  'clock jumps of all servers': alone(2, async soak => {
    const site = soak.pick(soak.team.sitesOf('app'))
    if (site === undefined) return impossible
    // The second write gives a new database its daily point.
    for (const _ of [1, 2]) await soak.insist(() => writeRow(soak, site, 'a'))
    const before = await pointsOf(soak, site)
    const requireKept = (points: typeof before): void => {
      const lost = before.find(({ id }) => !points.some(point => point.id === id))
      if (lost !== undefined) throw new Violation(29, `the restore point ${lost.id} of ${site.name} is lost`)
    }
    const daysWithRestart = soak.pick(jumpsInDays)
    for (const days of jumpsInDays) {
      const end = await jump(soak, days, days === daysWithRestart)
      if (days === 365) await soak.messages.requireReported('jump', ...soak.network.edges)
      const { result, json } = await db<{ points: typeof before }>(soak, site, 'restore')
      if (result === 'confirmed') requireKept(json.points)
      await end()
    }
    await startAhead(soak, () => db(soak, site, 'restore'))
    await soak.check('some')
    return requireKept(await pointsOf(soak, site))
  }),
}

function shiftClocks(hosts: readonly Host[], days: number): void {
  for (const host of hosts) host.shiftClock(Math.round(days * dayMs))
}

/** Returns the function that corrects the clocks. */
async function jump(soak: Soak, days: number, restarts: boolean): Promise<() => Promise<void>> {
  const { edges, laptop } = soak.network
  soak.log(`the clocks of all servers jump by ${days} days${restarts ? ', and one edge restarts' : ''}`)
  const end = soak.troubles.begin({ codes, hosts: edges })
  shiftClocks([...edges, laptop], days)
  await requireProblems(edges, 'an edge reports the jump', problems =>
    problems.some(({ kind, what }) => kind === 'clock' || what.includes(clockJumpText(days * dayMs))),
  )
  if (restarts) {
    const edge = soak.pick(edges)!
    await edge.stopEdge('SIGTERM')
    await edge.startEdge()
    await edge.untilReady()
  }
  // The edges now cache signatures with wrong dates.
  await findInvalidSignatures(soak)
  return async () => {
    await correctClocks(soak)
    end()
  }
}

/** No edge sees the clock jump, so the year looks like downtime. */
async function startAhead(soak: Soak, read: () => Promise<unknown>): Promise<void> {
  const { edges, laptop } = soak.network
  soak.log('all edges start with a date that is a year ahead')
  const end = soak.troubles.begin({ codes, hosts: edges })
  await Promise.all(edges.map(edge => edge.stopEdge('SIGTERM')))
  shiftClocks([...edges, laptop], 365)
  for (const edge of edges) await edge.startEdge()
  for (const edge of edges) await edge.untilReady()
  await read()
  await correctClocks(soak)
  end()
}

async function correctClocks(soak: Soak): Promise<void> {
  const { edges, laptop } = soak.network
  shiftClocks([...edges, laptop], 0)
  // An edge that missed the correction would report it together with the next jump.
  for (const { address } of edges)
    await requireSoon(`${address} has the corrected time`, async () => {
      const { now } = await callEdge({ address, httpPort: 80 }, monitoringApi.condition)
      return Math.abs(now - Date.now()) < noticedMs
    })
  await requireSoon('all signatures are valid again', async () => {
    const invalid = await findInvalidSignatures(soak)
    if (invalid.length > 0) throw new Error(invalid.join('; '))
    return true
  })
  await requireProblems(edges, 'no edge finds its clock wrong', problems =>
    problems.every(({ kind }) => kind !== 'clock'),
  )
}

async function requireSoon(what: string, isDone: () => Promise<boolean>): Promise<void> {
  await until(what, noticedMs, async () => (await isDone()) || undefined).catch(({ message }: Error) =>
    Promise.reject(new Violation(29, message)),
  )
}

function requireProblems(
  edges: readonly Host[],
  what: string,
  isWanted: (problems: readonly { kind: string; what: string }[]) => boolean,
): Promise<void> {
  return requireSoon(what, async () =>
    isWanted((await Promise.all(edges.map(edge => edge.ownStatus()))).flatMap(one => one.problems ?? [])),
  )
}

async function findInvalidSignatures(soak: Soak): Promise<string[]> {
  const invalid: string[] = []
  for (const edge of soak.network.edges)
    for (const { name } of soak.team.servedZones) {
      const { stdout } = await dig(edge.address, 53, '+dnssec', `missing.${name}`, 'A')
      const now = new Date().toISOString().replace(/\D/g, '').slice(0, 14)
      for (const [, expiration, inception] of stdout.matchAll(/ (\d{14}) (\d{14}) /g))
        if (now < inception! || now > expiration!)
          invalid.push(`${edge} signs ${name} from ${inception} to ${expiration}`)
    }
  return invalid
}
