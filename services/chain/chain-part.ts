// The chain that an edge follows, as its other parts see it.

import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import type { ChangeBlocks } from '../../registry-contract/io/change-blocks.ts'
import type { Follower } from '../../registry-contract/io/follow-chain.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import type { TextRecords } from '../../registry-contract/io/text-records.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import type { Standing } from '../names/lag-watch.ts'
import type { Renewals } from './follow-renewals.ts'
import type { BuiltIn } from './io/built-in-chain.ts'
import type { ChainTurns } from './take-turns.ts'

export interface ChainPart {
  readonly follower: Follower
  /** State of the endpoints, which `daemon/names/` keeps up to date on an open network. */
  readonly standing: Standing
  readonly endpoints: readonly Rpc[]
  readonly addresses: Addresses
  readonly changeBlocks: ChangeBlocks
  /** Only a private network has it. It is the one endpoint there. */
  readonly builtIn?: BuiltIn | undefined
  /** Only an open network has it. */
  readonly renewals?: Renewals | undefined
  /** Returns the team at the block of the registry. That of an open network has a roster for each team. */
  readonly team: () => Team
  /** Every change of a team up to this block is in force. */
  readonly teamHeight: () => number
  readonly records: TextRecords
  /** Undefined if this edge polls on its own. */
  readonly turns: ChainTurns | undefined
}
