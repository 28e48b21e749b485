// Finds and reads the teams of an open network (docs/open-networks/names.md).

import { edgeApi } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { readOpenTeams, teamsNaming } from '../../registry-contract/io/read-open-teams.ts'
import { teamRegistryOf } from '../../registry-contract/io/wallet/team-transactions.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import { askEdges } from '../edges/ask-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

type Chain = Pick<OpenChain, 'rpc' | 'reader' | 'addresses' | 'edges'>

export interface OpenTeam {
  /** Account that owns the team's names. */
  readonly address: string
  readonly roster: Roster
  readonly rights: Team
}

async function teamsAmong({ rpc, addresses }: Chain, accounts: readonly string[]): Promise<OpenTeam[]> {
  const rights = await readOpenTeams({ rpc, contract: teamRegistryOf(addresses) }, accounts)
  return accounts.flatMap(address => {
    const roster = rights.rosterOf(address)
    return roster ? [{ address, roster, rights }] : []
  })
}

/** `typed` is the address of a team, or the label of a site that it owns. Faults: input/invalid, and of the chain. */
export async function findTeam(chain: Chain, typed: string): Promise<OpenTeam> {
  teamRegistryOf(chain.addresses)
  const isAddress = /^0x[0-9a-f]{40}$/i.test(typed)
  const address = isAddress
    ? typed.toLowerCase()
    : (await readName(chain.reader, chain.addresses, typed)).owner
  const [team] = await teamsAmong(chain, [address])
  if (team !== undefined) return team
  throw new Fault(
    'input/invalid',
    isAddress ? `${typed} is not a team` : `${typed} does not belong to a team`,
    {
      hint: '`inxt team members` lists your teams, and `inxt team create` creates one.',
    },
  )
}

/** Each team takes a request. */
const teamsMax = 50

/** Returns the teams in which an account is a member or a key now. Faults of the chain. */
export async function teamsOf(chain: Chain, account: string): Promise<OpenTeam[]> {
  const contract = chain.addresses.contracts.TeamRegistry
  if (contract === undefined) return []
  const params = { account: account.toLowerCase() }
  const lists = await askEdges(chain, (edge, call) => callEdge(edge, edgeApi.teams, { ...call, params }))
  // The contract has the changes that edges have not read yet. A single edge could hide a team.
  const known = lists.length < 2 ? 0 : Math.min(...lists.map(({ changes }) => changes))
  const later = await teamsNaming({ rpc: chain.rpc, contract: contract.address }, params.account, known)
  const addresses = new Set([
    ...lists.flatMap(({ teams }) => teams.slice(-teamsMax)),
    ...later.slice(-teamsMax),
  ])
  const teams = await teamsAmong(chain, [...addresses])
  return teams.filter(
    ({ roster }) => (roster.member(account)?.isRemoved ?? roster.key(account)?.isRevoked) === false,
  )
}

/** Returns the team that owns `site`, or without a site the only team of an account. Faults as `findTeam`. */
export async function usualTeam(chain: Chain, account: string, site?: string): Promise<OpenTeam | undefined> {
  if (chain.addresses.contracts.TeamRegistry === undefined) return undefined
  const owner = site && (await readName(chain.reader, chain.addresses, site)).owner
  const teams = await (owner ? teamsAmong(chain, [owner]) : teamsOf(chain, account))
  if (teams.length <= 1) return teams[0]
  throw new Fault('input/invalid', `${account} is in ${teams.length} teams`, {
    hint: 'Choose one with --team. `inxt team members` lists them.',
  })
}
