// The test bed of the page loads. Each server has a machine of its own, and so its own TCP settings.

import { execFileSync } from 'node:child_process'
import { openTestbed, type Testbed } from '../../test/bed/testbed.ts'
import { temporaryFolder } from '../../test/harness/place.ts'

export const peerNames = ['nginx', 'caddy', 'caddy-h3', 'h2o'] as const
export const serverNames = ['inxt', 'baseline', ...peerNames] as const
export const holderNames = ['holder-1', 'holder-2'] as const
/** A publisher uploads to the edge with the lowest address, which must be a holder. */
const machineNames = [...holderNames, ...serverNames, 'visitor'] as const

export type PeerName = (typeof peerNames)[number]
export type ServerName = (typeof serverNames)[number]
export type MachineName = (typeof machineNames)[number]

export interface Setup {
  readonly bed: Testbed
  readonly folder: string
  readonly stack: AsyncDisposableStack
}

export const suffix = 'cdn.test'
const holderRttMs = 100

export const machineOf = (name: MachineName): number => machineNames.indexOf(name) + 1
export const labelOf = (site: string, server: ServerName): string => `${site}-${server}`
export const hostOf = (site: string, server: ServerName): string => `${labelOf(site, server)}.${suffix}`

export async function openMachines(stack: AsyncDisposableStack): Promise<Setup> {
  const folder = await temporaryFolder('bench', stack)
  const isHolder = machineNames.map(name => name.startsWith('holder'))
  const rtts = isHolder.map(from => isHolder.map(to => (from === to ? 0 : holderRttMs)))
  const bed = stack.adopt(await openTestbed(rtts), opened => opened.close())
  // Otherwise the kernel would remember the visitor's link from one visit to the next.
  for (const name of machineNames) setTcpOption(bed, name, 'tcp_no_metrics_save', 1)
  return { bed, folder, stack }
}

/** A real link does not wait for a core, so the relay gets real-time priority until the result is disposed. */
export function prioritiseRelay({ relayPid }: Testbed): Disposable {
  execFileSync('chrt', ['--fifo', '--pid', '1', `${relayPid}`])
  return { [Symbol.dispose]: () => void execFileSync('chrt', ['--other', '--pid', '0', `${relayPid}`]) }
}

/** Affects only the network namespace of the machine. */
export function setTcpOption(bed: Testbed, machine: MachineName, option: string, value: number): void {
  execFileSync('env', [...bed.inside(machineOf(machine)), 'sysctl', `net.ipv4.${option}=${value}`])
}
