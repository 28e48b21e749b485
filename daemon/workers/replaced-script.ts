// Notices that an installation has replaced the code of the workers while the edge runs.

import { statSync } from 'node:fs'

/** Returns a function that says whether the file has changed or gone since this call. */
export function createReplacedCheck(script: URL): () => boolean {
  // npm gives every file the same time of modification.
  const changedAt = () => statSync(script, { throwIfNoEntry: false })?.ctimeMs
  const first = changedAt()
  return () => changedAt() !== first
}
