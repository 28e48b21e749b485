// Finds matrices of measured round trips. Their licences do not allow shipping them, so the variable INXT_MATRICES
// names the folder that contains them.

import { join } from 'node:path'

/** Returns undefined if the variable is not set. Callers then use synthetic round trips. */
export function matrixPath(name: string): string | undefined {
  const folder = process.env['INXT_MATRICES']
  return folder ? join(folder, name) : undefined
}
