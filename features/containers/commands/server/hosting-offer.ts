// Chooses what a server offers to applications, and asks its edge whether the offer stands.

import { Fault, withoutFault } from '../../../../base/fault.ts'
import { callEdge } from '../../../../base/io/edge-client.ts'
import type { Machine } from '../../../../base/io/measure-machine.ts'
import { poll } from '../../../../base/io/poll.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import { ownEndpoint } from '../../../../config/listen-addresses.ts'
import { gib, mib } from '../../../../config/setting-definition.ts'
import { hostingApi, type MachinesResponse } from '../../api.ts'
import { runsNoApplications } from '../../service/placement.ts'

export type Offer = MachinesResponse['machines'][number]

export const volumesHint = 'Volumes need btrfs-progs, a kernel with btrfs, and /dev/loop-control.'
const offerMs = 120_000

/** Returns the resources that the edge and the system do not need. */
export function usualOffer({
  cores,
  memoryBytes,
  freeDiskBytes,
}: Omit<Machine, 'diskBytes'>): Partial<Settings> {
  const within = (min: number, value: number, max: number, unit: number): number =>
    Math.min(max, Math.max(min, Math.floor(value / unit) * unit))
  // Of the free disk, volumes and their copies take three fifths, and the other files one fifth.
  const diskShare = freeDiskBytes / 5
  return {
    'hosting.processors': within(1, cores > 4 ? cores - 1 : cores, 1024, 1),
    'hosting.memoryBytesMax': within(
      64 * mib,
      Math.max(memoryBytes - gib, memoryBytes / 2),
      16_384 * gib,
      64 * mib,
    ),
    'hosting.volumeBytesMax': within(gib, diskShare, 1024 * gib, gib),
    'hosting.imageBytesMax': within(4 * gib, diskShare, 1024 * gib, gib),
  }
}

/** Returns the reason why the running edge refuses all applications, or undefined. Faults of `callEdge`. */
export async function refusalOf(settings: Settings): Promise<string | undefined> {
  const answer = await callEdge(ownEndpoint(settings), hostingApi.instance, { params: { name: 'any' } })
  return runsNoApplications(answer) ? answer.why : undefined
}

/** Returns this machine as publishers find it, or undefined. */
export async function ownOffer(settings: Settings): Promise<Offer | undefined> {
  const answer = await callEdge(ownEndpoint(settings), hostingApi.machines, { query: {} }).catch(withoutFault)
  return answer?.machines.find(({ edge }) => edge === settings['edge.address'])
}

/** Fault app/failed. */
export async function awaitOffer(settings: Settings): Promise<Offer> {
  const found = await poll({ withinMs: offerMs, pauseMs: 500 }, async () => {
    const refusal = await refusalOf(settings).catch(withoutFault)
    return refusal ?? (await ownOffer(settings))
  })
  if (typeof found === 'object') return found
  throw new Fault('app/failed', found ?? 'the network does not list the offer of this machine', {
    meaning: 'The edge serves, but does not accept applications.',
    hint: '`journalctl -u inxt-edge -u inxt-hosting` has the cause. Then run `sudo inxt edge join --hosting`.',
  })
}
