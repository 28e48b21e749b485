// Checks the file `_edges` of a site before it is published, because edges ignore one with errors.

import { join } from 'node:path'
import { fileLimits, readWholeFile } from '../../base/io/file.ts'
import { parseEdgePolicy, policyFile } from '../../resolver/selection/edge-policy.ts'

/** Throws Fault `config/invalid` or `config/unreadable`. */
export async function checkEdgePolicy(folder: string, files: ReadonlyMap<string, unknown>): Promise<void> {
  if (!files.has(policyFile)) return
  parseEdgePolicy((await readWholeFile(join(folder, policyFile), fileLimits.text)).toString('utf8'))
}
