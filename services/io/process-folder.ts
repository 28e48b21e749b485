// The temporary folder of a function's or an engine's process.

import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Falls back to memory, so that sites keep working on a server whose only disk is read-only or full. */
export function makeProcessFolder(prefix: string): Promise<string> {
  return mkdtemp(join(tmpdir(), prefix)).catch(error =>
    mkdtemp(join('/dev/shm', prefix)).catch(() => Promise.reject(error)),
  )
}
