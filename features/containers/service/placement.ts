// Which machines run an application: listed by the publisher (and standby-machines.ts), and chosen by the machines.
//
// There is no scheduler. Everybody reads the same list of machines, and each machine asks those before it. It runs the
// application while fewer than `count` of them do. When one vanishes, the next one thus starts by itself.

import type { AppResponse, MachinesResponse } from '../api.ts'
import type { Application } from './application.ts'

export type InstanceState = AppResponse['state']
export type Machine = MachinesResponse['machines'][number]

type Answer = Pick<AppResponse, 'root' | 'terms'> & { readonly state: string }

export function runsNoApplications({ state, root, terms }: Answer): boolean {
  return state === 'refused' && root === '' && terms === undefined
}

/** Whether a machine has decided not to run the version `root`. */
export function refuses(answer: Answer, root: string): boolean {
  return (answer.state === 'refused' && answer.root === root) || runsNoApplications(answer)
}

export interface Needs {
  readonly processors: number
  readonly memoryBytes: number
  /** Limit per machine and month. */
  readonly priceMaxInxt?: number | undefined
  /** Two-letter country codes in upper case. An empty list allows all. */
  readonly countries?: readonly string[]
  readonly bytesPerS?: number | undefined
  /** Architecture as images name it, such as `amd64`. */
  readonly architecture?: string | undefined
  readonly hasVolumes?: boolean
}

/** Why a machine does not fit; undefined if it does. */
export function misfit(machine: Machine, needs: Needs): string | undefined {
  const { cpu, memoryBytes } = machine
  if (cpu < needs.processors) return `${cpu} of ${needs.processors} CPUs are free`
  if (memoryBytes < needs.memoryBytes)
    return `${mibOf(memoryBytes)} of ${mibOf(needs.memoryBytes)} MiB of memory are free`
  const { countries = [], architecture, bytesPerS = 0 } = needs
  if (architecture !== undefined && (machine.architecture ?? architecture) !== architecture)
    return `it runs programs for ${machine.architecture}`
  if (needs.hasVolumes && machine.diskBytes === 0) return 'it keeps no volumes'
  const rate = rateOf(machine)
  const source = rate === machine.bytesPerS ? 'it says' : 'others measured'
  if (rate < bytesPerS) return `it sends ${mbitOf(rate)} of ${mbitOf(bytesPerS)} Mbit/s, as ${source}`
  if (countries.length > 0 && !countries.includes(machine.country ?? ''))
    return machine.country === null ? 'its country is unknown' : `it is in ${machine.country}`
  const price = monthlyPrice(machine, needs)
  if (needs.priceMaxInxt !== undefined && price > needs.priceMaxInxt) return `it costs ${price} INXT a month`
  return undefined
}

/** What others measured counts if it is less than what the machine declares. */
function rateOf({ bytesPerS = Number.POSITIVE_INFINITY, measured }: Machine): number {
  return Math.min(bytesPerS, measured?.bytesPerS ?? Number.POSITIVE_INFINITY)
}

export function mbitOf(bytesPerS: number): number {
  return Math.round(bytesPerS / 12_500) / 10
}

function mibOf(bytes: number): number {
  return Math.round(bytes / 1024 ** 2)
}

/** Returns the name that container images have for an architecture of Node.js. */
export function imageArchitecture(architecture: string): string {
  return { x64: 'amd64', ia32: '386' }[architecture] ?? architecture
}

/** Returns the INXT for a month of 730 hours at full use. Less use costs less. */
export function monthlyPrice(
  { cpuHourInxt, gbMonthInxt }: Machine,
  { processors, memoryBytes }: Pick<Needs, 'processors' | 'memoryBytes'>,
): number {
  const price = 730 * processors * cpuHourInxt + (memoryBytes / 1e9) * gbMonthInxt
  return Math.round(price * 1e6) / 1e6
}

/** Reputation of an unknown edge (docs/design/reputation.md). */
const neutralReputation = 0.6

/** Sorts by distance, and then by price. With half the usual reputation, a machine counts as twice as far away. */
export function byDistance(a: Machine, b: Machine): number {
  const [near, far] = [a, b].map(({ rttMs, reputation = neutralReputation }) =>
    rttMs === null
      ? Number.POSITIVE_INFINITY
      : rttMs / Math.min(1, Math.max(0.01, reputation / neutralReputation)),
  ) as [number, number]
  return near === far ? a.cpuHourInxt - b.cpuHourInxt : near - far
}

/**
 * Whether the machine `self` is to run an application. `stateOf` returns undefined for machines that do not answer. A
 * machine that runs it already waits until an earlier one really does, so requests always have somewhere to go. A
 * failing one is replaced only if the owner has asked for a check by the `health` path.
 */
export function isChosen(
  self: string,
  {
    machines,
    count,
    entrance,
  }: Pick<Application, 'machines' | 'count'> & Partial<Pick<Application, 'entrance'>>,
  stateOf: (peer: string) => InstanceState | undefined,
  isRunning: boolean,
): boolean {
  const place = machines.indexOf(self)
  if (place === -1) return false
  const taken = machines.slice(0, place).filter(peer => {
    const state = stateOf(peer)
    const isKept = state === 'starting' || (state === 'failing' && entrance?.health === '')
    return state === 'running' || state === 'stopped' || (isKept && !isRunning)
  })
  return taken.length < count
}
