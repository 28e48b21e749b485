// What the server of the dashboard knows of its network and its machine.

import type { AccountOptions } from '../../cli/open-chain.ts'
import type { EdgeOptions } from '../../cli/read-edge-settings.ts'

/** An edge whose data folder is on this machine. */
export interface OwnServer {
  readonly address: string
  readonly options: EdgeOptions
}

export interface DashboardOptions extends AccountOptions {
  /** On a private network, it takes the place of the passphrase. */
  readonly signInCode?: string
  /** Domains are looked up from these root servers. The default is the public ones. */
  readonly roots?: string | undefined
  readonly servers?: readonly OwnServer[]
  /** Set at https://SUFFIX/, where everything needs a member, and nobody acts as this machine. */
  readonly isTeamAddress?: boolean
}
