// Three edges that run applications, and the folder of their owner.

import { spawnSync } from 'node:child_process'
import { dirname, join } from 'node:path'
import { callEdge } from '../../base/io/edge-client.ts'
import { writeNetwork } from '../../client/network/network-profile.ts'
import { hostingApi } from '../../features/containers/api.ts'
import { testbedRtts } from '../bed/matrix.ts'
import { openTestbedNetwork, type TestbedNetwork } from '../bed/network.ts'
import { openTestbed, type Testbed, testbedMissing } from '../bed/testbed.ts'
import { containerTools, writeStorage } from '../e2e/container-image.ts'
import { temporaryFolder } from '../harness/place.ts'
import { processesNaming, until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'

const size = 3

export const log = (line: string): void => console.error(`${new Date().toISOString().slice(11, 19)}  ${line}`)

/** Returns a folder for the owner's files and settings, which ends with the stack. */
export async function openOwnerFolder(stack: AsyncDisposableStack): Promise<string> {
  const missing = testbedMissing() || toolsMissing(...containerTools)
  if (missing) throw new Error(missing)
  const folder = await temporaryFolder('applications', stack)
  process.env['CONTAINERS_STORAGE_CONF'] = await writeStorage(folder)
  process.env['XDG_CONFIG_HOME'] = join(folder, 'config')
  return folder
}

/** The bed has the round trips of cities. */
export async function openCities(stack: AsyncDisposableStack): Promise<Testbed> {
  const { rtts, source } = testbedRtts(size)
  log(`ms between the machines (${source}): ${JSON.stringify(rtts)}`)
  const bed = await openTestbed(rtts)
  stack.defer(() => bed.close())
  // `ip netns exec` would hide the control groups, which Podman needs. A machine of its own has them.
  return { ...bed, inside: machine => ['nsenter', `--net=/run/netns/${bed.inside(machine).at(-1)}`] }
}

/** Waits until all machines are offered. Commands find the network with `--data folder`. */
export async function openMachines(
  stack: AsyncDisposableStack,
  folder: string,
  machines: Parameters<typeof openTestbedNetwork>[0],
  settings: object,
): Promise<TestbedNetwork> {
  const network = await openTestbedNetwork(machines, size, stack, settings)
  // Edges that stop one after the other would pass the applications on, and be killed while they start them.
  stack.defer(async () => {
    spawnSync(
      'kill',
      network.edges.map(({ pid }) => `${pid}`),
    )
    const edgesFolder = dirname(dirname(network.walletFiles[0]!))
    await until('all programs have ended', 120_000, async () => {
      return (await processesNaming(join(edgesFolder, 'edge-'))).length === 0 || undefined
    })
  })
  await writeNetwork(folder, network)
  await until('every machine is offered', 120_000, async () => {
    const { machines } = await callEdge(network.edges[0]!, hostingApi.machines)
    return machines.filter(({ rttMs }) => rttMs !== null).length === size || undefined
  })
  return network
}
