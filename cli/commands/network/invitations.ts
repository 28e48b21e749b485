// `inxt network invite` and `inxt network revoke`.

import { counted } from '../../../base/text/counted.ts'
import { omitEmpty } from '../../../client/operations/optional-lists.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import { invitationId, type MemberRole } from '../../../client/team/members.ts'
import { inviteMember, revokeInvitation } from '../../../client/team/team-requests.ts'
import { edgeDefaultsOf } from '../../../config/certificate-settings.ts'
import { invitationAddress } from '../../../registry-contract/built-in/io/members.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { timeText } from '../publish/publication-options.ts'
import { type AdministrationOptions, administrator } from './administration.ts'
import { readInvitation } from './read-invitation.ts'
import { roleText } from './role-text.ts'

/** Prints only the invitation to standard output, so that a script can pass it on. */
export async function networkInvite(
  role: MemberRole,
  options: AdministrationOptions & { site: string[]; domain: string[]; hours: number; uses?: number },
): Promise<void> {
  const { hours, uses } = options
  const sites = await Promise.all(options.site.map(siteLabel))
  const { request, settings } = await administrator(options)
  const edgeDefaults = settings && edgeDefaultsOf(settings)
  const made = await inviteMember({
    ...request,
    role,
    sites: omitEmpty(sites),
    domains: omitEmpty(options.domain),
    hours,
    uses,
    edgeDefaults,
  })
  if (options.json) return printJson(made)
  process.stdout.write(`${made.invitation}\n`)
  const { line } = createTerminal(process.stderr)
  line(`\n  The guest runs: ${role === 'edge' ? 'sudo inxt edge' : 'inxt network'} join INVITATION`)
  if (made.link !== undefined) line(`  A guest with only a browser opens: ${made.link}`)
  if (made.sites !== undefined) line(`  The guest becomes ${roleText(made)}.`)
  line(`  Keep it secret. It is valid until ${timeText(made.expiresAt)}, for ${counted(made.uses, 'use')}.`)
  line(`  \`inxt network revoke ${made.id}\` revokes it earlier.\n`)
}

export async function networkRevoke(typed: string, options: AdministrationOptions): Promise<void> {
  const id = /^[0-9a-f]{8}$/.test(typed)
    ? typed
    : invitationId({ key: invitationAddress(await readInvitation(typed)) })
  await revokeInvitation({ ...(await administrator(options)).request, id })
  if (options.json) return printJson({ revoked: id })
  createTerminal().line(`\n  The invitation ${id} is revoked. Those who have used it stay members.\n`)
}
