// `inxt network convert`: makes a team of a private network that release 0.3.0 has created.

import type { OwnEdgeOptions } from '../../../client/server/own-settings.ts'
import { convertNetwork } from '../../../client/team/convert.ts'
import { requireConsent } from '../../cost-confirmation.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { warnOfLateEdges } from '../confirm-access-change.ts'
import { administrator } from './administration.ts'
import { sitesText } from './role-text.ts'

const widening = [
  '`inxt network role MEMBER publisher` lets a member change all sites.',
  '`inxt network assign NAME MEMBER` gives a member one more site.',
  '`inxt network role MEMBER administrator` lets a member invite and remove others.',
].join('\n  ')

export async function networkConvert(
  options: OwnEdgeOptions & { administrator: string[]; yes: boolean },
): Promise<void> {
  const { request } = await administrator(options)
  const { members, applied } = await convertNetwork({
    ...request,
    administrators: options.administrator,
    async approve(members) {
      // Prompt on standard error, so that the question also appears with --json.
      const { line, table } = createTerminal(process.stderr)
      line('\n  Sites, domains and their data will belong to the team. Its members will have these rights:\n')
      table(
        ['member', 'role', 'sites'],
        members.map(member => [member.name, member.role, sitesText(member)]),
      )
      line('\n  An edge has the rights of an administrator.')
      line('  New previews will need a link. The existing ones stay open until they expire.')
      line('  Commands of release 0.3.0 can no longer read versions with access rules.')
      line('  This cannot be undone, and no edge can return to release 0.3.0 or join with it.\n')
      await requireConsent(options.yes)
      return true
    },
  })
  warnOfLateEdges(applied ?? {})
  const isChanged = applied !== undefined
  const unconfirmedEdges = applied?.unconfirmedEdges ?? []
  if (options.json) return printJson({ isChanged, members, unconfirmedEdges })
  const outcome = isChanged ? 'is a team now.' : 'is a team already. Nothing was changed.'
  createTerminal().line(`\n  ${request.network.suffix} ${outcome}\n  ${widening}\n`)
}
