// The mark that `inxt edge leave` puts in a data folder when it withdraws the stake. The registry then forgets the
// edge, whose next start would otherwise look like its first, and stake the funds again.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'

export const withdrawalMarkIn = (folder: string): string => join(folder, 'withdrawn')

export const isWithdrawn = (folder: string): boolean => existsSync(withdrawalMarkIn(folder))

export const returnHint = (folder: string): string =>
  `To stake again, delete ${withdrawalMarkIn(folder)} and restart the edge.`

/** Fault chain/edge-left. */
export function requireNotWithdrawn(folder: string): void {
  if (isWithdrawn(folder))
    throw new Fault('chain/edge-left', 'this edge has left the registry', { hint: returnHint(folder) })
}
