// A finding in a folder, which is only a warning if the live version has it too.

import type { VersionFiles } from '../../edge/sites/missing-pages.ts'
import type { Finding } from './gate.ts'

export interface Flaw extends Finding {
  /** Called for each of the paths, or once with ''. */
  readonly isIn: (live: VersionFiles, path: string) => Promise<boolean>
}

export async function hasFile(files: VersionFiles, path: string): Promise<boolean> {
  return (await files.resolve(path)).kind === 'file'
}
