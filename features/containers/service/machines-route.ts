// GET /v1/machines: the machines for hire that fit, and some others, as this edge finds them in the P-Grid.

import { LRUCache } from 'lru-cache'
import type { QueryOf } from '../../../base/api/route.ts'
import { Fault, unknownNameMeaning } from '../../../base/fault.ts'
import { networkOf } from '../../../base/ip-address.ts'
import { RateLimiter } from '../../../base/limits/rate-limiter.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import { type FoundOffer, searchOffers } from '../../../overlay/offers/find-machines.ts'
import type { MeasuredMachine } from '../../../overlay/offers/measured-machine.ts'
import type { Host, Peer, Peers } from '../../../services/host.ts'
import { hostingApi } from '../api.ts'
import { byDistance, type Machine, misfit, type Needs } from './placement.ts'

type MachineHost = Pick<Host, 'peers' | 'sites' | 'clock'>
type Measured = (peer: string) => Promise<MeasuredMachine | undefined>
type EngineOf = (peer: string) => Promise<Pick<Machine, 'engine' | 'terms'>>

/** Machines of a response, unless the query has a limit. */
const machinesMax = 10_000
const answerMs = 1000
const answersMax = 10
/** A question costs other edges up to some 60 requests. */
const requests = { perS: 5, burst: 50, clientsMax: 8192 }
/** Measurements are read for this many of the nearest machines. */
const measuredMax = 24
/** Limit on machines asked for their engine. Offers omit it. */
const enginesMax = 100
/** The distance to a site is measured from this many of the edges that store it. */
const nearMax = 3

export function machinesRoute(host: MachineHost, measured: Measured, engineOf?: EngineOf): Routes {
  const limiter = new RateLimiter(requests)
  const answers = new LRUCache<string, { readonly at: number; readonly machines: Promise<Machine[]> }>({
    max: answersMax,
  })
  return serve(hostingApi.machines, async ({ query, client }) => {
    const now = host.clock.now()
    const key = JSON.stringify(query)
    let answer = answers.get(key)
    if (answer === undefined || now > answer.at + answerMs) {
      if (!limiter.take(networkOf(client, 32), now))
        throw new Fault('net/limited', 'this client asked for machines too often')
      answer = { at: now, machines: findMachines(host, measured, questionOf(query)) }
      answers.set(key, answer)
    }
    const machines = await answer.machines
    if (query.engines === undefined) return { machines }
    const withEngine = async (machine: Machine, place: number): Promise<Machine> =>
      place < enginesMax ? { ...machine, ...(await engineOf?.(machine.peer)) } : machine
    return { machines: await Promise.all(machines.map(withEngine)) }
  })
}

interface Question {
  readonly needs: Needs
  readonly near: string | null
  readonly limit: number
}

function questionOf(query: QueryOf<typeof hostingApi.machines>): Question {
  const { cpu = 0, memory = 0, country, bandwidth, price, near = null, limit = machinesMax } = query
  const needs = {
    processors: cpu,
    memoryBytes: memory,
    countries: country,
    bytesPerS: bandwidth,
    priceMaxInxt: price,
  }
  return { needs, near, limit: Math.min(machinesMax, limit) }
}

async function findMachines(
  host: MachineHost,
  measuredOf: Measured,
  { needs, near, limit }: Question,
): Promise<Machine[]> {
  const { peers } = host
  const rttOf = distanceFrom(host, near)
  // Omits edges whose ports are closed, or that others exclude.
  const edges = new Map(peers.live().map(edge => [edge.peer, edge]))
  const machineOf = (offer: FoundOffer): Machine | undefined => {
    const { peer, processors: cpu, memoryBytes, cpuHourInxt, gbMonthInxt } = offer
    const { diskBytes, bytesPerS, architecture } = offer
    const edge = edges.get(peer)
    if (edge === undefined) return undefined
    const common = { peer, edge: edge.address, cpu, memoryBytes, cpuHourInxt, gbMonthInxt }
    const seen = {
      country: peers.countryOf(peer) ?? null,
      rttMs: rttOf(peer),
      reputation: peers.scoreOf(peer),
    }
    return { ...common, ...seen, diskBytes, bytesPerS, architecture }
  }
  const fits = (machine: Machine | undefined): boolean =>
    machine !== undefined && misfit(machine, needs) === undefined
  const { processors, memoryBytes, bytesPerS = 0, countries = [] } = needs
  const isAsked = Math.max(processors, memoryBytes, bytesPerS, countries.length) > 0
  const nearest = (): readonly string[] => nearestCountries([...edges.values()], peers.countryOf, rttOf)
  const found = await searchOffers(peers.records.between, {
    needs,
    countries: countries.length > 0 ? countries : isAsked ? nearest() : [],
    wanted: limit,
    fits: offer => fits(machineOf(offer)),
  })
  const machines = found.flatMap(offer => machineOf(offer) ?? []).sort(byDistance)
  const fitting = machines.filter(fits).slice(0, limit)
  const others = machines.filter(machine => !fits(machine)).slice(0, limit)
  const withMeasured = async (machine: Machine, place: number): Promise<Machine> => {
    const measured = place < measuredMax ? await measuredOf(machine.peer) : undefined
    return measured === undefined ? machine : { ...machine, measured }
  }
  return Promise.all([...fitting, ...others].map(withMeasured))
}

/** Countries with edges, that of the nearest one first; '' for edges that state none. */
export function nearestCountries(
  edges: readonly Pick<Peer, 'peer'>[],
  countryOf: Peers['countryOf'],
  rttOf: (peer: string) => number | null,
): readonly string[] {
  const times = new Map<string, number>()
  for (const { peer } of edges) {
    const country = countryOf(peer) ?? ''
    times.set(country, Math.min(times.get(country) ?? Infinity, rttOf(peer) ?? Number.MAX_VALUE))
  }
  return [...times].sort(([, a], [, b]) => a - b).map(([country]) => country)
}

/** Measures from the nearest edge that stores the site, or from this edge if no site is given. Null means unknown. */
function distanceFrom({ peers, sites }: MachineHost, site: string | null): (peer: string) => number | null {
  if (site === null) return peer => peers.rttMs(peer) ?? null
  const root = sites.rootOf(site)
  if (root === undefined)
    throw new Fault('name/invalid', `${site} is not a published site`, {
      meaning: unknownNameMeaning,
      hint: 'Check the name, or publish the site first.',
    })
  const edges = peers.responsibleFor(root, nearMax)
  return peer => {
    const times = edges.flatMap(edge => peers.rttBetweenMs(edge.peer, peer) ?? [])
    return times.length === 0 ? null : Math.min(...times)
  }
}
