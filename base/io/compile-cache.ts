// Node.js keeps compiled code on disk only for the thread that has asked for it (cli/inxt.mjs).

import { getCompileCacheDir } from 'node:module'
import { dirname } from 'node:path'

/** Returns the environment for a worker thread or a child process that runs code of this program. */
export function envWithCompileCache(): NodeJS.ProcessEnv {
  const folder = getCompileCacheDir()
  // Node.js reports the folder of its own version, and expects the one above.
  return { ...process.env, ...(folder && { NODE_COMPILE_CACHE: dirname(folder) }) }
}
