// Reads from each edge whether it makes backups, and when the last one succeeded.

import type { EdgeStatus } from '../../base/api/edge.ts'
import { edgeReports } from '../edges/status.ts'
import type { Network } from '../network/network-profile.ts'

export interface EdgeBackups {
  readonly edge: string
  /** `unknown` if the edge does not answer. `failing` includes overdue and incomplete. */
  readonly state: 'current' | 'failing' | 'unscheduled' | 'unknown'
  readonly schedule: EdgeStatus['backup']
}

export async function listBackups(network: Pick<Network, 'edges'>): Promise<EdgeBackups[]> {
  return (await edgeReports(network)).map(({ edge, status }) => ({
    edge: edge.address,
    state: stateOf(status),
    schedule: status?.backup,
  }))
}

function stateOf(status: EdgeStatus | undefined): EdgeBackups['state'] {
  if (status?.problems.some(({ kind }) => kind === 'backup')) return 'failing'
  if (status?.backup === undefined) return 'unknown'
  return status.backup === null ? 'unscheduled' : 'current'
}
