// The file in which a machine remembers its applications.

import { join } from 'node:path'
import { isFault } from '../../../../base/fault.ts'
import { checkState } from '../../../../base/io/state-file.ts'
import type { Deployment } from '../deployment.ts'

export interface Kept {
  readonly names?: readonly string[]
  readonly proven?: readonly Deployment[]
}

export const applicationsFileIn = (folder: string): string => join(folder, 'applications.json')

/** Repairs nothing, so the edge may be running. Throws a Fault if the file is damaged or unreadable. */
export async function readApplicationNames(folder: string): Promise<readonly string[]> {
  const found = await checkState(applicationsFileIn(folder), json => json as Kept | undefined)
  if (isFault(found)) throw found
  return found?.state.names ?? []
}
