// What the server of the dashboard knows of its network and its machine.

import type { CheckResult } from '../../client/checks/check-result.ts'
import type { EdgeOptions } from '../../client/server/edge-settings.ts'
import type { WalletChoice } from '../../client/wallet/network-chain.ts'
import type { DevnetControls } from './devnet-api.ts'

/** An edge whose data folder is on this machine. */
export interface OwnServer {
  readonly address: string
  readonly options: EdgeOptions
  /** Runs the checks of `inxt doctor` on it. */
  readonly check: () => Promise<CheckResult[]>
}

export interface DashboardOptions extends WalletChoice {
  /** Replaces the passphrase on a private network. */
  readonly signInCode?: string
  /** Root servers for domain look-ups. Defaults to the public ones. */
  readonly roots?: string | undefined
  readonly servers?: readonly OwnServer[]
  /** Set at https://SUFFIX/, where everything needs a member, and nobody acts as this machine. */
  readonly isTeamAddress?: boolean
  /** Set only by `inxt devnet`. */
  readonly devnet?: DevnetControls
}
