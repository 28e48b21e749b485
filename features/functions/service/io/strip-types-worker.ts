// The thread of strip-types.ts, for the modules of one site. The code that it parses is untrusted.

import { stripTypeScriptTypes } from 'node:module'
import { parentPort, workerData } from 'node:worker_threads'

// Node.js calls this function experimental on the error output of the edge.
process.removeAllListeners('warning')
const stripped = new Map<string, string>()
for (const [path, source] of workerData as ReadonlyMap<string, string>) {
  try {
    stripped.set(path, stripTypeScriptTypes(source))
  } catch (error) {
    throw new Error(`${path}: ${(error as Error).message.trim().split('\n', 1)[0]}`)
  }
}
parentPort!.postMessage(stripped)
