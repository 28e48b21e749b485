// `inxt network remove`, and `inxt edge leave` on a private network.

import { withoutFault } from '../../../base/fault.ts'
import { poll } from '../../../base/io/poll.ts'
import { keepAddressHint } from '../../../base/name-server-pair.ts'
import { hostOf } from '../../../client/checks/delegation.ts'
import { openToRead } from '../../../client/network/open-to-read.ts'
import { findMember, type ListedMember, listMembers } from '../../../client/team/members.ts'
import {
  needsConsent,
  previewRemoval,
  type Removal,
  type RemovalRequest,
  removalDigest,
  removeMember,
  requireShownRemoval,
} from '../../../client/team/removal-requests.ts'
import { planRemoval, requireNoTransfers } from '../../../client/team/remove-member.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { Members } from '../../../registry-contract/built-in/io/members.ts'
import { edgesOn } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { requireConsent } from '../../cost-confirmation.ts'
import { canAsk } from '../../standard-streams.ts'
import { createTerminal, printJson, printWarning, resultTerminal } from '../../terminal.ts'
import { warnOfLateEdges } from '../confirm-access-change.ts'
import { type Administration, type AdministrationOptions, administrator } from './administration.ts'
import { findRecordChanges, printRecordChanges } from './record-changes.ts'
import { confirmRemoval } from './removal-text.ts'

interface RemoveOptions extends AdministrationOptions {
  yes: boolean
  namesTo?: string
  keepKeys?: boolean
  stopTransfers?: boolean
  discardCopies?: boolean
}

/** The edge tries to register every 15 s. */
const ownEntry = { withinMs: 40_000, pauseMs: 500 }

export async function networkRemove(typed: string, options: RemoveOptions): Promise<void> {
  const { request, settings } = await administrator(options)
  const asked = {
    ...request,
    member: typed,
    heir: options.namesTo,
    keepsKeys: options.keepKeys,
    stopsTransfers: options.stopTransfers,
    discardsCopies: options.discardCopies,
  }
  const removed = await removeMember({ ...asked, approve: removal => approve(removal, asked, options) })
  const { removal, names, lateKeys, unconfirmedEdges, invitations } = removed
  const { member } = removal
  warnOfLateEdges(removed)
  if (removal.isLastAdministrator)
    printWarning(
      `${member.name} was the last administrator. ` +
        'To get a new one, run `sudo inxt network invite administrator` on a server.',
    )
  const outcome = { names, ...endedOf(removal, options), lateKeys, unconfirmedEdges, invitations }
  await using chain = await openToRead(request.network)
  if (settings !== undefined && member.address !== undefined && member.address !== settings['edge.address'])
    await awaitOwnEntry(chain, settings['edge.address'])
  await reportRemoval({ chain, settings }, member, outcome, options)
}

/** A server that was restored at a new address can register it only after the lost servers are removed. */
async function awaitOwnEntry({ rpc, addresses }: Administration['chain'], address: string): Promise<void> {
  const isRegistered = async () =>
    (await edgesOn(rpc, addresses).catch(withoutFault))?.some(edge => edge.addresses.includes(address))
  if (await isRegistered()) return
  createTerminal(process.stderr).line(`\n  Waiting for this server to register ${address}.`)
  if (await poll(ownEntry, isRegistered)) return
  printWarning(
    `this server has not registered ${address} yet, so the records below may have its former address. ` +
      'Run `sudo inxt doctor` before you change them.',
  )
}

/** Fault input/declined. */
async function approve(removal: Removal, request: RemovalRequest, options: RemoveOptions): Promise<boolean> {
  const { member, heir } = removal
  const choices = { heir, keepsKeys: options.keepKeys }
  await confirmRemoval(removal, choices, options.yes)
  const endsNothing = !needsConsent(removal, choices)
  // A script may remove a server without --yes.
  const asksForEdge = member.role === 'edge' && canAsk() && endsNothing
  if (asksForEdge) await requireConsent(options.yes)
  // The prompt may have been open for a long time.
  if (!options.yes && (asksForEdge || !endsNothing))
    requireShownRemoval(removalDigest(removal), await previewRemoval(request))
  resultTerminal(options).line()
  return true
}

function endedOf(removal: Removal, { keepKeys = false }: RemoveOptions): object {
  const { keys, deployKeys, dnsKeys, liveVersions, expiringZones, services, exposure, knownSecrets } = removal
  return {
    domains: [],
    keys,
    deployKeys,
    dnsKeys,
    unreadDomains: removal.unreadDomains,
    areKeysKept: keepKeys,
    liveVersions,
    expiringZones,
    services,
    exposure,
    knownSecrets,
  }
}

export async function leaveNetwork(edge: Administration, options: RemoveOptions): Promise<void> {
  const own = await removeOwnEdge(edge, options)
  if (!options.json) createTerminal().line('\n  This edge has left. Stop it when DNS no longer lists it.')
  const invitations = (await listMembers(edge.chain)).invitations.map(({ id }) => id)
  await reportRemoval(edge, own, { names: [], invitations }, options)
}

export async function removeOwnEdge(edge: Administration, options: RemoveOptions): Promise<ListedMember> {
  const { chain, wallet } = edge
  const own = findMember((await listMembers(chain)).members, wallet.address)
  const plan = await planRemoval(chain, own)
  if (!options.stopTransfers) requireNoTransfers(plan)
  await confirmRemoval({ ...plan, services: [], unreadSites: [] }, {}, options.yes)
  await new Members(chain.reader, chain.addresses).remove(wallet, own.account)
  return own
}

async function reportRemoval(
  { chain, settings = settingsFrom([]) }: Omit<Administration, 'wallet'>,
  gone: ListedMember,
  { invitations, ...outcome }: { readonly names: readonly string[]; readonly invitations: readonly string[] },
  { json }: RemoveOptions,
): Promise<void> {
  const { suffix } = chain.addresses
  const records =
    gone.address === undefined
      ? undefined
      : await findRecordChanges(chain, await edgesOn(chain.rpc, chain.addresses), settings)
  if (json) return printJson({ removed: gone.account, ...outcome, ...records, invitations })
  const terminal = createTerminal()
  if (records !== undefined) printRecordChanges(terminal, suffix, records)
  else terminal.line('\n  The rules and passwords of sites stay. Review them with `inxt rule list SITE`.')
  if (records?.delegation.unclear !== undefined && gone.peerKey !== undefined) {
    const host = hostOf(suffix, { peerKey: gone.peerKey })
    terminal.line(
      `\n  Remove any NS, A and AAAA records that point to ${host} (${gone.address}) from the parent zone.`,
    )
  }
  if (records !== undefined) terminal.line(`\n  ${keepAddressHint}`)
  if (invitations.length > 0)
    terminal.line(`\n  Open invitations: ${invitations.join(', ')}. Revoke those that ${gone.name} may know.`)
  terminal.line()
}
