// What a feature adds to the set-up and care of a server. Its `server.ts` exports these functions.

import type { EdgeStatus } from '../../../base/api/edge.ts'
import type { Checks } from '../../../client/checks/check-result.ts'
import type { Settings } from '../../../config/all-settings.ts'
import type { Terminal } from '../../terminal.ts'
import type { ServicePaths } from './systemd-service.ts'

/** A run of `inxt network create` or `inxt edge join`. */
export interface Setup {
  readonly paths: ServicePaths
  readonly settings: Settings
  readonly terminal: Terminal
  readonly hosting: boolean
  readonly start: boolean
  readonly isService: boolean
}

/** What a machine offers after --hosting, for the report of the set-up. */
export interface ReportedOffer {
  readonly json: object
  readonly text: string
  readonly warning: string | undefined
}

/** Checks that what ran before an upgrade runs again. */
export interface UpgradeCheck {
  readonly title: string
  run(version: string): Promise<void>
}

export interface ServerPart {
  /** Returns the settings that suit this machine. */
  defaults?(options: { hosting?: boolean; foreground?: boolean }, data: string): Promise<Partial<Settings>>
  /** Returns true if packages were installed. */
  install?(setup: Setup): Promise<boolean>
  /** Runs before the service starts. Returns whether a running edge must start again. */
  beforeStart?(setup: Setup): Promise<boolean>
  confirmOffer?(setup: Setup): Promise<ReportedOffer>
  afterStart?(setup: Setup): Promise<void>
  /** Returns the format of stores that the engine in PATH writes. */
  installedFormat?(): Promise<number>
  /** Runs before a backup with volumes is unpacked. */
  prepareVolumes?(isService: boolean): Promise<void>
  /** Runs before the service starts with a restored data folder. */
  afterRestore?(paths: ServicePaths, settings: Settings): Promise<void>
  /** Ends what would outlive an edge that leaves its network. */
  remove?(data: string): Promise<void>
  /** Returns checks for `inxt doctor`. Without `status`, the edge is not running. */
  checks?(settings: Settings, data: string, status: EdgeStatus | undefined): Promise<Checks>
  beforeUpgrade?(settings: Settings, data: string): Promise<UpgradeCheck[]>
  /** Runs in place of an upgrade to the release that runs already. */
  whenUpToDate?(settings: Settings, data: string): Promise<void>
  /** Returns settings for the edges of a devnet. `note` tells the developer what is missing. */
  devnetSettings?(note: (text: string) => void): Promise<object>
}
