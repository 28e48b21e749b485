// The spaces that damage to values.sqlite has cost this edge. The part of a mark is one space, or a range of them.

import { withoutFault } from '../../base/fault.ts'
import { salvagePart } from '../../base/io/damage-marks.ts'
import { type DamagedFiles, DamageFault } from '../../base/io/damaged-files.ts'
import { inSlice } from '../../base/io/yield.ts'
import type { Host } from '../host.ts'
import type { ReplicatedValues } from './replicated-values.ts'
import { describeSpace, isSpaceOf, spaceOf } from './value-spaces.ts'

export const valuesFile = 'values.sqlite'
/** Cached responses and the times of schedules are rebuildable. */
const lastingKinds = ['secrets', 'code-keys', 'previews'] as const

export const isLastingSpace = (space: string): boolean => lastingKinds.some(kind => isSpaceOf(kind, space))

/** Both ends belong to the range. An empty one leaves it open. */
export const rangePart = (first: string, last: string): string =>
  first === last ? first : `${first}\t${last}`

export function isInPart(part: string, space: string): boolean {
  const [first = '', last = first] = part.split('\t')
  return first <= space && (last === '' || space <= last)
}

/** Fault net/unreachable. */
export function requireIntactValues(damage: DamagedFiles, space: string): void {
  if (!damage.has(valuesFile, 'tenures.json') || !isLastingSpace(space)) return
  damage.requireIntact('tenures.json', describeSpace(space))
  if (damage.list(valuesFile).some(({ part }) => part === salvagePart || isInPart(part, space)))
    throw new DamageFault(`${describeSpace(space)} cannot be used: ${valuesFile} is damaged`)
}

/** Copies the lost values from their other replicas, and ends the marks. */
export async function regainValues(host: Host, values: ReplicatedValues): Promise<void> {
  for (const { part, hadPeers } of host.damage.list(valuesFile)) {
    if (!hadPeers || part === salvagePart) continue
    let isWhole = true
    for (const { label } of [...host.registry.names()]) {
      await inSlice()
      if (!host.sites.registeredEdgesOf(label).some(({ peer }) => peer === host.peers.self)) continue
      for (const space of lastingKinds.map(kind => spaceOf(host.tenures.keyOf(label), kind)))
        if (isInPart(part, space) && !(await values.copyFromReplicas(space).catch(withoutFault)))
          isWhole = false
    }
    if (isWhole) host.damage.resolve(valuesFile, part)
  }
}
