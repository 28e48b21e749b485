// `inxt network remove`, and `inxt edge leave` on a private network.

import { Fault } from '../../../base/fault.ts'
import { planInheritance } from '../../../client/plan-inheritance.ts'
import { findLeaver } from '../../../client/team/ghosts.ts'
import {
  findMember,
  type ListedMember,
  listMembers,
  requireAdministrator,
  requireRoles,
} from '../../../client/team/members.ts'
import { planRemoval, removeMember, requirePossible } from '../../../client/team/remove-member.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { Members } from '../../../registry-contract/built-in/io/members.ts'
import { edgesOn } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { namesHeldBy } from '../../../registry-contract/io/wallet/held-names.ts'
import { createTerminal, printJson, printWarning, resultTerminal } from '../../terminal.ts'
import { confirmAccessChange } from '../confirm-access-change.ts'
import { requireOtherCopies } from '../edge/only-copies.ts'
import { counted, listed } from '../publication-options.ts'
import { type Administration, type AdministrationOptions, administer } from './administration.ts'
import { endingServices } from './ending-services.ts'
import { confirmInheritance, requireTransfersKept } from './inheritance-text.ts'
import { findRecordChanges, printRecordChanges } from './record-changes.ts'
import { confirmRemoval } from './removal-text.ts'

interface RemoveOptions extends AdministrationOptions {
  yes: boolean
  namesTo?: string
  keepKeys?: boolean
  stopTransfers?: boolean
}

interface Parties {
  readonly gone: ListedMember
  readonly heir: ListedMember | undefined
}

export async function networkRemove(typed: string, options: RemoveOptions): Promise<void> {
  await administer(options, async administration => {
    const { chain, wallet } = administration
    const list = await requireAdministrator(chain, wallet.address)
    if (options.keepKeys) requireRoles(list)
    const gone = await findLeaver(chain, list.members, typed)
    if (gone.account === list.sequencer) {
      throw new Fault('input/invalid', `${gone.name} is the sequencer, and the sequencer cannot be removed`, {
        hint: 'Run `inxt network take-over` on another edge, and then this command again.',
      })
    }
    const others = list.members.filter(one => one !== gone)
    const heir = options.namesTo === undefined ? undefined : findMember(others, options.namesTo)
    const remove = list.isTeam ? removeFromTeam : removeOwner
    const { block, ...outcome } = await remove(administration, { gone, heir }, options)
    const unconfirmedEdges = await confirmAccessChange(chain, block, options)
    if (gone.role === 'administrator' && !others.some(({ role }) => role === 'administrator'))
      printWarning(
        `${gone.name} was the last administrator. ` +
          'To get a new one, run `sudo inxt network invite administrator` on a server.',
      )
    await reportRemoval(administration, gone, { ...outcome, unconfirmedEdges }, options)
  })
}

async function removeFromTeam(
  { chain, wallet }: Administration,
  { gone, heir }: Parties,
  options: RemoveOptions,
) {
  const plan = await planRemoval(chain, gone)
  const choices = { heir, keepsKeys: options.keepKeys }
  requirePossible(wallet, plan, choices)
  const ending = await endingServices(chain, plan, choices)
  await confirmRemoval({ ...plan, ...ending }, choices, options)
  const terminal = resultTerminal(options)
  terminal.line()
  if (gone.address !== undefined) await requireOtherCopies(chain, gone, options)
  const block = await terminal.step(`${gone.name} is removed`, () =>
    removeMember(chain, wallet, plan, choices),
  )
  const { keys, deployKeys, dnsKeys, liveVersions, expiringZones } = plan
  const { services } = ending
  const [names, areKeysKept] = [heir === undefined ? [] : plan.sites, options.keepKeys === true]
  return {
    block,
    names,
    domains: [],
    keys,
    deployKeys,
    dnsKeys,
    areKeysKept,
    liveVersions,
    expiringZones,
    services,
  }
}

/** Before a conversion, names belong to members, and need an heir (docs/decisions/0048). */
async function removeOwner(
  { chain, wallet }: Administration,
  { gone, heir }: Parties,
  options: RemoveOptions,
) {
  const held = await namesHeldBy(chain, gone.account, Number.POSITIVE_INFINITY)
  const names = held.flatMap(({ owner, label }) => (owner === gone.account ? label : []))
  if (names.length > 0 && heir === undefined)
    throw ownsNames(gone.name, names, 'Add --names-to MEMBER, or run `inxt network convert` first.')
  const plan = await planInheritance(chain, { ...gone, names: held, isRemoved: true })
  requireTransfersKept(plan, gone.name, options.stopTransfers === true)
  await confirmInheritance(plan, { leaver: gone.name, heir: heir?.name, names }, options.yes)
  const terminal = resultTerminal(options)
  terminal.line()
  if (gone.address !== undefined) await requireOtherCopies(chain, gone, options)
  const members = new Members(chain.reader, chain.addresses)
  let receipt = await terminal.step(`${gone.name} is removed`, () => members.remove(wallet, gone.account))
  // The member could register names until now.
  const left = await ownedNames(chain, gone.account)
  if (heir === undefined && left.length > 0)
    throw ownsNames(gone.name, left, 'Move each with `inxt network assign`.')
  for (const name of left)
    receipt = await terminal.step(`${name} belongs to ${heir!.name}`, () =>
      members.assign(wallet, name, heir!.account),
    )
  const { domains, dnsKeys, liveVersions, expiringZones } = plan
  return { block: receipt.blockNumber, names: left, domains, dnsKeys, liveVersions, expiringZones }
}

export async function leaveNetwork(edge: Administration, options: RemoveOptions): Promise<void> {
  const own = await removeOwnEdge(edge, options)
  if (!options.json) createTerminal().line('\n  This edge has left. Stop it when DNS no longer names it.')
  await reportRemoval(edge, own, { names: [] }, options)
}

export async function removeOwnEdge(edge: Administration, options: RemoveOptions): Promise<ListedMember> {
  const { chain, wallet } = edge
  const { isTeam, members } = await listMembers(chain)
  const own = findMember(members, wallet.address)
  const names = isTeam ? [] : await ownedNames(chain, own.account)
  if (names.length > 0)
    throw ownsNames('this server', names, 'Transfer them first, with `inxt name transfer`.')
  if (isTeam)
    await confirmRemoval({ ...(await planRemoval(chain, own)), services: [], unreadSites: [] }, {}, options)
  await new Members(chain.reader, chain.addresses).remove(wallet, own.account)
  return own
}

async function ownedNames(chain: OpenChain, account: string): Promise<string[]> {
  const names = await namesHeldBy(chain, account, Number.POSITIVE_INFINITY)
  return names.flatMap(({ owner, label }) => (owner === account ? label : []))
}

function ownsNames(who: string, names: readonly string[], hint: string): Fault {
  const meaning = 'Nobody could change a name whose owner is no member.'
  return new Fault('input/invalid', `${who} owns ${counted(names.length, 'name')}: ${listed(names)}`, {
    meaning,
    hint,
  })
}

async function reportRemoval(
  { chain, settings = settingsFrom([]) }: Administration,
  gone: ListedMember,
  outcome: object,
  { json }: RemoveOptions,
): Promise<void> {
  const { suffix } = chain.addresses
  const records =
    gone.address === undefined
      ? undefined
      : await findRecordChanges(chain, await edgesOn(chain.rpc, chain.addresses), settings)
  const invitations = (await listMembers(chain)).invitations.map(({ id }) => id)
  if (json) return printJson({ removed: gone.account, ...outcome, ...records, invitations })
  const terminal = createTerminal()
  if (records !== undefined) printRecordChanges(terminal, suffix, records)
  if (invitations.length > 0)
    terminal.line(`\n  Open invitations: ${invitations.join(', ')}. Revoke those that ${gone.name} may know.`)
  terminal.line()
}
