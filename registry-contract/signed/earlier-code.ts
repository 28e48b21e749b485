// The hashed scripts, styles, fonts and WebAssembly that publications have removed from a site, as its list of kept
// versions names them (docs/design/publishing.md).
//
// A list has no other use for `branch`, and edges of every release verify that field and pass it on.

import { dayMs } from '../../base/time-units.ts'
import type { NotedVersion } from './noted-versions.ts'

export interface EarlierCode {
  /** Folder with a subfolder for each day, which has the files that were removed on that day under their paths. */
  readonly root: string
  /** Days since the epoch, the newest first. */
  readonly days: readonly number[]
  /** Whether code of the replaced version may be missing from the folder. */
  readonly isPartial?: boolean
}

export const codeKeptMs = 7 * dayMs
/** A week and the current day. */
export const codeDaysMax = 8

const format = new RegExp(`^(some )?code (b[a-z2-7]{9,119})((?: \\d{1,6}){1,${codeDaysMax}})$`)

export const endOfDay = (day: number): number => (day + 1) * dayMs

/**
 * Only the first version counts. A command that does not know the folder moves it down the list, without checking
 * that the next version protects it.
 */
export function findEarlierCode([first]: readonly NotedVersion[]): EarlierCode | undefined {
  const [, some, root, days] = format.exec(first?.branch ?? '') ?? []
  if (root === undefined) return undefined
  return { root, days: days!.trim().split(' ').map(Number), isPartial: some !== undefined }
}

export const withoutCode = ({ branch: _, ...version }: NotedVersion): NotedVersion => version

export const withCode = (version: NotedVersion, { root, days, isPartial }: EarlierCode): NotedVersion => ({
  ...version,
  branch: `${isPartial ? 'some ' : ''}code ${root} ${days.join(' ')}`,
})
