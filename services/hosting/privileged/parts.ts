// Connects the parts of the hosting runtime. Their handlers are all that an edge can ask of root.

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { RuntimeContext, RuntimeParts } from './operation.ts'
import { openVolumes } from './volume-handlers.ts'

/** Containers and mounts of an earlier process stay as they are. After a Fault, the next call tries again. */
export async function openParts(context: RuntimeContext): Promise<RuntimeParts> {
  const volumesFolder = join(context.folder, 'store', 'volumes')
  const volumes = await openVolumes(context, {
    volumesFolder,
    async removeVolumes(names) {
      for (const name of names) await rm(join(volumesFolder, name), { recursive: true, force: true })
    },
  })
  return { handlers: volumes.handlers, endAll: volumes.unmountAll }
}
