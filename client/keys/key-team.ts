// The team whose keys a member manages, and the way in which their changes reach the chain.

import { Fault } from '../../base/fault.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import type { Receipt, Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import { type AppliedChange, confirmAtEdges } from '../await-access-change.ts'
import { createSteps, type OnProgress } from '../progress.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export interface KeySession {
  readonly chain: OpenChain
  readonly wallet: Wallet
  /** Replaces `wallet.send`, for example to ask for consent to the cost. `what` is the title of the call. */
  readonly send?: (what: string, call: Call) => Promise<Receipt>
  readonly onProgress?: OnProgress
}

export interface KeyTeam {
  readonly team: Team
  readonly roster: Roster
  callFor(change: TeamChange): Call
}

/** Returns undefined if names belong to persons. Faults of the chain. */
export async function findKeyTeam({ chain, wallet }: KeySession): Promise<KeyTeam | undefined> {
  const team = await readTeam(chain.rpc, chain.addresses)
  const roster = team?.rosterOf(wallet.address.toLowerCase())
  return team && roster && { team, roster, callFor: teamCall }
}

/** Faults: input/invalid, and those of the chain. */
export async function requireKeyTeam(session: KeySession): Promise<KeyTeam> {
  const found = await findKeyTeam(session)
  if (found !== undefined) return found
  const { suffix, builtIn } = session.chain.addresses
  const instead = '`inxt deploy-key new SITE` makes a key that publishes one site.'
  throw new Fault('input/invalid', `keys belong to a team, and in ${suffix} your names belong to you alone`, {
    hint: builtIn ? `Run \`inxt network convert\` on the sequencer. Until then, ${instead}` : instead,
  })
}

/** Returns when the edges have applied the change. Faults: access/denied, wallet/*, chain/*. */
export async function sendChange(session: KeySession, what: string, call: Call): Promise<AppliedChange> {
  const { chain, wallet, send, onProgress } = session
  const steps = createSteps(onProgress)
  const { blockNumber } = await (send?.(what, call) ?? steps.step(what, () => wallet.send(call)))
  return confirmAtEdges(chain, blockNumber, steps)
}
