// The part of `inxt edge join` for a reinstalled server, which has a stale registration.

import { Fault } from '../../../base/fault.ts'
import type { StaleRegistration } from '../../../client/io/join-network.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { publicEdgeAddress } from '../../../config/public-ports.ts'
import type { ChainPeer } from '../../../registry-contract/built-in/blocks.ts'
import { isSameAddress, type ServerAddress } from '../../../registry-contract/built-in/whereabouts.ts'
import { askYesOrNo } from '../../cost-confirmation.ts'
import { canAsk } from '../../standard-streams.ts'
import { createTerminal, printWarning } from '../../terminal.ts'
import { askForPorts } from './check-ports.ts'

/** Returns this server's address if an edge is registered at it. Another edge confirms it, in case of a typo. */
export async function takenAddress(
  settings: Settings,
  edges: readonly ChainPeer[],
): Promise<ServerAddress | undefined> {
  const own = publicEdgeAddress(settings)
  const others = edges.filter(edge => !isSameAddress(edge, own))
  if (others.length === edges.length) return undefined
  const seen = (await askForPorts(settings, others, { tcp: [], dns: [] }))?.address.replace(/^::ffff:/, '')
  if (seen === own.address) return own
  printWarning(
    `another edge is registered at ${own.address}, and stays: the network does not see this server at that address`,
  )
  return undefined
}

/** The address may have passed to this server from an edge that is only stopped. Fault input/declined. */
export async function confirmReplacing({ address }: ServerAddress, yes: boolean): Promise<void> {
  if (yes) return
  const what = `another edge is registered at ${address}, and this server would replace it`
  const meaning =
    'That edge would be removed permanently, even if it is only stopped. Its keys and invitations would ' +
    'be revoked, and data stored only there would be lost.'
  const hint =
    'If that edge still exists, start it and run `sudo inxt edge join` there, so that it registers its new address. ' +
    `If it is gone, add --yes here, or run \`sudo inxt network remove ${address}\` on another server.`
  if (canAsk()) {
    createTerminal(process.stderr).line(`\n  Another edge is registered at ${address}.\n  ${meaning}\n`)
    if (await askYesOrNo('  Replace it with this server?')) return
  }
  throw new Fault('input/declined', what, { meaning, hint })
}

export function staleRegistrationText({ name, account, isRemoved, endedKeys }: StaleRegistration): string {
  const stale = `${name}, the earlier edge of this server,`
  if (!isRemoved)
    return `${stale} is still a member. Run \`sudo inxt network remove ${account}\` on the sequencer`
  const keys = endedKeys.length === 0 ? '' : ` (${endedKeys.join(', ')})`
  return (
    `${stale} is removed. The invitations that it made or used have been revoked, and so have its ` +
    `keys${keys}. Data stored only there is lost, and \`inxt status\` lists such sites`
  )
}
