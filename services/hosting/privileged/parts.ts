// Connects the parts of the hosting runtime. Their handlers are all that an edge can ask of root.

import type { RuntimeContext, RuntimeParts } from './operation.ts'

/** Containers and mounts of an earlier process stay as they are. After a Fault, the next call tries again. */
export async function openParts(_context: RuntimeContext): Promise<RuntimeParts> {
  return {
    handlers: [],
    async endAll() {},
  }
}
