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
}

export const codeKeptMs = 7 * dayMs
/** A week and the current day. */
export const codeDaysMax = 8

const format = new RegExp(`^code (b[a-z2-7]{9,119})((?: \\d{1,6}){1,${codeDaysMax}})$`)

export const endOfDay = (day: number): number => (day + 1) * dayMs

/** The folder has the code of the versions after `position`. That of the others may be missing from it. */
export function findEarlierCode(
  versions: readonly NotedVersion[],
): (EarlierCode & { readonly position: number }) | undefined {
  for (const [position, { branch = '' }] of versions.entries()) {
    const [, root, days] = format.exec(branch) ?? []
    if (root !== undefined) return { root, days: days!.trim().split(' ').map(Number), position }
  }
  return undefined
}

export const withoutCode = ({ branch: _, ...version }: NotedVersion): NotedVersion => version

export const withCode = (version: NotedVersion, { root, days }: EarlierCode): NotedVersion => ({
  ...version,
  branch: `code ${root} ${days.join(' ')}`,
})
