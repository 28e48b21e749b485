// A finding in a folder, which is only a warning if the live version has it too.

import type { VersionFiles } from '../../edge/sites/missing-pages.ts'
import type { Finding } from './gate.ts'

export interface Flaw extends Finding {
  /** Called for each of the paths, or once with ''. */
  readonly isIn: (live: VersionFiles, path: string) => Promise<boolean>
  /** Set if it stops an encrypted site too, whose live version cannot be compared. */
  readonly isCertain?: boolean
  /** Set if the version lacks the paths. Once the site has a version, only those that are live count. */
  readonly isLoss?: boolean
}

/** Lets a flaw find its files also under their encrypted paths, which stay the same while a file does. */
export function withStoredPaths(flaw: Flaw, storedPaths: ReadonlyMap<string, string>): Flaw {
  const renamed = (live: VersionFiles): VersionFiles => ({
    ...live,
    resolve: path => live.resolve(storedPaths.get(path) ?? path),
  })
  return {
    ...flaw,
    isIn: async (live, path) => (await flaw.isIn(renamed(live), path)) || flaw.isIn(live, path),
  }
}

export async function hasFile(files: VersionFiles, path: string): Promise<boolean> {
  return (await files.resolve(path)).kind === 'file'
}
