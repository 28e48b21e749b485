// The edge of this server, for the commands with which its operator governs a private network.

import { Fault } from '../../base/fault.ts'
import { edgeSettings } from './edge-settings.ts'
import { withUsualPaths } from './usual-paths.ts'

export interface OwnEdgeOptions {
  data?: string
  config?: string
  json: boolean
}

/** Faults: input/invalid on a machine without an edge, config/*. */
export async function ownSettings(options: OwnEdgeOptions): ReturnType<typeof edgeSettings> {
  const found = withUsualPaths({ ...options, preset: 'internet', set: [] })
  if (found.config !== undefined) return edgeSettings(found)
  throw new Fault(
    'input/invalid',
    `there is no edge ${found.data ? `in ${found.data}` : 'on this machine'}`,
    {
      meaning: 'This command runs on a server of a private network.',
      hint: 'Run it there with sudo. If the edge is not the service, add --data with its folder.',
    },
  )
}
