// What the server of the dashboard knows of its network and its machine.

import type { AccountOptions } from '../../cli/open-chain.ts'
import type { EdgeOptions } from '../../cli/read-edge-settings.ts'

/** An edge whose data folder is on this machine. */
export interface OwnServer {
  readonly address: string
  readonly options: EdgeOptions
}

export interface DashboardOptions extends AccountOptions {
  /** Replaces the passphrase on a private network. */
  readonly signInCode?: string
  /** Root servers for domain look-ups. Defaults to the public ones. */
  readonly roots?: string | undefined
  readonly servers?: readonly OwnServer[]
  /** Set at https://SUFFIX/, where everything needs a member, and nobody acts as this machine. */
  readonly isTeamAddress?: boolean
}
