// `inxt team create|join|add|role|remove|members`: the people of a team on an open network.

import { omitEmpty } from '../../../client/operations/optional-lists.ts'
import {
  addToTeam,
  type ChangedTeam,
  createTeam,
  listOpenTeamMembers,
  makeJoinCode,
  removeFromTeam,
  setOpenTeamRole,
  sitesText,
} from '../../../client/team/open-team-requests.ts'
import type { TeamRole } from '../../../registry-contract/names/team-change.ts'
import type { SendingOptions } from '../../cost-confirmation.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { chainRequestFor } from '../../request-for.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { warnOfLateEdges } from '../confirm-access-change.ts'

export async function teamCreate(name: string, options: SendingOptions): Promise<void> {
  const { team, transaction } = await createTeam({ ...(await chainRequestFor(options)), name })
  if (options.json) return printJson({ team, transaction })
  const { line } = createTerminal()
  line(`\n  The team is ${team}, and ${name} is its administrator.\n`)
  line(`    Give it a site:     inxt team move ${team} SITE`)
  line(`    A colleague runs:   inxt team join ${team}`)
  line('\n  Add a second administrator. Nobody can replace the only one if its wallet is lost.\n')
}

export async function teamJoin(
  typed: string,
  options: AccountOptions & { readonly json: boolean },
): Promise<void> {
  const { team, code } = await makeJoinCode({ ...(await chainRequestFor(options)), team: typed })
  if (options.json) return printJson({ team, code })
  const { line } = createTerminal()
  line('\n  Send this to an administrator of the team. It is not secret.\n')
  line(`    inxt team add ${team} ${code} YOUR_NAME\n`)
}

function printChange({ block, ...changed }: ChangedTeam, { json }: SendingOptions): void {
  warnOfLateEdges({ block, ...changed })
  if (json) printJson(changed)
  else createTerminal().line(`\n  transaction ${changed.transaction}\n`)
}

type GrantOptions = SendingOptions & { readonly site: readonly string[] }

export async function teamAdd(
  team: string,
  code: string,
  name: string,
  options: GrantOptions & { readonly role: TeamRole },
): Promise<void> {
  const request = {
    ...(await chainRequestFor(options)),
    team,
    code,
    name,
    role: options.role,
    sites: omitEmpty(options.site),
  }
  printChange(await addToTeam(request), options)
}

export async function teamRole(
  team: string,
  typed: string,
  role: TeamRole,
  options: GrantOptions & { readonly allSites?: boolean },
): Promise<void> {
  const request = {
    ...(await chainRequestFor(options)),
    team,
    member: typed,
    role,
    sites: options.allSites ? ('all' as const) : (omitEmpty(options.site) ?? ('keep' as const)),
  }
  printChange(await setOpenTeamRole(request), options)
}

export async function teamRemove(team: string, typed: string, options: SendingOptions): Promise<void> {
  printChange(await removeFromTeam({ ...(await chainRequestFor(options)), team, member: typed }), options)
}

export async function teamMembers(
  typed: string | undefined,
  options: AccountOptions & { readonly json: boolean },
): Promise<void> {
  const members = await listOpenTeamMembers({ ...(await chainRequestFor(options)), team: typed })
  if (options.json) return printJson(members)
  const terminal = createTerminal()
  if (members.length === 0) terminal.line('\n  This wallet is not in a team. `inxt team create` creates one.')
  for (const [team, rows] of Map.groupBy(members, member => member.team)) {
    terminal.line(`\n  team ${team}\n`)
    terminal.table(
      ['name', 'address', 'role', 'sites'],
      rows.map(member => [member.name, member.account, member.role, sitesText(member)]),
    )
  }
  terminal.line()
}
