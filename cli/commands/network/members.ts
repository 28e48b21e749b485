// `inxt network members`, `remove` and `assign`: who takes part in a private network.

import { Fault } from '../../../base/fault.ts'
import { type InheritancePlan, planInheritance } from '../../../client/plan-inheritance.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { type Member, Members } from '../../../registry-contract/built-in/io/members.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { edgesOn } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { namesHeldBy } from '../../../registry-contract/io/wallet/held-names.ts'
import { requireConsent } from '../../cost-confirmation.ts'
import { type NetworkOptions, openChainFor } from '../../open-chain.ts'
import { siteLabel } from '../../project.ts'
import { createTerminal, printJson, quiet } from '../../terminal.ts'
import { confirmAccessChange } from '../confirm-access-change.ts'
import { requireOtherCopies } from '../edge/only-copies.ts'
import { counted, listed, timeText } from '../publication-options.ts'
import { checkDelegation, printDelegation } from './delegation.ts'
import {
  inheritanceLines,
  type Parties,
  requireInheritable,
  requireTransfersKept,
} from './inheritance-text.ts'
import { invitationId } from './invitations.ts'
import { asSequencer, type OwnEdge, type OwnEdgeOptions } from './own-edge.ts'

/** `address` is that of the member's edge. */
type Listed = Member & { readonly address: string | undefined }

async function listMembers({ rpc, addresses }: OpenChain, members: Members): Promise<Listed[]> {
  const [list, edges] = await Promise.all([members.list(), edgesOn(rpc, addresses)])
  return list.map(member => ({
    ...member,
    address: edges.find(edge => edge.peerKey === member.peerKey)?.addresses[0],
  }))
}

export async function networkMembers(options: NetworkOptions & { json: boolean }): Promise<void> {
  await using chain = await openChainFor(options)
  const contract = new Members(chain.reader, chain.addresses)
  const [members, open, sequencer] = await Promise.all([
    listMembers(chain, contract),
    contract.invitations(),
    chain.rpc.call('eth_coinbase', []),
  ])
  const invitations = open.map(({ key, ...terms }) => ({ id: invitationId({ key }), ...terms }))
  if (options.json) return printJson({ sequencer, members, invitations })
  const terminal = createTerminal()
  terminal.line()
  terminal.table(
    ['member', 'role', 'address', 'key'],
    members.map(({ name, role, address, account }) => [
      name,
      account === sequencer ? 'edge, sequencer' : role,
      address ?? (role === 'edge' ? 'not started' : ''),
      account,
    ]),
  )
  terminal.line()
  if (invitations.length === 0) return
  terminal.table(
    ['invitation', 'role', 'valid until', 'uses left'],
    invitations.map(({ id, role, expiresAt, usesLeft }) => [id, role, timeText(expiresAt), `${usesLeft}`]),
  )
  terminal.line()
}

function findMember(members: readonly Listed[], typed: string): Listed {
  const found = members.filter(
    ({ name, address, account }) => [name, address].includes(typed) || account === typed.toLowerCase(),
  )
  if (found.length === 1) return found[0]!
  if (found.length === 0) {
    throw new Fault('input/invalid', `there is no member ${JSON.stringify(typed.slice(0, 80))}`, {
      meaning: 'A member is named by its name, the address of its edge, or its key.',
      hint: '`inxt network members` lists them.',
    })
  }
  throw new Fault('input/invalid', `${typed} names ${found.length} members`, {
    meaning: 'Names and addresses need not be unique.',
    hint: `Name one of their keys instead: ${found.map(({ account }) => account).join(', ')}`,
  })
}

interface ChangeOptions extends OwnEdgeOptions {
  yes: boolean
}

/** Standard error has the question, so that it also appears with --json. */
async function confirmPlan(plan: InheritancePlan, parties: Parties, yes: boolean): Promise<void> {
  requireInheritable(plan, parties.names)
  const lines = inheritanceLines(plan, parties)
  if (lines.length > 0) createTerminal(process.stderr).line(`\n  ${lines.join('\n  ')}\n`)
  if (parties.names.length > 0) await requireConsent(yes)
}

export async function networkAssign(typedName: string, typed: string, options: ChangeOptions): Promise<void> {
  const name = await siteLabel(typedName)
  await asSequencer(options, async ({ chain, wallet, members }) => {
    const all = await listMembers(chain, members)
    const heir = findMember(all, typed)
    const record = await readName(chain.reader, chain.addresses, name)
    const { owner, expiresAt } = record
    if (expiresAt === 0) throw new Fault('input/invalid', `${name} is not registered`)
    if (owner !== heir.account) {
      const plan = await planInheritance(chain, {
        account: owner,
        names: [{ ...record, label: name }],
        isRemoved: false,
      })
      const leaver = all.find(({ account }) => account === owner)?.name ?? owner
      await confirmPlan(plan, { leaver, heir: heir.name, names: [name] }, options.yes)
      const { blockNumber } = await members.assign(wallet, name, heir.account)
      await confirmAccessChange(chain, blockNumber, options)
    }
    if (options.json) return printJson({ name, owner: heir.account })
    createTerminal().line(`\n  ${name} belongs to ${heir.name}.\n`)
  })
}

async function ownedNames(chain: OpenChain, account: string): Promise<string[]> {
  const names = await namesHeldBy(chain, account, Number.POSITIVE_INFINITY)
  return names.flatMap(({ owner, label }) => (owner === account ? label : []))
}

export async function networkRemove(
  typed: string,
  options: ChangeOptions & { namesTo?: string; stopTransfers?: boolean },
): Promise<void> {
  await asSequencer(options, async edge => {
    const { chain, wallet, members } = edge
    const all = await listMembers(chain, members)
    const gone = findMember(all, typed)
    if (gone.account === wallet.address) {
      throw new Fault('input/invalid', `${gone.name} is this server, and the sequencer cannot be removed`, {
        hint: 'Run `inxt network take-over` on another edge, and then this command there.',
      })
    }
    const heir =
      options.namesTo === undefined
        ? undefined
        : findMember(
            all.filter(one => one !== gone),
            options.namesTo,
          )
    const held = await namesHeldBy(chain, gone.account, Number.POSITIVE_INFINITY)
    const names = held.flatMap(({ owner, label }) => (owner === gone.account ? label : []))
    if (names.length > 0 && heir === undefined)
      throw ownsNames(gone.name, names, 'Add --names-to MEMBER, or let the owner transfer them.')
    const plan = await planInheritance(chain, { ...gone, names: held, isRemoved: true })
    requireTransfersKept(plan, gone.name, options.stopTransfers === true)
    await confirmPlan(plan, { leaver: gone.name, heir: heir?.name, names }, options.yes)
    const terminal = options.json ? quiet : createTerminal()
    terminal.line()
    if (gone.address !== undefined) await requireOtherCopies(chain, gone, options)
    let receipt = await terminal.step(`${gone.name} is removed`, () => members.remove(wallet, gone.account))
    // The member could register names until now.
    const left = await ownedNames(chain, gone.account)
    if (heir === undefined && left.length > 0)
      throw ownsNames(gone.name, left, 'Move each with `inxt network assign`.')
    for (const name of left)
      receipt = await terminal.step(`${name} belongs to ${heir!.name}`, () =>
        members.assign(wallet, name, heir!.account),
      )
    const unconfirmedEdges = await confirmAccessChange(chain, receipt.blockNumber, options)
    const { domains, dnsKeys, liveVersions } = plan
    await reportRemoval(
      edge,
      gone,
      { names: left, domains, dnsKeys, liveVersions, unconfirmedEdges },
      options,
    )
  })
}

/** `inxt edge leave` on a private network. */
export async function leaveNetwork(edge: Omit<OwnEdge, 'members'>, options: OwnEdgeOptions): Promise<void> {
  const { chain, wallet } = edge
  const members = new Members(chain.reader, chain.addresses)
  const own = findMember(await listMembers(chain, members), wallet.address)
  const names = await ownedNames(chain, own.account)
  if (names.length > 0)
    throw ownsNames('this server', names, 'Transfer them first, with `inxt name transfer`.')
  await members.remove(wallet, own.account)
  if (!options.json) createTerminal().line('\n  This edge has left. Stop it when DNS no longer names it.')
  await reportRemoval({ ...edge, members }, own, { names: [] }, options)
}

function ownsNames(who: string, names: readonly string[], hint: string): Fault {
  const meaning = 'Nobody could change a name whose owner is no member.'
  return new Fault('input/invalid', `${who} owns ${counted(names.length, 'name')}: ${listed(names)}`, {
    meaning,
    hint,
  })
}

async function reportRemoval(
  { chain, settings, members }: OwnEdge,
  gone: Listed,
  outcome: object,
  { json }: OwnEdgeOptions,
): Promise<void> {
  const { suffix } = chain.addresses
  const roots = settings['domains.roots'].split(',')
  const delegation =
    gone.address === undefined
      ? undefined
      : await checkDelegation(suffix, await edgesOn(chain.rpc, chain.addresses), roots)
  const invitations = (await members.invitations()).map(invitationId)
  if (json) return printJson({ removed: gone.account, ...outcome, delegation, invitations })
  const terminal = createTerminal()
  if (delegation !== undefined) printDelegation(terminal, suffix, delegation)
  if (invitations.length > 0)
    terminal.line(`\n  Open invitations: ${invitations.join(', ')}. Revoke those that ${gone.name} may know.`)
  terminal.line()
}
