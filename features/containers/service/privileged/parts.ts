// Connects the parts of the hosting runtime. Their handlers are all that an edge can ask of root.

import { Podman } from './container-podman.ts'
import { openContainers } from './containers.ts'
import type { RuntimeContext, RuntimeParts } from './operation.ts'
import { openVolumes } from './volume-handlers.ts'

/** Containers and mounts of an earlier process stay as they are. After a Fault, the next call tries again. */
export async function openParts(context: RuntimeContext): Promise<RuntimeParts> {
  const podman = await Podman.open(context.folder)
  const volumes = await openVolumes(context, podman)
  const containers = await openContainers({ ...context, podman, volumeFolder: volumes.volumeFolder })
  return {
    handlers: [...containers.handlers, ...volumes.handlers],
    endAll: () => containers.endAll().finally(volumes.unmountAll),
  }
}
