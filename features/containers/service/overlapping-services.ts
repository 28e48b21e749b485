// Chooses the services whose old version keeps running during an update, until the new one is healthy.

import { type Application, needsOf, volumesOf } from './application.ts'
import type { FullService } from './sealed-services.ts'

/** An application may rely on its services never running twice, so it keeps its choice until the file changes it. */
export function overlapsAfter(before: Pick<Application, 'overlaps'> | undefined, wanted?: boolean): boolean {
  return wanted ?? (before === undefined || before.overlaps === true)
}

/** If `spareBytes` of memory are not enough for all of them, the ingress comes first. */
export function chooseOverlapping(
  running: readonly FullService[],
  next: readonly FullService[],
  changed: readonly string[],
  spareBytes: number,
  furtherIngresses: readonly { readonly service: string }[] = [],
): string[] {
  // Without a single ingress, it is unknown which service has to open the port.
  if (next.filter(one => one.isEntrance).length !== 1) return []
  const jobs = next.flatMap(one => one.waitsFor).filter(one => one.until === 'service_completed_successfully')
  // Workers and schedulers may rely on running alone, and visitors do not wait for them.
  const visited = new Set(
    next.filter(one => one.isEntrance || furtherIngresses.some(({ service }) => service === one.name)),
  )
  for (const { waitsFor } of visited)
    for (const one of next) if (waitsFor.some(({ service }) => service === one.name)) visited.add(one)
  const chosen: FullService[] = []
  const stopped = new Set<string>()
  for (const old of running.toSorted((a, b) => Number(b.isEntrance) - Number(a.isEntrance))) {
    const successor = next.find(({ name }) => name === old.name)
    if (successor !== undefined && !changed.includes(old.name)) continue
    const canOverlap =
      successor?.isEntrance === old.isEntrance &&
      visited.has(successor) &&
      volumesOf({ services: [old, successor] }).length === 0 &&
      !jobs.some(({ service }) => service === old.name) &&
      needsOf({ services: [...chosen, old] }).memoryBytes <= spareBytes
    if (canOverlap) chosen.push(old)
    else stopped.add(old.name)
  }
  // An old version would answer with errors while its database restarts, so visitors had better wait.
  for (const name of stopped)
    for (const one of chosen) if (one.waitsFor.some(({ service }) => service === name)) stopped.add(one.name)
  return chosen.map(({ name }) => name).filter(name => !stopped.has(name))
}
