// `inxt network invite` and `inxt network revoke`.

import { Fault } from '../../../base/fault.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { usualAuthority } from '../../../config/certificate-settings.ts'
import type { ChainPeer } from '../../../registry-contract/built-in/blocks.ts'
import { formatInvitation, type Role } from '../../../registry-contract/built-in/invitation.ts'
import {
  invitationAddress,
  type NewInvitation,
  newInvitation,
  type OpenInvitation,
} from '../../../registry-contract/built-in/io/members.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { edgesOn } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { counted, timeText } from '../publication-options.ts'
import { asSequencer, type OwnEdgeOptions } from './own-edge.ts'
import { readInvitation } from './read-invitation.ts'

const hoursMax = 366 * 24

/** People name an invitation by the start of its key's address. */
export const invitationId = ({ key }: Pick<OpenInvitation, 'key'>): string => key.slice(2, 10)

export function invitationText(
  { role, secret }: NewInvitation,
  { chainId }: Addresses,
  edges: readonly ChainPeer[],
  settings: Settings,
): string {
  const isEdge = role === 'edge'
  const authority =
    isEdge && settings['certificates.authority'] !== usualAuthority ? settings['certificates.authority'] : ''
  const contact = isEdge ? settings['certificates.contact'] : ''
  return formatInvitation({ role, chainId, secret, edges, authority, contact })
}

/** Standard output has the invitation alone, so that a script can pass it on. */
export async function networkInvite(
  role: Role,
  options: OwnEdgeOptions & { hours: number; uses: number },
): Promise<void> {
  const { hours, uses } = options
  if (hours < 1 || hours > hoursMax) throw new Fault('input/invalid', `--hours must be from 1 to ${hoursMax}`)
  if (uses < 1) throw new Fault('input/invalid', '--uses must be at least 1')
  await asSequencer(options, async ({ settings, chain, wallet, members }) => {
    const made = newInvitation(role, hours, uses)
    await members.invite(wallet, made)
    const edges = (await edgesOn(chain.rpc, chain.addresses)).map(edge => ({
      ...edge,
      address: edge.addresses[0]!,
    }))
    const isOwn = ({ address }: ChainPeer): number => Number(address === settings['edge.address'])
    const invitation = invitationText(
      made,
      chain.addresses,
      edges.sort((a, b) => isOwn(b) - isOwn(a)),
      settings,
    )
    const [id, { expiresAt }] = [invitationId(made), made]
    if (options.json) return printJson({ invitation, id, role, expiresAt, uses })
    process.stdout.write(`${invitation}\n`)
    const { line } = createTerminal(process.stderr)
    line(`\n  The guest runs: ${role === 'edge' ? 'sudo inxt edge' : 'inxt network'} join INVITATION`)
    line(`  Keep it secret. It is valid until ${timeText(expiresAt)}, for ${counted(uses, 'use')}.`)
    line(`  \`inxt network revoke ${id}\` ends it earlier.\n`)
  })
}

export async function networkRevoke(typed: string, options: OwnEdgeOptions): Promise<void> {
  const id = /^[0-9a-f]{8}$/.test(typed)
    ? typed
    : invitationId({ key: invitationAddress(await readInvitation(typed)) })
  await asSequencer(options, async ({ wallet, members }) => {
    const found = (await members.invitations()).find(open => invitationId(open) === id)
    if (found === undefined) {
      throw new Fault('input/invalid', `no open invitation has the id ${id}`, {
        meaning: 'It may have expired, be used up, or be revoked already.',
        hint: '`inxt network members` lists the open invitations.',
      })
    }
    await members.revoke(wallet, found.key)
    if (options.json) return printJson({ revoked: id })
    createTerminal().line(`\n  The invitation ${id} is revoked. Those who have used it stay members.\n`)
  })
}
