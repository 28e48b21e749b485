// The team whose keys a member manages, and the way in which their changes reach the chain.

import { Fault } from '../../base/fault.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import { consentText, teamChangeCall } from '../../registry-contract/io/wallet/team-transactions.ts'
import type { Receipt, Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { changeRefusal } from '../../registry-contract/names/change-refusal.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import { signText } from '../../registry-contract/signed/signed-text.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { deniedByTeam } from '../access/rights.ts'
import { namesHeldBy } from '../edges/account-lists.ts'
import { createSteps, type OnProgress } from '../operations/progress.ts'
import { requireRoster } from '../team/members.ts'
import { findTeam, usualTeam } from '../team/open-teams.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export interface KeySession {
  readonly chain: OpenChain
  readonly wallet: Wallet
  /** Replaces `wallet.send`, for example to ask for consent to the cost. `what` is the title of the call. */
  readonly send?: (what: string, call: Call) => Promise<Receipt>
  readonly onProgress?: OnProgress | undefined
  /** Team to use on an open network, as in `findTeam`. */
  readonly team?: string | undefined
}

export interface KeyTeam {
  readonly team: Team
  readonly roster: Roster
  /** Only a team of an open network has an account. */
  readonly address?: string
  /** Returns the names of the team. Faults of the chain. */
  labels(): Promise<readonly string[]>
  /** A new key of an open network signs its consent with `privateKey`. Fault access/denied. */
  callFor(change: Extract<TeamChange, { kind: 'key' | 'revoked' }>, privateKey?: string): Call
}

/** On an open network, it is the team of `site` if that is given. Returns undefined if names belong to persons. */
export async function findKeyTeam(session: KeySession, site?: string): Promise<KeyTeam | undefined> {
  const { chain, wallet } = session
  if (chain.addresses.builtIn === undefined || session.team !== undefined)
    return findOpenKeyTeam(session, site)
  const team = await readTeam(chain.rpc, chain.addresses)
  const roster = team?.rosterOf(wallet.address.toLowerCase())
  return team && roster && { team, roster, labels: async () => team.labels(), callFor: teamCall }
}

async function findOpenKeyTeam(
  { chain, wallet, team: typed }: KeySession,
  site?: string,
): Promise<KeyTeam | undefined> {
  const found =
    typed === undefined ? await usualTeam(chain, wallet.address, site) : await findTeam(chain, typed)
  if (found === undefined) return undefined
  const { address, roster, rights: team } = found
  return {
    team,
    roster,
    address,
    labels: async () => (await namesHeldBy(chain, address)).map(({ label }) => label),
    callFor(change, privateKey) {
      const refusal = changeRefusal(team, address, wallet.address, change, Date.now())
      if (refusal !== undefined) throw deniedByTeam(refusal, team.rosterOf(address), wallet.address)
      const consent = privateKey && signText(privateKey, consentText(address))
      return teamChangeCall(chain.addresses, address, { ...change, consent })
    },
  }
}

/** Faults: input/invalid, and those of the chain. */
export async function requireKeyTeam(session: KeySession, site?: string): Promise<KeyTeam> {
  const found = await findKeyTeam(session, site)
  if (found !== undefined) return found
  const { suffix, builtIn } = session.chain.addresses
  if (builtIn !== undefined) requireRoster(undefined)
  const instead = '`inxt key deploy new SITE` creates a key that publishes one site.'
  const alone = site === undefined ? `in ${suffix} your names belong to you alone` : `no team owns ${site}`
  throw new Fault('input/invalid', `keys belong to a team, and ${alone}`, {
    hint: `Run \`inxt team create\` and \`inxt team move\`. Until then, ${instead}`,
  })
}

/** Returns when the edges have applied the change. Faults: access/denied, wallet/*, chain/*. */
export async function sendChange(session: KeySession, what: string, call: Call): Promise<AppliedChange> {
  const { chain, wallet, send, onProgress } = session
  const steps = createSteps(onProgress)
  const { blockNumber } = await (send?.(what, call) ?? steps.step(what, () => wallet.send(call)))
  return confirmAtEdges(chain, blockNumber, steps)
}
