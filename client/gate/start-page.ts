// Tells whether a version answers at `/`.

import { findMissingPages, type VersionFiles } from '../../edge/sites/missing-pages.ts'

/** A redirect, a function and an origin count too. Throws the Faults of `files`. */
export async function hasStartPage(files: VersionFiles, host = 'site.invalid'): Promise<boolean> {
  return (await findMissingPages(files, [{ host, path: '/' }])).length === 0
}
