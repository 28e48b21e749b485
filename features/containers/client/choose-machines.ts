// Chooses the machines of a deployment, and their order.

import { Fault } from '../../../base/fault.ts'
import { keyOfPeer } from '../../../client/edges/registered-keys.ts'
import { isDevnet, type Network } from '../../../client/network/network-profile.ts'
import { type Application, needsOf, sparesMax, volumesOf } from '../service/application.ts'
import { type Machine, misfit, type Needs } from '../service/placement.ts'
import { devnetHostingHint } from './devnet-hosting-hint.ts'
import { readMachines } from './machines.ts'
import type { Published } from './read-application.ts'

export function machinesText(count: number): string {
  return `${count} machine${count === 1 ? '' : 's'}`
}

/** Returns the machines that fit, and some that do not. Fault app/failed if the network has none at all. */
export async function findMachines(
  network: Network,
  needs: Needs,
  near: string | undefined,
  isPrivateNetwork: boolean,
): Promise<Machine[]> {
  const found = await readMachines(network, needs, near, true)
  const all =
    found.length > 0 ? found : await readMachines(network, { processors: 0, memoryBytes: 0 }, near, true)
  if (all.length > 0) return all
  if (isDevnet(network))
    throw new Fault('app/failed', 'This devnet runs no applications.', {
      meaning: 'It printed the reason when it started.',
      hint: devnetHostingHint,
    })
  throw new Fault('app/failed', 'No server of this network runs applications.', {
    meaning: 'A server runs them only after its operator has turned that on.',
    hint: isPrivateNetwork
      ? 'Run `sudo inxt edge join --hosting` on each server that should run them.'
      : 'The operator of an edge offers its machine with `sudo inxt edge join --hosting`.',
  })
}

/** Leaves out the machines that must not get the secrets and data of the application. Fault app/failed. */
export function trustedMachines(
  all: Machine[],
  { name, trusted }: { readonly name: string; readonly trusted: readonly string[] | undefined },
): Machine[] {
  const machines = all.filter(({ peer }) => trusted?.includes(keyOfPeer(peer)) ?? true)
  if (machines.length > 0) return machines
  throw new Fault('app/failed', `None of the edges that ${name} trusts runs applications.`, {
    hint: `\`inxt machines\` lists those that do. Add some with \`inxt trust ${name} --edges LIST\`.`,
  })
}

/** A machine that has the volumes stays in the list, so it would get the key of the new version. Fault app/failed. */
export function requireTrustedHolders(
  peers: readonly string[],
  { name, trusted }: Parameters<typeof trustedMachines>[1],
): void {
  const others = peers.map(keyOfPeer).filter(key => trusted?.includes(key) === false)
  if (others.length === 0) return
  throw new Fault(
    'app/failed',
    `${name} has volumes at an edge that it does not trust: ${others.join(', ')}`,
    {
      meaning: 'That edge would get the new version and its variables. Nothing was changed.',
      hint:
        'Save the volumes with `inxt app volume export`, run `inxt app remove`, deploy, and import them. ' +
        'If the edge is down, add --drop-silent-machines instead.',
    },
  )
}

/** The machines that fit, nearest first. Spare ones replace machines that vanish. Fault input/invalid. */
export function chooseMachines(
  all: readonly Machine[],
  needs: Needs,
  { count, countMax: most = count }: Pick<Application, 'count' | 'countMax'>,
): Machine[] {
  const fitting = all.filter(machine => misfit(machine, needs) === undefined).slice(0, most + sparesMax)
  if (fitting.length >= count) return fitting
  const reasons = all.flatMap(machine => {
    const why = misfit(machine, needs)
    return why === undefined ? [] : [`${machine.edge}: ${why}`]
  })
  const what = `${fitting.length} of the ${machinesText(count)} that are needed can run the application`
  throw new Fault('input/invalid', [what, ...reasons.slice(0, 20)].join('\n'), {
    meaning: 'The other machines lack what is named above.',
    hint: 'See all machines with `inxt machines`, or ask for less in the Compose file.',
  })
}

/** Counts the capacity that the application already uses on a machine as free for its next version. */
export function withOwnRoom(all: readonly Machine[], before: Published | undefined): Machine[] {
  return all.map(machine => {
    if (before === undefined || !hasContainers(before, machine)) return machine
    const { processors, memoryBytes } = needsOf(before)
    return { ...machine, cpu: machine.cpu + processors, memoryBytes: machine.memoryBytes + memoryBytes }
  })
}

/** Prefers machines that already run the application, so that unchanged services keep running. */
export function withRunningFirst(all: readonly Machine[], before: Published | undefined): Machine[] {
  return [
    ...new Set([...all.filter(machine => before !== undefined && hasContainers(before, machine)), ...all]),
  ]
}

function hasContainers({ states }: Published, machine: Machine): boolean {
  return states.some(
    ({ peer, state, services }) => peer === machine.peer && (state === 'running' || services),
  )
}

/** A lease needs a majority of the first three machines. A machine without `engine` has not answered. */
export function withMajority(machines: readonly Machine[]): readonly Machine[] {
  const current = machines.filter(({ engine }) => engine !== undefined)
  return current.length === 1 ? current : [...new Set([...current, ...machines])]
}

/** Returns the peers. Those that have the volumes or a copy come first, also if they offer no room now. */
export function withData(
  before: Published | undefined,
  chosen: readonly Machine[],
  dropSilentMachines: boolean,
): string[] {
  const peers = chosen.map(({ peer }) => peer)
  if (before === undefined || volumesOf(before).length === 0) return peers
  const holders = before.states.filter(
    one => one.state === 'running' || (one.state === 'silent' && !dropSilentMachines) || one.snapshot,
  )
  return [...new Set([...holders.map(({ peer }) => peer), ...peers])].slice(0, 1 + sparesMax)
}

/** A higher epoch makes the first machines of the list the members, whichever ones the stored copies name. */
export function volumeEpochAfter(before: Published | undefined, dropSilentMachines: boolean): number {
  const epoch = before?.volumeEpoch ?? 0
  if (before !== undefined && volumesOf(before).length > 0 && !dropSilentMachines) return epoch
  // Starts from the date, so that it exceeds the epochs of a removed application. Each election adds one.
  return Math.max(Date.now(), epoch + 1_000_000)
}
