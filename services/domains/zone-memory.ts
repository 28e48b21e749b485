// The memory that an edge has for the logs of domains.
//
// The settings limit what may be added. The memory limits what can be loaded, whatever the settings say, so that the
// next start can load all that the edge has accepted.

import { Fault } from '../../base/fault.ts'
import { memoryLimits } from '../../base/io/measure-machine.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { memoryOfChanges } from '../../resolver/changes/memory-of-change.ts'

/** The rest of the heap is for the edge's other work, and for parsing a log. */
const heapShare = 0.6
/** The remainder lets owners remove and replace records, which also takes memory. */
export const growthShare = 0.9

export const memoryHint = 'Its operator can give it more memory: see docs/reference/limits.md.'

/** Returns the memory that all logs may take. Threads and buffers need as much again as the main heap. */
export function zoneMemoryMax({ memoryBytes, heapBytes } = memoryLimits()): number {
  return Math.floor(heapShare * Math.min(heapBytes, memoryBytes / 2))
}

const known = new WeakMap<ChangeLog, number>()

export function memoryOfLog(log: ChangeLog): number {
  return known.getOrInsertComputed(log, () => memoryOfChanges(log.changes.map(({ signed }) => signed)))
}

export function noMemoryFor(domain: string): Fault {
  return new Fault('store/full', `this edge has too little memory for the records of ${domain}`, {
    meaning: 'It could not load them again after a restart.',
    hint: memoryHint,
  })
}
