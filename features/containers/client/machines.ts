// The machines of a network that run applications, as the edge that answers first sees them.

import { Fault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { hostingApi } from '../api.ts'
import { byDistance, type Machine, misfit, monthlyPrice, type Needs } from '../service/placement.ts'

const timeoutMs = 10_000
/** `inxt app deploy` takes at most 24 machines. */
const limit = 100

/** Sorts by the distance to the edges that store the site `near`, or else to this machine. Faults of the edges. */
export async function readMachines(
  network: Network,
  needs: Needs,
  near?: string,
  hasEngines = false,
): Promise<Machine[]> {
  const { processors, memoryBytes, countries = [], bytesPerS, priceMaxInxt } = needs
  const query = {
    country: countries,
    limit,
    cpu: processors,
    memory: memoryBytes,
    bandwidth: bytesPerS,
    price: priceMaxInxt,
    near,
    engines: hasEngines ? '1' : undefined,
  }
  const asked = network.edges.map(edge => callEdge(edge, hostingApi.machines, { query, timeoutMs }))
  const { machines } = await Promise.any(asked).catch(({ errors }: AggregateError) => {
    throw errors[0] ?? new Fault('net/unreachable', 'the network has no edges')
  })
  return [...machines].sort(byDistance)
}

export interface MachinesRequest extends Partial<Needs> {
  readonly network: Network
  /** Sorts by the distance to the edges that store this site. */
  readonly near?: string | undefined
}

export interface OfferedMachine extends Machine {
  /** The monthly price of what is asked for, or else of the whole offer. */
  readonly priceInxt: number
  readonly fits: boolean
  /** Why the machine does not fit. */
  readonly why?: string
}

/** Lists the machines that run applications, and says which of them fit. Fault net/unreachable. */
export async function listMachines(request: MachinesRequest): Promise<OfferedMachine[]> {
  const { network, near, ...needs } = { processors: 0, memoryBytes: 0, ...request }
  const isAsked = needs.processors > 0 || needs.memoryBytes > 0
  return (await readMachines(network, needs, near, true)).map(machine => {
    const { cpu, memoryBytes } = machine
    const priceInxt = monthlyPrice(machine, isAsked ? needs : { processors: cpu, memoryBytes })
    const why = misfit(machine, needs)
    return { ...machine, priceInxt, fits: why === undefined, ...(why !== undefined && { why }) }
  })
}
