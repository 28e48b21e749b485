// An application as a machine runs it.

import type { DiskUse } from '../api.ts'
import type { PublishedApplication } from './applications.ts'
import type { Supervisor } from './supervisor.ts'

/** A published version, together with the owner whose data it uses. */
export interface Deployment extends PublishedApplication {
  readonly name: string
  /** Key of the owner's data (services/tenures.ts). */
  readonly tenure: string
}

export interface Instance {
  /** Unix socket at which the application serves HTTP. */
  readonly socket: string
  /** Undefined in a cluster, which supervises the services itself. */
  readonly supervisor?: Pick<Supervisor, 'follow' | 'isReady' | 'startFailure' | 'services'>
  /** Last measured use of the volumes. */
  readonly volumeUse?: DiskUse | undefined
  /** Last measured use of the space outside volumes. */
  readonly layerUse?: DiskUse | undefined
  /** Returns `running` while the ingress responds. */
  state(): ReturnType<Supervisor['state']>
  /** Names the services that are down now. */
  problem(): string
  /** Returns why the whole instance must be stopped, or an empty string. */
  failure(): string
  /**
   * Returns the recent load: CPU time as a share of its limit, or the time of a health check as a share of
   * `slowMs` if that is more. Measured if `countMax` is set.
   */
  load(): number
  /** An instance that the edge has adopted passes no traffic before this call. Further calls do nothing. */
  resume?(): void
  /** Releases everything, but leaves the containers running. */
  detach(): void
  /** Stops the programs and removes the containers. */
  stop(): Promise<void>
}

export interface Running extends Deployment {
  readonly instance: Instance
  readonly pod: string
}
